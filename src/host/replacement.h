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
// It makes no system calls, so the daemon and the simulator both run it.
#ifndef BRUSIO_HOST_REPLACEMENT_H
#define BRUSIO_HOST_REPLACEMENT_H

#include "host/carry_over.h"
#include "host/host.h"

// All pointers are borrowed.
struct replacement_config {
    struct rebuild_directory directory;
    bool is_forced; // the operator accepts that the last copy of a slot may be outdated
    void *context;
    // Both run carry_over. `measure` discards its output, and `write` syncs it to PLACE_NEW.
    struct carry_over_result (*measure)(void *context);
    enum err (*write)(void *context, struct carry_over_result *out, struct errmsg *detail);
};

// The state of a running node.
struct replacement {
    struct rebuild_directory directory;
    bool is_empty;     // the node has not been admitted with its new store
    bool is_refilling; // `data.damaged` exists
    bool is_pinned;    // by --trust-store or a symbolic link
    bool has_advised_on_space;
    uint64_t checked_epoch; // of the last map that replacement_watch has looked at
};

// Replaces the data store of a stopped member. Fails without changing it if `write` fails or,
// unless it is forced, if the last copy of a slot may be outdated.
WARN_UNUSED enum err replacement_begin(const struct replacement_config *config,
                                       struct errmsg *detail);

// Creates the data store of a node that gets a new identity. PLACE_CURRENT must be vacant.
WARN_UNUSED enum err replacement_create_first(const struct replacement_config *config,
                                              struct errmsg *detail);

// Completes an interrupted replacement, or undoes one if `trusts_store` is set. Call it with the
// voter store open, and before the data store is opened.
WARN_UNUSED enum err replacement_resume(const struct rebuild_directory *directory,
                                        bool trusts_store, struct replacement *out,
                                        struct errmsg *detail);

// Returns whether the node may stop to replace its store. The other replicas must be able to serve
// all of its slots meanwhile, except those of a cache with one copy.
bool replacement_is_allowed(const struct replacement *replacement, const struct host *host);

// Returns whether that is so, and a scrub has found damage that cannot be repaired in place.
bool replacement_is_due(const struct replacement *replacement, const struct host *host);

// Records the node's admission and the end of its catch-up. Call it in each turn of the event loop.
void replacement_watch(struct replacement *replacement, const struct host *host);

#endif
