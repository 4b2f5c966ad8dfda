// Handles, on a cluster member, the requests with which a guest changes the registry: RENAME and
// MODERATE (core/guest/guest_messages.def). The core has no access to the registry.
#ifndef BRUSIO_GUEST_SERVICE_GUEST_CHANGES_H
#define BRUSIO_GUEST_SERVICE_GUEST_CHANGES_H

#include "port/guest_net.h"
#include "people/registry.h"

// The limit of changes that wait for the registry. Further requests are refused.
#define GUEST_CHANGES_MAX 16u

struct guest_changes {
    struct host *host;         // borrowed
    struct registry *registry; // borrowed
    struct guest_net net;
    unsigned pending;
};

// Returns false, and does nothing, unless `message` is one of these requests from a guest.
// Otherwise the reply is sent on `connection`, at once or when the registry has stored the change.
bool guest_changes_take(struct guest_changes *changes, uint64_t connection,
                        const struct guest_identity *identity, struct slice message);

#endif
