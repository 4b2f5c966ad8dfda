// Cluster bootstrap with both `--init` and `--join`: a new cluster is created only if none exists.
//
// A node with an empty directory, for example after a disk was replaced or not mounted, therefore
// never creates a second cluster while its command line lists the other nodes. If all nodes use the
// same command line, one creates the cluster and the others join it.
//
// The node contacts every `--join` address except its own. It waits until each one answers that it
// belongs to no cluster. The `--init` node with the lowest store id (persistent node ID) then
// creates the cluster. If an address is a host name, every node that the name resolves to must
// answer.
//
// A name for all nodes may list too few of them, for example only the node that has lost its disk.
// If `--join` has only such names, at least BOOTSTRAP_NODES_MIN nodes must therefore be empty. A
// name with only loopback addresses lists no machines, so it is exempt.
#ifndef BRUSIO_CORE_NODE_BOOTSTRAP_H
#define BRUSIO_CORE_NODE_BOOTSTRAP_H

#include "core/node/membership.h"

#define BOOTSTRAP_NODES_MIN 3

// One `--join` address.
struct bootstrap_seed {
    char address[ADDRESS_BYTES_MAX + 1];
    bool is_answered; // every node behind `address` has answered
    // It is a host name that stands for this node, and may also stand for other machines.
    bool is_shared;
    uint64_t store_ids[NET_SEED_ADDRESSES_MAX]; // the nodes that answered, except this node
    unsigned store_id_count;
};

struct bootstrap {
    bool is_wanted;
    enum strategy strategy;
    uint8_t replication_factor;
    enum primaries primaries;
    uint8_t min_in_sync;
    uint32_t lease_ms;
    struct bootstrap_seed seeds[JOIN_ADDRESSES_MAX];
    unsigned seed_count;
};

void bootstrap_init(struct bootstrap *bootstrap, const struct node_config *config);

// Records which node answered at a --join address. `store_id` is PEER_SEED if the address leads to
// this node itself.
void bootstrap_on_met(struct bootstrap *bootstrap, uint64_t store_id, struct slice address);

// Records which nodes answer at the IP addresses of a --join host name.
void bootstrap_on_survey(struct bootstrap *bootstrap, const struct net_survey *survey);

// Returns true and writes the first cluster map to `out` if this node should create the cluster
// now. Otherwise it leaves `out` untouched, because a map is large and this runs on every tick.
bool bootstrap_creates_cluster(const struct bootstrap *bootstrap,
                               const struct membership *membership, struct rng *rng,
                               uint64_t now_us, struct cluster_map *out);

#endif
