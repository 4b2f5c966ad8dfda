// Applies what arrives over a guest connection. All trust rules for data from a guest are here
// (rules R23 to R25), and they are the same whether the guest is the client or the server.
//
// Invariants
//  1. A guest changes a member's replica only within its person's origin range and keys.
//  2. An operation that is refused changes nothing.
#ifndef BRUSIO_CORE_GUEST_GUEST_INTAKE_H
#define BRUSIO_CORE_GUEST_GUEST_INTAKE_H

#include "core/guest/guest_access.h"
#include "core/guest/guest_message.h"

// Applies the acceptable ones of at most `operations_max` encoded operations from `sender`.
enum guest_outcome guest_intake_operations(struct guest_local *local,
                                           const struct guest_access *sender,
                                           struct slice operations, uint32_t operations_max);

// Adds a guest's own dots to a member's version vector K. They are the dots of operations that the
// guest superseded before it could upload them.
enum guest_outcome guest_intake_claim(struct guest_local *local, const struct guest_access *sender,
                                      struct slice claim);

// Adopts a stability record if the keyspace's primary signed it. Ignores an empty slice.
void guest_intake_record(struct guest_local *local, struct replica *replica, struct slice record);

#endif
