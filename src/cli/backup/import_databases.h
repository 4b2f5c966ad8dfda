// Chooses the keyspace for each database of a Redis snapshot that is imported.
//
// A database goes to the keyspace that Redis clients reach with the same number (model/database.h).
// If there is none, it goes to the new keyspace "dbN". With --keyspace, only the first database is
// imported, into that keyspace.
#ifndef BRUSIO_CLI_BACKUP_IMPORT_DATABASES_H
#define BRUSIO_CLI_BACKUP_IMPORT_DATABASES_H

#include "cli/keyfile/rdb_file.h"
#include "cli/session/session.h"

// Maps Redis database numbers to keyspaces. A zeroed struct has no databases.
struct import_databases {
    bool is_wanted[RDB_DATABASES_MAX];    // set by the caller for each database that has keys
    char *keyspaces[RDB_DATABASES_MAX];   // owned; NULL for a database that is not imported
    bool is_replaced[RDB_DATABASES_MAX];  // the keyspace is emptied first
    bool has_old_keys[RDB_DATABASES_MAX]; // the keyspace has keys that stay
    bool gets_commands;                   // set by the caller if commands follow the snapshot
    bool includes_empty;                  // may be set by the caller of import_databases_find
    bool takes_one;
    int64_t only;     // that one, after import_databases_prepare
    bool is_prepared; // a further snapshot of the same server keeps the keyspaces
};

// Calls import_databases_add for each wanted database, or only for the database `only` unless that
// is negative. On a terminal, it asks before --replace takes effect.
WARN_UNUSED enum err import_databases_prepare(struct import_databases *databases,
                                              struct session *session, int64_t only,
                                              struct errmsg *detail);

// Chooses the keyspace of a database, and creates it unless the import writes nothing. With
// `gets_commands` but without --replace, the keyspace must be empty.
WARN_UNUSED enum err import_databases_add(struct import_databases *databases,
                                          struct session *session, unsigned number,
                                          struct errmsg *detail);

// Returns whether the import covers a database, even if it has had no keys so far.
bool import_databases_include(const struct import_databases *databases, uint64_t number);

// Empties the keyspaces that are to be replaced.
WARN_UNUSED enum err import_databases_flush(const struct import_databases *databases,
                                            struct client *client, struct errmsg *detail);

// Warns of the keyspaces in which keys of an earlier import may remain.
WARN_UNUSED enum err import_databases_warn(const struct import_databases *databases,
                                           struct session *session, struct key_report *report,
                                           struct errmsg *detail);

// For an export: finds the keyspaces of all databases, or that of the database `only` unless that
// is negative. It skips empty ones unless `includes_empty` is set. Adds the keyspaces that have
// keys, but correspond to no database, to `omissions` (cli/util/omissions.h).
WARN_UNUSED enum err import_databases_find(struct import_databases *databases,
                                           struct session *session, int64_t only, json_t *omissions,
                                           struct errmsg *detail);

// Returns a new array of the databases and their keyspaces.
json_t *import_databases_json(const struct import_databases *databases);

void import_databases_release(struct import_databases *databases);

#endif
