// Saves and restores whole replicas of optimistic keyspaces and channels, as bundles. Unlike the
// backup's entries, a replica has conflicting versions, tombstones and the version vector.
//
// The entries remain in the backup for destinations that cannot take a replica: a keyspace that has
// a history of its own, and annotations outside their lineage.
#ifndef BRUSIO_CLI_BACKUP_REPLICAS_H
#define BRUSIO_CLI_BACKUP_REPLICAS_H

#include "cli/backup/backup_file.h"
#include "cli/backup/restore.h"

// Appends the replicas of `contents`, and those that the cluster's `settings` list.
WARN_UNUSED enum err replicas_save(struct backup_file *file, struct session *session,
                                   struct contents *contents, const json_t *settings,
                                   json_t *omissions, struct errmsg *detail);

// Imports the replicas, and sets `has_replica` in the contents that need no entries.
WARN_UNUSED enum err replicas_restore(struct restore *restore, struct errmsg *detail);

#endif
