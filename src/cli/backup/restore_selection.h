// Applies --keyspace, --as, --exclude and --match to the contents of a backup.
#ifndef BRUSIO_CLI_BACKUP_RESTORE_SELECTION_H
#define BRUSIO_CLI_BACKUP_RESTORE_SELECTION_H

#include "cli/backup/restore.h"

// Sets `restore->destinations`, without asking the cluster. An option that names a keyspace applies
// to its channels too.
WARN_UNUSED enum err restore_select(struct restore *restore, struct errmsg *detail);

bool restore_selects_key(const struct restore *restore, struct slice key);

#endif
