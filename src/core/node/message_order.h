// Drops duplicated and reordered messages. A node accepts each message from a member at most once,
// and never after a newer message from the same member (node.h, invariant 1).
#ifndef BRUSIO_CORE_NODE_MESSAGE_ORDER_H
#define BRUSIO_CORE_NODE_MESSAGE_ORDER_H

#include "model/cluster_map.h"
#include "wire/message.h"

// The last message accepted from each member. The store id is recorded because a node id can be
// reused after a removal.
struct message_order {
    struct {
        uint64_t store_id;
        uint64_t incarnation;
        uint64_t sequence;
    } last[NODES_MAX + 1];
    uint64_t taken_now; // the last sequence number accepted in the current step, or 0
};

// Starts a new step for a message from the network. Large messages that are completed by the same
// fragment share a sequence number, and are already in order (parcel_stream.h).
void message_order_step(struct message_order *order);

// Accepts the message if its sender and receiver are the processes that the map names, and it is
// newer than all messages accepted from that member in earlier steps. Returns whether it did.
bool message_order_takes(struct message_order *order, const struct map_node *from,
                         uint64_t own_incarnation, const struct message *message);

#endif
