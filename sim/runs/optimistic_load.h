// Users of one optimistic keyspace of a simulated cluster: they put and delete a few keys at its
// members and at roaming peers, and carry bundles between them, whatever goes on there.
//
// Promise: every operation and everything that a node shows is judged as it happens
// (epidemic_witness.h). In the end all nodes know and show the same, and that is stable;
// nothing that was acknowledged is lost, but for what only a disk had that is lost.
#ifndef BRUSIO_SIM_RUNS_OPTIMISTIC_LOAD_H
#define BRUSIO_SIM_RUNS_OPTIMISTIC_LOAD_H

#include "sim/cluster/cluster_sim.h"
#include "sim/check/epidemic_witness.h"

#define OPTIMISTIC_LOAD_BUNDLES_MAX 8u

struct optimistic_load {
    struct cluster_sim *cluster;
    struct rng rng;
    struct rng look_rng;
    struct optimistic_keyspace keyspace; // as it was asked for
    struct slice channel;                // of a family; empty: there is none
    uint32_t id;                         // of the keyspace, in the map
    bool has_large;                      // some values are
    bool carries;                        // users take bundles from node to node
    struct buf bundles[OPTIMISTIC_LOAD_BUNDLES_MAX];
    uint32_t bundle_count;
    struct epidemic_oracle oracle;
    struct epidemic_sight sight;
    struct epidemic_court court;
    struct epidemic_witness witnesses[CLUSTER_SIM_NODES_MAX];
    uint64_t starts[CLUSTER_SIM_NODES_MAX]; // of the node, when its witness looked last
    uint64_t disks_lost;                    // or put back to what they were
    uint64_t waiting;                       // requests that were not answered yet
    uint64_t next_value;
};

// Draws the keyspace, which is still to be made, and its users.
void optimistic_load_init(struct optimistic_load *load, struct cluster_sim *cluster, uint64_t seed);
// After the cluster has gone: its requests are answered then.
void optimistic_load_release(struct optimistic_load *load);

// Whether all nodes keep the keyspace; asks those again that do not.
bool optimistic_load_is_kept(struct optimistic_load *load);

// A user puts or deletes something somewhere, carries a bundle, or has a roaming peer keep the
// keyspace or leave it.
void optimistic_load_act(struct optimistic_load *load);
// A put at each node, which must take it.
void optimistic_load_put_everywhere(struct optimistic_load *load);

// Whether all nodes know and show the same, and all of that is stable.
bool optimistic_load_is_settled(const struct optimistic_load *load);

// Judges all that every node shows, once they are to be alike. Tells the cluster what is wrong.
void optimistic_load_check(struct optimistic_load *load);

#endif
