// Chooses the desired replicas and the desired primary of each slot for the next cluster map.
//
// The *home* of a slot is the set of nodes that placement.h assigns to it. In a sharded keyspace, a
// node that has been down for longer than the repair delay keeps its home slots, and a *stand-in*
// stores each of its shards meanwhile. The node thus gets back exactly the slots on its disk.
#ifndef BRUSIO_CORE_MAP_NEXT_TARGETS_H
#define BRUSIO_CORE_MAP_NEXT_TARGETS_H

#include "model/cluster_map.h"

// Updates the targets in `slots` (SLOTS entries) and `keyspace->is_grouped` for the nodes of `map`.
// `regroups` asks for few replica groups even if the slots are balanced.
void next_targets_place(const struct cluster_map *map, struct map_keyspace *keyspace, bool regroups,
                        struct replica_set *slots);

#endif
