// Lets a new cluster continue the lineage of the backup's source (model/lineage.h), so that the
// source's roaming peers, bundles and signatures remain valid.
#ifndef BRUSIO_CLI_BACKUP_RESTORE_LINEAGE_H
#define BRUSIO_CLI_BACKUP_RESTORE_LINEAGE_H

#include "cli/backup/restore.h"

// Sets `restore->keeps_lineage`, or reports an omission. Call it before any keyspace is created.
WARN_UNUSED enum err restore_lineage_begin(struct restore *restore, struct errmsg *detail);

// Returns the keyspaces that restore_lineage_create must create, or NULL. The array is borrowed.
const json_t *restore_lineage_keyspaces(const struct restore *restore);
WARN_UNUSED enum err restore_lineage_create(struct restore *restore, json_t *keyspace,
                                            struct errmsg *detail);

// Admits peers and guests.
WARN_UNUSED enum err restore_lineage_finish(struct restore *restore, struct errmsg *detail);

#endif
