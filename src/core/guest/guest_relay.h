// Decides whose operations a guest may relay before the cluster has confirmed them (rule R25). The
// sender and the receiver both decide from their own copy of the channel's access records.
#ifndef BRUSIO_CORE_GUEST_GUEST_RELAY_H
#define BRUSIO_CORE_GUEST_GUEST_RELAY_H

#include "core/guest/guest_access.h"

// Returns the access of the author of `operation`, which is in the replica `notes`. The result has
// the number 0 and no role unless the operation's origin belongs to that author.
struct control_access guest_relay_author(const struct guest_local *local,
                                         const struct replica *notes,
                                         const struct operation *operation);

// Returns whether `author` may write and has no revoked device. All devices of a person sign with
// the same key, so a relayed operation could otherwise come from a device that has lost its access.
bool guest_relay_is_allowed(struct guest_local *local, const struct replica *notes,
                            const struct control_access *author);

#endif
