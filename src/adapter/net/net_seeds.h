// The addresses that this node was given to look for others at: PEER_SEED of port/net.h.
//
// Invariants
//  1. Each has a route of its own, which takes whoever answers there.
//  2. `peer` is who has proven to be there last, 0 for nobody yet.
//
// It does not decide what is sent where.
#ifndef BRUSIO_ADAPTER_NET_NET_SEEDS_H
#define BRUSIO_ADAPTER_NET_NET_SEEDS_H

#include "adapter/net/net_route.h"

struct net_seed {
    struct net_address address;
    struct net_route *route;
    uint64_t peer;
    bool is_self; // this very process answers there: nothing is sent
};

struct net_seeds {
    struct net_context *context;
    char text[NET_SEEDS_BYTES_MAX]; // as it was set
    struct net_seed seeds[NET_SEEDS_MAX];
    unsigned count;
};

void net_seeds_init(struct net_seeds *seeds, struct net_context *context);

// Sets the addresses, separated by commas; the same ones again change nothing, and an empty text
// leaves none. What is no address is left out, and said.
void net_seeds_set(struct net_seeds *seeds, const char *text);

// Notes who answers at an address, if it is one of these.
void net_seeds_answered(struct net_seeds *seeds, uint64_t peer, const struct net_address *address);

#endif
