// The seed addresses (--join) at which this node looks for its cluster. Messages to PEER_SEED
// (port/net.h) go to them.
//
// Invariants
//  1. Each seed has its own route, which accepts any authenticated node at that address.
//  2. `peer` is the node that last authenticated there, or 0 if none has.
//
// This module does not choose which messages are sent.
#ifndef BRUSIO_ADAPTER_NET_NET_SEEDS_H
#define BRUSIO_ADAPTER_NET_NET_SEEDS_H

#include "adapter/net/net_route.h"

struct net_seed {
    struct net_address address;
    struct net_route *route;
    uint64_t peer;
    bool is_self; // the address is this node's own, so nothing is sent to it
};

struct net_seeds {
    struct net_context *context;
    char text[NET_SEEDS_BYTES_MAX]; // the last argument of net_seeds_set
    struct net_seed seeds[NET_SEEDS_MAX];
    unsigned count;
};

void net_seeds_init(struct net_seeds *seeds, struct net_context *context);

// Replaces the seeds with a comma-separated list, unless the list is unchanged. An empty list
// removes all seeds. Invalid addresses are logged and skipped.
void net_seeds_set(struct net_seeds *seeds, const char *text);

// Records which node answered at `address`, if that address is a seed.
void net_seeds_answered(struct net_seeds *seeds, uint64_t peer, const struct net_address *address);

#endif
