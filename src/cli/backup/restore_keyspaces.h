// Selects the keyspaces of a backup and creates them in the destination cluster.
//
// A new keyspace gets the id that it had, which is also its Redis database number, unless the
// destination has already used that id. Every setting that ends up different from the backup's is
// listed in the restore's omissions.
#ifndef BRUSIO_CLI_BACKUP_RESTORE_KEYSPACES_H
#define BRUSIO_CLI_BACKUP_RESTORE_KEYSPACES_H

#include "cli/backup/restore.h"

// Sets `restore->destinations` and `restore->is_cluster_empty`. Checks every destination before it
// changes anything, and returns ERR_EXISTS if one has another mode, or holds keys and --replace was
// not given.
WARN_UNUSED enum err restore_keyspaces(struct restore *restore, struct errmsg *detail);

#endif
