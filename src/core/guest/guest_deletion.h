// Tells a guest that one of its channels has been deleted (rule R21).
//
// A member keeps no control records of a deleted channel, so it cannot tell who had access. The
// guest therefore asks about each channel that the member no longer lists, and includes the signed
// record of its device. Without that proof, a guest could test which names other channels once had.
#ifndef BRUSIO_CORE_GUEST_GUEST_DELETION_H
#define BRUSIO_CORE_GUEST_GUEST_DELETION_H

#include "core/guest/guest_access.h"
#include "core/guest/guest_message.h"

// On a guest, appends the INQUIRE request for the channel of `control`.
void guest_deletion_ask(const struct guest_local *local, struct replica *control,
                        struct buf *request);

// On a member, returns whether the client once had the channel, and the channel has been deleted.
bool guest_deletion_is_confirmed(const struct guest_local *local,
                                 const struct guest_identity *client,
                                 const struct guest_message_inquire *request);

// On a guest, removes the replicas of `control` and of its channel.
void guest_deletion_apply(struct guest_local *local, const struct replica *control);

#endif
