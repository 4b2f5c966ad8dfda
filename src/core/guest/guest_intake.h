// Checks and applies the data that arrives over a guest connection. All trust rules for data from a
// guest are here (rules R23 to R25). They are the same whether the guest is the client or the
// server.
//
// Invariants
//  1. A guest can add to a member's replica only operations whose writer ID (origin) and key belong
//     to one person, who has signed them and may write. In a keyspace, which has no signatures,
//     that person is the sender.
//  2. An operation that is refused changes nothing.
#ifndef BRUSIO_CORE_GUEST_GUEST_INTAKE_H
#define BRUSIO_CORE_GUEST_GUEST_INTAKE_H

#include "core/guest/guest_access.h"
#include "core/guest/guest_message.h"

// Returns false if the causal context names another writer's operation that, as far as this node
// knows, has not been written yet. That writer would conclude that it has been cloned, abandon its
// writer ID (origin) and reissue its writes (rule R1). The author's own writer IDs are not checked.
// Nor are entries that the key's stored versions already have.
bool guest_intake_is_plausible(const struct guest_local *local, struct space *space,
                               const struct operation *operation, uint32_t author);

// Applies one operation if it passes the trust rules. `quota` is zeroed before the first operation
// of a message.
enum guest_outcome guest_intake_operation(struct guest_local *local,
                                          const struct guest_access *sender,
                                          struct guest_quota *quota,
                                          const struct operation *operation,
                                          enum operation_form form);

// Decodes the operations from `sender` and applies those that pass the trust rules. More than
// `operations_max` operations count as malformed input. Returns the worst outcome of any operation.
enum guest_outcome guest_intake_operations(struct guest_local *local,
                                           const struct guest_access *sender,
                                           struct slice operations, uint32_t operations_max);

// Does the same with a quota that the caller keeps during one event. Counting a quota visits every
// origin of the replica.
enum guest_outcome guest_intake_charged(struct guest_local *local,
                                        const struct guest_access *sender,
                                        struct guest_quota *quota, struct slice operations,
                                        uint32_t operations_max);

// Adds the operation IDs in `claim` to this member's version vector. A guest sends the IDs of its
// own operations that it superseded before it could upload them. They would otherwise remain gaps
// in the version vector.
enum guest_outcome guest_intake_claim(struct guest_local *local, const struct guest_access *sender,
                                      struct slice claim);

// On a guest, adopts a stability record (the list of confirmed operations) if the keyspace's
// primary signed it. Does nothing if `record` is empty.
void guest_intake_record(struct guest_local *local, struct replica *replica, struct slice record);

#endif
