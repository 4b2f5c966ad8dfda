// The seed addresses (--join) at which this node looks for its cluster. Messages to PEER_SEED
// (port/net.h) go to them.
//
// One host name can stand for several nodes. The caller can ask for surveys, which report the nodes
// that answer at a name's IP addresses. Each IP address is then a separate endpoint, and the name
// is resolved again periodically while messages are sent to it. Without surveys, a seed has one
// endpoint, which connects to any address of the name.
//
// Invariants
//  1. Each endpoint has its own route, which accepts any authenticated node at that address.
//  2. An endpoint's `peer` is the ID of the node that last authenticated there, or 0 if none has.
//
// This module does not choose which messages are sent.
#ifndef BRUSIO_ADAPTER_NET_NET_SEEDS_H
#define BRUSIO_ADAPTER_NET_NET_SEEDS_H

#include "adapter/net/net_route.h"

struct net_endpoint {
    struct list in_seed;
    struct net_address address;
    struct net_route *route;
    uint64_t peer;
    bool is_self; // the address is this node's own, so nothing is sent to it
};

struct net_seed {
    struct net_seeds *seeds;
    struct net_address address;
    struct list endpoints;
    // The address is a host name, and each of its IP addresses is contacted separately.
    bool is_surveyed;
    bool is_resolved; // the last DNS lookup succeeded, and each of its addresses has an endpoint
    bool is_resolving;
    uint64_t resolve_at_ms; // the earliest time of the next DNS lookup
    struct net_lookup lookup;
};

struct net_seeds {
    struct net_context *context;
    // The callback that receives the nodes that answered at a --join host name; may be NULL.
    net_surveyed *surveyed;
    char text[NET_SEEDS_BYTES_MAX]; // the address list last passed to net_seeds_set
    struct net_seed seeds[NET_SEEDS_MAX];
    unsigned count;
};

void net_seeds_init(struct net_seeds *seeds, struct net_context *context, net_surveyed *surveyed);

// Replaces the seed addresses (--join) with a comma-separated list, unless the list is unchanged.
// An empty list removes all seeds. Invalid addresses are logged and skipped.
void net_seeds_set(struct net_seeds *seeds, const char *text);

// Starts a DNS lookup for each --join host name that has not been resolved recently.
void net_seeds_refresh(struct net_seeds *seeds);

// Iterates over the endpoints (resolved addresses) of `seed` that should receive a message of the
// priority class `lane`. Returns the endpoint after `previous`, or the first one if `previous` is
// NULL. Returns NULL after the last.
const struct net_endpoint *net_seed_next_recipient(const struct net_seed *seed,
                                                   const struct net_endpoint *previous,
                                                   enum net_lane lane);

// Records that node `peer` answered at `address`, if that address belongs to a seed (--join). Calls
// the `surveyed` callback for each host name that has this address.
void net_seeds_answered(struct net_seeds *seeds, uint64_t peer, const struct net_address *address);

#endif
