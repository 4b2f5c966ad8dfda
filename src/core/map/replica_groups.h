// Divides the nodes into replica groups: the sets of nodes that store the same slots.
//
// Few groups make large batches, and make it unlikely that simultaneous failures hit all replicas
// of a slot (Cidon et al., "Copysets", USENIX ATC 2013).
//
// Invariants of a design
//  1. Every group has the requested number of nodes, and respects the zone limit (rule 49).
//  2. The groups have SLOTS slots in all. Each node gets its quota, within one slot per group.
//  3. If all n nodes have the same quota, every group has a whole multiple of SLOTS / n slots.
//
// This module decides how many slots a group gets, but not which ones.
#ifndef BRUSIO_CORE_MAP_REPLICA_GROUPS_H
#define BRUSIO_CORE_MAP_REPLICA_GROUPS_H

#include "core/map/zones.h"

struct replica_group {
    node_set nodes;
    uint64_t size; // in slots
};

// A zeroed struct is an empty list.
struct replica_groups {
    struct replica_group *items; // owned
    unsigned count;
};

// The share of a keyspace that each node should store. The shares are as equal as the zone limit
// allows. They are exact fractions, because a rounding error would become a group of its own.
struct quotas {
    const struct zones *zones; // borrowed
    unsigned replicas;
    unsigned zone_limit;        // the most replicas of a slot that one zone may have
    uint64_t units;             // the size of the whole keyspace
    uint64_t of[NODES_MAX + 1]; // by node ID, in units
};

// `replicas` is at least 1, and at most the number of nodes.
void quotas_init(struct quotas *quotas, const struct zones *zones, unsigned replicas);

// Returns whether `nodes` satisfies invariant 1.
bool quotas_allow_group(const struct quotas *quotas, node_set nodes);

// Lists the groups of a table into `out`, which must be empty, and writes the index of each slot's
// group to `group_of`. `table` and `group_of` have SLOTS entries.
void replica_groups_of_table(const node_set *table, uint16_t *group_of, struct replica_groups *out);

enum grouping {
    GROUPING_FEWEST,   // each group is as large as possible
    GROUPING_SIMILAR,  // the previous groups keep about their sizes
    GROUPING_UNCHANGED // they keep their sizes more exactly, so invariant 3 does not hold
};

// Designs groups that resemble those of `before` into `out`, which must be empty. Variant 0
// favors the largest previous groups, and each other variant takes them in another order.
void replica_groups_design(const struct quotas *quotas, const struct replica_groups *before,
                           enum grouping grouping, unsigned variant, struct replica_groups *out);

void replica_groups_release(struct replica_groups *groups);

#endif
