// Replaces a damaged data store with a new one. That store starts with the data that may exist
// nowhere else (carry_over.h), and the node copies the rest from the other replicas.
//
// The node keeps its identity and its vote. The new store is suspect, as after a power loss, so the
// voters admit the node only when each slot that it lacks has a copy on another node. That is
// decided by consensus, so two damaged nodes cannot rely on each other.
//
//     data.new       the new store, until it is synced and becomes `data`
//     data.damaged   the damaged store, until the node is in sync again
//     data.replaced  the same store afterwards; the next replacement deletes it
//     data.kept-N    a store that may have the only copy of some data; it is never deleted
//
// Invariants
//  1. `data.damaged` is never deleted, and no other replacement begins while it exists.
//  2. Until the node is admitted, --trust-store puts the damaged store back.
//
// A damaged voter store needs a new identity (rebuild.h).
#ifndef BRUSIO_PROG_BRUSIOD_DAMAGED_STORE_H
#define BRUSIO_PROG_BRUSIOD_DAMAGED_STORE_H

#include "host/host.h"
#include "prog/brusiod/daemon_options.h"

struct damaged_store {
    const char *directory; // the data directory; borrowed
    bool is_empty;         // the node has not been admitted with its new store
    bool is_refilling;     // `data.damaged` exists
    bool is_pinned;        // by --trust-store or a symbolic link
    bool has_advised_on_space;
    uint64_t checked_epoch; // of the last map that damaged_store_watch has looked at
};

// Tells a store whose metadata is damaged from one that is empty, perhaps for lack of a mount.
bool damaged_store_has_bad_metadata(const struct store *data);

// Replaces the data store of a stopped member. Fails without changing it if the disk has too little
// space or, without --force, if the last copy of a slot may be outdated.
WARN_UNUSED enum err damaged_store_replace(const struct daemon_options *options,
                                           struct errmsg *detail);

// If the node has no stores yet, creates a data store with the optimistic keyspaces of `source`.
WARN_UNUSED enum err damaged_store_carry_optimistic(const struct daemon_options *options,
                                                    const char *source, struct errmsg *detail);

// Completes an interrupted replacement, or undoes one if `trusts_store` is set. Call it with the
// voter store open, and before the data store is opened.
WARN_UNUSED enum err damaged_store_resume(struct damaged_store *store, const char *directory,
                                          bool trusts_store, struct errmsg *detail);

// Returns true if a scrub has found damage that cannot be repaired in place, and the other replicas
// can serve all of this node's slots meanwhile, except those of a cache with one copy.
bool damaged_store_should_replace(const struct damaged_store *store, const struct host *host);

// Records the node's admission and the end of its catch-up. Call it in each turn of the event loop.
void damaged_store_watch(struct damaged_store *store, const struct host *host);

#endif
