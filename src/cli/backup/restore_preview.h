// Shows which keys a restore would create, change and delete. It changes nothing in the cluster,
// and does not compare functions or settings.
#ifndef BRUSIO_CLI_BACKUP_RESTORE_PREVIEW_H
#define BRUSIO_CLI_BACKUP_RESTORE_PREVIEW_H

#include "cli/backup/restore.h"

// Reads all keys of `restore->destinations`, and prints the counts and a few examples.
WARN_UNUSED enum err restore_preview(struct restore *restore, struct errmsg *detail);

#endif
