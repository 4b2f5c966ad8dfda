// Groups nodes by zone. Nodes without a zone are grouped by the host of their peer address.
#ifndef BRUSIO_CORE_MAP_ZONES_H
#define BRUSIO_CORE_MAP_ZONES_H

#include "model/cluster_map.h"

struct zones {
    node_set nodes;
    // For each node ID, the members of `nodes` that are in the same zone.
    node_set of[NODES_MAX + 1];
};

// Groups `nodes`, which must be members of `map`, by their zones.
void zones_init(struct zones *zones, const struct cluster_map *map, node_set nodes);

// Returns whether the two maps group their common members differently.
bool zones_differ(const struct cluster_map *a, const struct cluster_map *b);

// Returns whether any member of `map` has a named zone.
bool zones_are_used(const struct cluster_map *map);

// Returns how many nodes the fullest zone contributes if `count` nodes are chosen as evenly as
// possible across the zones. `count` must not exceed the number of nodes.
unsigned zones_even_share(const struct zones *zones, unsigned count);

// Returns the largest number of nodes of `set` that are in one zone.
unsigned zones_largest_share(const struct zones *zones, node_set set);

#endif
