// Chooses the keyspace for each database of a Redis snapshot that is imported.
//
// A database goes to the keyspace that Redis clients reach with the same number (model/database.h).
// If there is none, or if the number is 16 or more, it goes to the keyspace "dbN". With --keyspace,
// only the first database is imported, into that keyspace.
#ifndef BRUSIO_CLI_BACKUP_IMPORT_DATABASES_H
#define BRUSIO_CLI_BACKUP_IMPORT_DATABASES_H

#include "cli/keyfile/rdb_file.h"
#include "cli/session/session.h"

// Maps Redis database numbers to keyspaces. A zeroed struct has no databases.
struct import_databases {
    bool is_wanted[RDB_DATABASES_MAX];  // set by the caller for each database that has keys
    char *keyspaces[RDB_DATABASES_MAX]; // owned; NULL for a database that is not imported
};

// Chooses the keyspace for each wanted Redis database, and stores its name in
// `databases->keyspaces`. Creates the keyspaces that do not exist, unless this is a dry run.
WARN_UNUSED enum err import_databases_prepare(struct import_databases *databases,
                                              struct session *session, struct errmsg *detail);
void import_databases_release(struct import_databases *databases);

#endif
