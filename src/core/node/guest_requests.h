// Restricts the client requests that a guest's own node accepts.
//
// Members would refuse these changes anyway. Refusing them here tells the user at once, instead of
// storing notes that can never be uploaded.
#ifndef BRUSIO_CORE_NODE_GUEST_REQUESTS_H
#define BRUSIO_CORE_NODE_GUEST_REQUESTS_H

#include "core/gossip/gossip.h"

// Returns ERR_FORBIDDEN for a write to a channel in which the guest's device has no write access,
// for a change of subscriptions, and for bundles, which carry unsigned version vectors (rule R24).
WARN_UNUSED enum err guest_request_check(const struct gossip *gossip, uint64_t device,
                                         const struct request *request);

#endif
