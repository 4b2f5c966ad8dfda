// Counts the slots that each node stores, is assigned or is the primary of, summed over all strong
// keyspaces.
#ifndef BRUSIO_CORE_MAP_SHARES_H
#define BRUSIO_CORE_MAP_SHARES_H

#include "model/cluster_map.h"

// Slot counts per node. The arrays are indexed by node ID.
struct shares {
    uint32_t in_sync[NODES_MAX + 1];
    uint32_t joining[NODES_MAX + 1];
    uint32_t target[NODES_MAX + 1];
    uint32_t awaited[NODES_MAX + 1]; // slots assigned to the node for which it is not in sync yet
    uint32_t primary[NODES_MAX + 1];
    uint64_t moves_left; // slot copies that remain to be made: the sum of `awaited`
};

void shares_count(struct shares *shares, const struct cluster_map *map);

// Returns how many slot copies the nodes in `nodes` have been assigned but are not in sync for yet.
uint64_t shares_awaited_by(const struct shares *shares, node_set nodes);
// Returns how many copies of slots the live nodes still lack.
uint64_t shares_count_awaited(const struct cluster_map *map);

#endif
