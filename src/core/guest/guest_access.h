// Decides which channels the other end of a guest connection may use (rule R22). A guest is an
// untrusted peer that has access only to the channels that it was invited to.
//
// Members and guests both decide from their own copy of a channel's access records (control.h).
// Callers repeat the check for every message, so a revocation or a ban takes effect on open
// connections.
#ifndef BRUSIO_CORE_GUEST_GUEST_ACCESS_H
#define BRUSIO_CORE_GUEST_GUEST_ACCESS_H

#include "core/gossip/keyspace_grant.h"
#include "core/guest/guest_local.h"

// The access that the other end of a guest connection has to one channel. It is valid only while
// the current event is processed.
struct guest_access {
    struct replica *replica;     // NULL if access is denied
    bool is_control;             // the replica holds a channel's access records, not its notes
    bool is_member;              // the other end is a member, which is trusted
    struct control_access grant; // the other end's role and person, if it is a guest
};

// Returns the access of `peer` to the replica with the ID `space`, which may be any number. Access
// is denied unless the ID belongs to an annotation channel or keyspace that `peer` may use, or to
// the control channel that holds its access records.
struct guest_access guest_access_of(const struct guest_local *local,
                                    const struct guest_identity *peer, uint64_t space);

// Iterates over the local control channels, which hold the access records of annotation channels.
// Pass NULL as `previous` to get the first one. Returns NULL after the last one.
struct replica *guest_access_next_control(const struct guest_local *local,
                                          const struct replica *previous);

// Returns whether this guest may exchange the channel of `control` with another guest's device.
bool guest_access_is_partner(struct replica *control, uint64_t device);

// Appends the signed records that determine the access of `peer` to a channel: the record of its
// device, and the grant and ban of the device's owner. Appends nothing if `control` has no record
// of the device.
void guest_access_append_records(struct buf *out, struct replica *control,
                                 const struct guest_identity *peer);

#endif
