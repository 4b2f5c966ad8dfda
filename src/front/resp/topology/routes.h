// Slot ownership and MOVED redirections for Redis Cluster clients. Redis hash slots are the same as
// the slots of the cluster map (model/slot.h).
//
// Guarantees
//  1. A slot has one owner while any of its replicas is up. The owner is the slot's primary if the
//     primary has a Redis Cluster port. Otherwise the owner is this node, which forwards the
//     requests. A client is therefore never redirected to a node that it cannot use.
//  2. Only clients of the Redis Cluster port are redirected.
#ifndef BRUSIO_FRONT_RESP_TOPOLOGY_ROUTES_H
#define BRUSIO_FRONT_RESP_TOPOLOGY_ROUTES_H

#include "front/resp/connection/client.h"

// The inputs for routing the slots of a client's selected keyspace to nodes. The struct points into
// the cluster map, and is valid until control returns to the event loop.
struct routes {
    const struct host *host;
    const struct cluster_map *map; // never NULL
    // NULL for an optimistic (eventually consistent) keyspace, which this node serves itself.
    const struct map_keyspace *keyspace;
    node_id self;
    node_set open;   // live members that have a Redis Cluster port
    node_set owners; // nodes that own at least one slot
};

// A range of consecutive slots with the same owner (the node to which clients are directed) and the
// same replicas.
struct route {
    uint16_t first;
    uint16_t last;
    node_id owner;     // NODE_NONE if no replica is up
    node_set replicas; // in-sync replicas of the range that own no slots themselves
};

// Returns false if the node has no cluster map yet.
WARN_UNUSED bool routes_find(const struct client *client, struct routes *out);

node_id routes_owner(const struct routes *routes, uint16_t slot);

// Returns the longest range of slots that starts at `first` and has the same owner (the node to
// which clients are directed) and the same replicas.
struct route routes_from(const struct routes *routes, uint16_t first);

// Returns the node to report as the Redis master of `node`: the owner of a slot that `node`
// replicates. Returns NODE_NONE if `node` owns slots itself or replicates none.
node_id routes_followed(const struct routes *routes, node_id node);
// Returns the nodes to report as the replicas of `owner`.
node_set routes_followers(const struct routes *routes, node_id owner);

// Whether a key scan on this node includes the slot. Each node reports only the slots that it owns,
// so that a scan of all owners returns every key once.
bool routes_scan_includes(const struct routes *routes, uint16_t slot);

// Returns whether the command's first key belongs to another node. If so, writes MOVED to `out`,
// which may be NULL.
bool routes_redirect(const struct client *client, const struct command *command,
                     struct writer *out);

#endif
