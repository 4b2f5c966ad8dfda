// Writes the keys of a backup into the keyspaces that restore_keyspaces has prepared.
#ifndef BRUSIO_CLI_BACKUP_RESTORE_ENTRIES_H
#define BRUSIO_CLI_BACKUP_RESTORE_ENTRIES_H

#include "cli/backup/restore.h"

// Writes the backup's keys, and updates `restore->keys` and `restore->rejected` even after an
// error. With --replace, also deletes the keys that the backup does not contain, except in signed
// channels. With --match, both apply only to the keys that match. With --if-absent, existing keys
// stay as they are.
WARN_UNUSED enum err restore_entries(struct restore *restore, struct errmsg *detail);

#endif
