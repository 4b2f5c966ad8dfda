// Tells a guest that one of its channels has been deleted (rule R21).
//
// A member keeps no access records of a deleted channel, so it does not know who had access. The
// guest therefore asks about each channel that the member no longer lists, and includes the signed
// record that gave its device access. Without that proof, a guest could probe for the names of
// other people's deleted channels.
#ifndef BRUSIO_CORE_GUEST_GUEST_DELETION_H
#define BRUSIO_CORE_GUEST_GUEST_DELETION_H

#include "core/guest/guest_access.h"
#include "core/guest/guest_message.h"

// On a guest, appends an INQUIRE request, which asks a member whether a channel has been deleted.
// `control` holds that channel's access records.
void guest_deletion_ask(const struct guest_local *local, struct replica *control,
                        struct buf *request);

// On a member, returns whether the client once had the channel, and the channel has been deleted.
bool guest_deletion_is_confirmed(const struct guest_local *local,
                                 const struct guest_identity *client,
                                 const struct guest_message_inquire *request);

// On a member, stores the client's access records of a channel that is not deleted. A restore or a
// rollback has lost the channel, or the client's grant (rule R28).
void guest_deletion_recover_access(struct guest_local *local, const struct guest_identity *client,
                                   const struct guest_message_inquire *request);

// On a guest, removes the local data of a deleted channel: its notes, and its access records in
// `control`.
void guest_deletion_apply(struct guest_local *local, const struct replica *control);

#endif
