// Finds what an application uses on its Redis server besides the data: commands that Brusio lacks,
// and a memory limit.
#ifndef BRUSIO_CLI_BACKUP_IMPORT_SURVEY_H
#define BRUSIO_CLI_BACKUP_IMPORT_SURVEY_H

#include "cli/backup/import_databases.h"
#include "cli/keyfile/key_report.h"
#include "cli/session/session.h"

// `info` holds the replies of one or more servers to INFO ALL. `keyspace` is any that the token may
// use.
WARN_UNUSED enum err import_survey(struct client *client, const char *keyspace, struct slice info,
                                   struct key_report *report, struct errmsg *detail);

// Warns if the server at `url` has more databases than clients can select in the cluster. It stays
// silent if either side does not tell.
void import_survey_databases(struct client *client, const char *url,
                             const struct import_databases *databases, struct key_report *report);

#endif
