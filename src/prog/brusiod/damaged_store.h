// Replaces a damaged data store with an empty one, which the node fills from the other replicas.
//
// The node keeps its identity and its vote. The empty store is suspect, as after a power loss, so
// the voters admit the node only when each of its slots has a copy on another node. That is decided
// by consensus, so two damaged nodes cannot rely on each other.
//
//     data.new       the empty store, before it becomes `data`
//     data.damaged   the damaged store, until the node is in sync again
//     data.replaced  the same store afterwards; the next replacement deletes it
//
// Invariants
//  1. `data.damaged` is never deleted, and no other replacement begins while it exists.
//  2. Until the node is admitted, --trust-store puts the damaged store back.
//
// A damaged voter store needs a new identity (rebuild.h).
#ifndef BRUSIO_PROG_BRUSIOD_DAMAGED_STORE_H
#define BRUSIO_PROG_BRUSIOD_DAMAGED_STORE_H

#include "host/host.h"

struct damaged_store {
    const char *directory;  // the data directory; borrowed
    bool is_empty;          // the node has not been admitted with its new store
    bool is_refilling;      // `data.damaged` exists
    bool is_pinned;         // by --trust-store or a symbolic link
    uint64_t checked_epoch; // of the last map that damaged_store_watch has looked at
};

// Tells a store whose metadata is damaged from one that is empty, perhaps for lack of a mount.
bool damaged_store_has_bad_metadata(const struct store *data);

// Replaces the data store of a stopped member. Fails without changing it if the node's own map
// shows that it has the last copy of a slot.
WARN_UNUSED enum err damaged_store_replace(const char *directory, struct errmsg *detail);

// Completes an interrupted replacement, or undoes one if `trusts_store` is set. Call it with the
// voter store open, and before the data store is opened.
WARN_UNUSED enum err damaged_store_resume(struct damaged_store *store, const char *directory,
                                          bool trusts_store, struct errmsg *detail);

// Returns true if a scrub has found damage that cannot be repaired in place, and the other replicas
// can serve all of this node's slots meanwhile.
bool damaged_store_should_replace(const struct damaged_store *store, const struct host *host);

// Records the node's admission and the end of its catch-up. Call it in each turn of the event loop.
void damaged_store_watch(struct damaged_store *store, const struct host *host);

#endif
