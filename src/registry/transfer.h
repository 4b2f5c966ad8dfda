// Converts registry entries for a backup, and restores them.
//
// A restored cluster has new space ids, so it needs no record of deleted channels. A backup
// therefore omits everything that refers to a deleted channel, and sets all generations to 0. It
// also omits invitations, because a restore would make the used ones valid again.
#ifndef BRUSIO_REGISTRY_TRANSFER_H
#define BRUSIO_REGISTRY_TRANSFER_H

#include "core/gossip/state.h"
#include "registry/changes.h"

#define TRANSFER_ENTRIES_MAX 64u

// Appends an entry to a batch, as two counted slices. Appends nothing if backups omit the entry.
// `gossip` supplies the current generations. Returns ERR_CORRUPT or ERR_VERSION.
WARN_UNUSED enum err transfer_append(struct buf *batch, const struct gossip *gossip,
                                     struct slice key, struct slice value);

// Stores a batch, which is the `struct slice` argument. Entries that already exist with the same
// value are skipped. Returns ERR_INVALID if the batch is malformed or has more than
// TRANSFER_ENTRIES_MAX entries, and ERR_EXISTS if an entry exists with another value. The batch
// that contains the root must be restored first.
registry_change change_restore;

#endif
