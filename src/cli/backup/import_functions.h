// Copies and compares the function libraries of a Redis server that is imported.
//
// All keyspaces share the libraries, so an import deletes only those that it has loaded itself.
#ifndef BRUSIO_CLI_BACKUP_IMPORT_FUNCTIONS_H
#define BRUSIO_CLI_BACKUP_IMPORT_FUNCTIONS_H

#include "cli/client/client.h"
#include "cli/keyfile/key_report.h"

// Both members are owned sets of libraries (cli/keyfile/libraries.h).
struct import_functions {
    json_t *wanted; // as the Redis server has them
    json_t *sent;
};

void import_functions_init(struct import_functions *functions);
void import_functions_release(struct import_functions *functions);

// Applies a FUNCTION command of the replication stream, in RESP, to `wanted`. Returns false if it
// is unknown or malformed.
WARN_UNUSED bool import_functions_replay(struct import_functions *functions, struct slice command);

// Sends what has changed in `wanted`, and reports the libraries that Brusio refuses. It can be
// repeated after an error.
WARN_UNUSED enum err import_functions_copy(struct import_functions *functions,
                                           struct client *client, struct key_report *report,
                                           struct errmsg *detail);

// Like import_functions_copy, but if Brusio refuses a library, the others are rolled back.
WARN_UNUSED enum err import_functions_copy_all(struct import_functions *functions,
                                               struct client *client, struct key_report *report,
                                               struct errmsg *detail);

enum function_check { FUNCTIONS_MISSING = 1 << 0, FUNCTIONS_EXTRA = 1 << 1 };

// Reports the differences that `checks` selects. A scoped token sees no library in Brusio.
WARN_UNUSED enum err import_functions_compare(const struct import_functions *functions,
                                              struct client *client, unsigned checks,
                                              struct key_report *report, struct errmsg *detail);

#endif
