// Stores the display names that guests send to a member's guest port (GUEST_RENAME).
#ifndef BRUSIO_PROG_BRUSIOD_GUEST_RENAMING_H
#define BRUSIO_PROG_BRUSIOD_GUEST_RENAMING_H

#include "port/guest_net.h"
#include "registry/registry.h"

// At most this many requests to change a guest's display name may be queued at a time. A guest
// repeats a refused request later.
#define GUEST_RENAMINGS_MAX 16u

struct guest_renamings {
    struct registry *registry; // borrowed
    struct guest_net net;
    unsigned pending;
};

// Handles a guest's request to change its display name (RENAME), and returns false for any other
// message. It replies immediately or after the user registry has processed the request. `renamings`
// and its network must stay valid until the registry is closed.
bool guest_renamings_take(struct guest_renamings *renamings, uint64_t connection,
                          const struct guest_identity *identity, struct slice message);

#endif
