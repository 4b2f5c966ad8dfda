// Counts each node's slots over all strong keyspaces.
#ifndef BRUSIO_CORE_MAP_SHARES_H
#define BRUSIO_CORE_MAP_SHARES_H

#include "model/cluster_map.h"

// The arrays are indexed by node id.
struct shares {
    uint32_t in_sync[NODES_MAX + 1];
    uint32_t joining[NODES_MAX + 1];
    uint32_t target[NODES_MAX + 1];
    uint32_t awaited[NODES_MAX + 1]; // slots assigned to the node for which it is not in sync yet
    uint32_t primary[NODES_MAX + 1];
    uint64_t moves_left; // the sum of `awaited`
};

void shares_count(struct shares *shares, const struct cluster_map *map);

// Returns the sum of `awaited` over `nodes`.
uint64_t shares_awaited_by(const struct shares *shares, node_set nodes);

#endif
