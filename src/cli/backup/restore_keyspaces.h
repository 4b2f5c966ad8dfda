// Creates the selected keyspaces of a backup in the destination cluster.
//
// A new keyspace keeps its id and its Redis database number from the backup, unless the destination
// has already used them. Every setting that ends up different from the backup's is
// reported in `restore->omissions`.
#ifndef BRUSIO_CLI_BACKUP_RESTORE_KEYSPACES_H
#define BRUSIO_CLI_BACKUP_RESTORE_KEYSPACES_H

#include "cli/backup/restore.h"

// Creates the backup's keyspaces, and sets `restore->is_cluster_empty`.
// Returns ERR_EXISTS, before changing anything, if a destination keyspace has a different mode
// (strong or optimistic), or if it holds keys and --replace was not given.
WARN_UNUSED enum err restore_keyspaces(struct restore *restore, struct errmsg *detail);

// Reports it if --keyspace has renamed the backup's only keyspace without --as. Returns
// ERR_NOT_FOUND if the destination holds keys and the backup is of a whole cluster, because the
// user then expects the backup to contain that keyspace.
WARN_UNUSED enum err restore_check_rename(struct restore *restore, struct errmsg *detail);

// Returns the same refusals as restore_keyspaces, but changes nothing in the cluster.
WARN_UNUSED enum err restore_check_keyspaces(struct restore *restore, struct errmsg *detail);

// Narrows `restore->destinations` for a restore of single keys. Keyspaces that are
// signed or do not exist are reported and skipped, or are an error if --keyspace names them.
WARN_UNUSED enum err restore_select_existing(struct restore *restore, struct errmsg *detail);

// Sets the size limits that restore_keyspaces has lifted, so that no key of the backup is refused
// or evicted while it is written. Must be called after a failed restore too.
void restore_size_limits(struct restore *restore);

#endif
