// Decides, on a member, what becomes of the operations that a guest offers after a restore or a
// rollback (rule R29). An operation is stored as it is if that is safe, and is otherwise copied
// (guest_copy.h).
//
// Invariants
//  1. Only an operation that its author has signed has any effect.
//  2. An offer needs no proof that anything was lost, so it must be harmless at any time.
#ifndef BRUSIO_CORE_GUEST_RECOVERY_GUEST_OFFER_H
#define BRUSIO_CORE_GUEST_RECOVERY_GUEST_OFFER_H

#include "core/guest/guest_access.h"
#include "core/guest/guest_message.h"

#define GUEST_OFFER_OPERATIONS_MAX 64u

// Returns the ID of the author whom an OFFER names, borrowed from `message`. Returns NULL for any
// other bytes.
const uint8_t *guest_offer_author(struct slice message);

// Returns the worst outcome of any operation. GUEST_REFUSED means that a retry may succeed.
enum guest_outcome guest_offer_take(struct guest_local *local, const struct guest_access *sender,
                                    const struct guest_message_offer *message);

#endif
