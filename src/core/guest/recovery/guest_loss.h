// Detects, on a guest, that the cluster has been rolled back to older disks (rule R28).
//
// A member sends only what is durable, and its version vector only grows. An operation that the
// cluster once had is therefore lost if every member lacks it. One member alone may only be behind.
#ifndef BRUSIO_CORE_GUEST_RECOVERY_GUEST_LOSS_H
#define BRUSIO_CORE_GUEST_RECOVERY_GUEST_LOSS_H

#include "core/guest/guest_local.h"

// Replaces `out` with the dots of `space` that a member is known to have had.
void guest_loss_expect(const struct space *space, struct knowledge *out);

// Compares the version vector `known` of a member with what was expected before the guest asked for
// it. Updates `local->loss`, and sets `local->must_start_over` once every member lacks the same
// dot.
void guest_loss_compare(struct guest_local *local, node_id member, uint64_t space,
                        const struct knowledge *expected, const struct knowledge *known);

// Sets `local->must_start_over` if an unsent write is built on another device's write that has
// vanished without an outcome. No version vector reveals that loss once the other device has
// claimed the dot (rule R45). The replica must have merged the member's version vector `known`.
void guest_loss_check_parents(struct guest_local *local, struct space *space,
                              const struct knowledge *known);

#endif
