// Converts the entries of the registry (people, devices and moderation decisions) for a backup, and
// restores them.
//
// A backup omits everything that refers to a deleted channel, and resets each channel's generation
// (deletion count) to 0, because only a cluster of the same lineage inherits the deletions. It also
// omits invitations, because a restore would make the used ones valid again.
#ifndef BRUSIO_PEOPLE_TRANSFER_H
#define BRUSIO_PEOPLE_TRANSFER_H

#include "core/gossip/state.h"
#include "people/changes.h"

#define TRANSFER_ENTRIES_MAX 64u

// Appends a registry entry to a backup's batch, as a length-prefixed key and value. Appends nothing
// if backups omit the entry. `gossip` is used to find out which channels have been deleted. Returns
// ERR_CORRUPT or ERR_VERSION if the entry cannot be decoded.
WARN_UNUSED enum err transfer_append(struct buf *batch, const struct gossip *gossip,
                                     struct slice key, struct slice value);

// Gives the channels in a batch the generations that they have on this node. Returns ERR_INVALID if
// the batch is malformed.
WARN_UNUSED enum err transfer_restore_generations(struct buf *batch, const struct gossip *gossip);

// Appends what a restored cluster needs to accept lost notes from guests: this node's author key,
// and then the name and history (core/gossip/history.h) of each shared channel, both
// length-prefixed.
WARN_UNUSED enum err transfer_append_histories(struct buf *out, const struct gossip *gossip,
                                               const struct cluster_map *map);
// Validates such bytes. Appends the entry for the author key to `batch`, and points `channels` at
// the first name in `bytes`.
WARN_UNUSED enum err transfer_read_histories(struct slice bytes, struct buf *batch,
                                             struct cursor *channels);

// Restores a batch of registry entries from a backup. The argument is the batch, a `struct slice`.
// Entries that already exist with the same value are skipped. Returns ERR_INVALID if the batch is
// malformed or has more than TRANSFER_ENTRIES_MAX entries, and ERR_EXISTS if an entry exists with
// another value. The batch with the cluster's secrets (the root entry) must be restored first.
registry_change change_restore;

#endif
