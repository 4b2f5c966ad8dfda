// Restricts the client requests that a guest node accepts. A guest is a peer without the cluster
// key, which has access to only some channels.
//
// The cluster's members would refuse these changes anyway. Refusing them here tells the user at
// once, instead of storing annotations that can never be uploaded.
#ifndef BRUSIO_CORE_NODE_GUEST_REQUESTS_H
#define BRUSIO_CORE_NODE_GUEST_REQUESTS_H

#include "core/gossip/gossip.h"

// Returns ERR_FORBIDDEN if a guest node must refuse the request: a write to a channel that its
// device may not write, a change of subscriptions, or a request for offline bundle files. Bundles
// are refused because their version vectors are not signed (rule R24).
WARN_UNUSED enum err guest_request_check(const struct gossip *gossip, uint64_t device,
                                         const struct request *request);

#endif
