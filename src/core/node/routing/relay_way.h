// Tracks the transfer of a forwarded request and its reply. The forwarding node keeps waiting while
// data is moving. Instead of resending a write that is large or has a request number (for
// deduplication), it asks the primary whether the write has arrived.
#ifndef BRUSIO_CORE_NODE_ROUTING_RELAY_WAY_H
#define BRUSIO_CORE_NODE_ROUTING_RELAY_WAY_H

#include "core/node/routing/router.h"

// Retry intervals for a forwarded request that is no longer being transferred.
#define READ_AGAIN_US (300 * 1000)
#define WRITE_AGAIN_US (1000 * 1000)

// Returns the store id (persistent node ID) of a member, or PEER_SEED if there is no such member.
uint64_t relay_store(const struct router *router, node_id id);

// Returns whether the request's value is large enough to be fragmented.
bool relay_is_large(const struct relay *relay);

// Returns the time at which the transfer of this request's value or reply last made progress.
uint64_t relay_moved_us(const struct router *router, const struct effects *effects,
                        const struct relay *relay);

// Returns whether the process to which a request was forwarded is still the primary of its slot.
bool relay_is_at_primary(const struct router *router, const struct relay *relay);

// Asks the node to which a request was forwarded to withdraw it, unless it has run.
void relay_recall(const struct router *router, struct effects *effects, const struct relay *relay);

// Returns whether this node is stopping and the request is a blocking command of its own client.
bool relay_is_stopped_waiter(const struct router *router, const struct relay *relay);

// Returns true if a forwarded request must not be resent yet, because it or its reply may still be
// in transit. For a write that is large or has a request number, this also asks the primary whether
// the write has arrived.
bool relay_is_patient(const struct router *router, struct effects *effects, struct relay *relay);

#endif
