// Writes a *copy* of a lost operation that a member cannot store as it is (rule R29).
//
// A copy is a new operation with the same effect, signed with the author's key. Its value names the
// original write, its *source*. Its context names the original and everything that the original
// superseded, under aliases of their origins (origin_range.h).
//
// Invariants
//  1. A member copies an operation at most once, and never after one that supersedes it. No horizon
//     contains an alias, so garbage collection does not remove the evidence (rule R10).
//  2. A copy adds no dot that a guest has chosen to the version vector.
//
// This module does not check signatures or permissions (guest_offer.h).
#ifndef BRUSIO_CORE_GUEST_RECOVERY_GUEST_COPY_H
#define BRUSIO_CORE_GUEST_RECOVERY_GUEST_COPY_H

#include "core/gossip/history.h"
#include "core/guest/guest_local.h"

// What a recovery must know about values, which are otherwise opaque to the core.
struct guest_value_rules {
    // Finds the space and dot of the operation that first wrote a restored or copied value. Returns
    // false for any other value.
    bool (*find_source)(struct slice value, uint64_t *space, struct dot *dot);
    // Appends the value for a copy of the put `lost`. It names its source.
    void (*append_copy)(struct buf *out, const struct operation *lost);
    // Returns the time of a value's last edit.
    uint64_t (*modified_ms)(struct slice key, struct slice value);
};

// Returns whether the replica lacks the effect of the put or delete `lost`, which may belong to
// another space. `lost` must not point into the store.
bool guest_copy_is_needed(const struct guest_local *local, struct replica *replica,
                          const struct history *history, const struct operation *lost);

// Writes the copy. Returns the errors of space_write.
WARN_UNUSED enum err guest_copy_write(struct guest_local *local, struct replica *replica,
                                      const struct operation *lost,
                                      const struct signing_secret *author);

#endif
