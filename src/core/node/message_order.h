// Drops duplicated and reordered messages. A node accepts each message from a member at most once,
// and never after a newer message from the same member (node.h, invariant 1).
#ifndef BRUSIO_CORE_NODE_MESSAGE_ORDER_H
#define BRUSIO_CORE_NODE_MESSAGE_ORDER_H

#include "model/cluster_map.h"
#include "wire/message.h"

// The last message accepted from each member. The member's persistent store id is recorded because
// a node id can be reused after a removal.
struct message_order {
    struct {
        uint64_t store_id;
        uint64_t incarnation;
        uint64_t sequence;
    } last[NODES_MAX + 1];
    uint64_t taken_now; // sequence number accepted since message_order_step, or 0
};

// Call this once for each message that arrives from the network. One fragment can complete several
// large messages, which share a sequence number and are already in order (parcel_stream.h). Until
// the next call, that sequence number may therefore be accepted repeatedly.
void message_order_step(struct message_order *order);

// Returns true and records the message if it may be processed. Its sender and receiver must be the
// incarnations (processes) listed in the cluster map. It must also be newer than all messages
// accepted from that member before the last message_order_step.
bool message_order_takes(struct message_order *order, const struct map_node *from,
                         uint64_t own_incarnation, const struct message *message);

#endif
