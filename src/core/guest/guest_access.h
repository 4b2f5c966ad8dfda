// Decides which spaces the other end of a guest connection may use (rule R22).
//
// Members and guests both decide from their own copy of a channel's control records. Callers ask
// again for every message, so a revocation or a ban takes effect on open connections.
#ifndef BRUSIO_CORE_GUEST_GUEST_ACCESS_H
#define BRUSIO_CORE_GUEST_GUEST_ACCESS_H

#include "core/gossip/control.h"
#include "core/guest/guest_local.h"

// Valid for one step.
struct guest_access {
    struct replica *replica;     // NULL if access is denied
    bool is_control;             // the replica is a control channel
    bool is_member;              // the other end is a member, which is trusted
    struct control_access grant; // of a guest
};

// `space` may be any number. It grants nothing unless it names an annotation channel or a control
// channel to which `peer` has access.
struct guest_access guest_access_of(const struct guest_local *local,
                                    const struct guest_identity *peer, uint64_t space);

// Returns the first control channel after `previous`, which is NULL to start, or NULL at the end.
struct replica *guest_access_next_control(const struct guest_local *local,
                                          const struct replica *previous);

// Appends the control operations that determine the access of `peer`: its device record, and its
// person's grant and ban. Appends nothing if the control channel has no record of the device.
void guest_access_append_records(struct buf *out, struct replica *control,
                                 const struct guest_identity *peer);

#endif
