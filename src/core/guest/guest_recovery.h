// Carries a guest's own notes, edits and deletions over into a cluster that was restored from a
// backup (rule R28).
//
// A restored cluster has new channel IDs, and a signature covers the channel's ID. The guest
// therefore sets its stores aside, downloads its channels again, and writes again whatever the
// download lacks. These writes are ordinary operations, which members check like any other.
//
// Invariants
//  1. A recovery writes only keys of the guest's own person.
//  2. A note that the restored channel lacks is written at most once, and never over a tombstone.
//  3. A version that the former replica knew to be replaced or deleted does not stay current.
#ifndef BRUSIO_CORE_GUEST_GUEST_RECOVERY_H
#define BRUSIO_CORE_GUEST_GUEST_RECOVERY_H

#include "core/guest/guest_former.h"

// What a recovery must know about values, which are otherwise opaque to the core.
struct guest_recovery_rules {
    // Finds the space and dot of the operation that first wrote a restored or recovered value.
    // Returns false for a value that was written in this cluster.
    bool (*find_source)(struct slice value, uint64_t *space, struct dot *dot);
    // Appends the value with which the put `former` is written again. It names its source.
    void (*append_recovered)(struct buf *out, const struct operation *former);
    // Returns the time of a value's last edit.
    uint64_t (*modified_ms)(struct slice key, struct slice value);
};

// Tells the recovery that the channel `notes` has been downloaded and checked against a member.
void guest_recovery_on_downloaded(struct guest_local *local, const struct replica *notes);

// Tells the recovery that a repair has fetched versions whose dots the channel already knew.
void guest_recovery_on_fetched(struct guest_local *local, const struct replica *notes);

// Recovers a bounded number of notes. Returns the time of the next call. Also call it after a
// replica has changed.
uint64_t guest_recovery_tick(struct guest_local *local);

// Returns a former channel whose notes have all been recovered in store writes up to `durable`, or
// NULL. Each channel is returned once. The caller must not load it again at a later start.
const struct guest_former *guest_recovery_take_finished(struct guest_formers *formers,
                                                        uint64_t durable);

#endif
