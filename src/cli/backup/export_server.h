// `brusio export URL`, which makes a Redis or Valkey server a copy of Brusio's databases.
//
// It reads everything into a temporary file before it changes the server. Keyspaces and databases
// correspond as in an import (import_databases.h), so that `import --compare` can check the result.
#ifndef BRUSIO_CLI_BACKUP_EXPORT_SERVER_H
#define BRUSIO_CLI_BACKUP_EXPORT_SERVER_H

#include "cli/session/session.h"

// Appends the commands that create the keys of a keyspace to `file`, and adds their number to
// `keys`.
typedef enum err export_writer(struct session *session, const char *keyspace, FILE *file,
                               uint64_t *keys, struct errmsg *detail);

enum exit_code export_server(struct session *session, export_writer *writer);

#endif
