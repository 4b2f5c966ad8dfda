// Frames that wait to be written to one peer.
//
// Promise: appending copies only the bytes of a message that are not shared. The one who
// appends keeps the bound (NET_QUEUE_BYTES_MAX at most): appending past it is a mistake, not an
// error.
#ifndef BRUSIO_ADAPTER_NET_NET_OUTBOX_H
#define BRUSIO_ADAPTER_NET_NET_OUTBOX_H

#include "base/rope.h"

struct net_outbox {
    struct rope bytes;
    uint64_t messages;
};

void net_outbox_init(struct net_outbox *outbox);
void net_outbox_release(struct net_outbox *outbox);

// The size of a message's frame, in bytes.
size_t net_outbox_cost(struct rope_view message);

void net_outbox_append(struct net_outbox *outbox, struct rope_view message);

// Empties; keeps a moderate amount of memory.
void net_outbox_clear(struct net_outbox *outbox);

#endif
