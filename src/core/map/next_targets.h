// Chooses the desired replicas and the desired primary of each slot for the next cluster map.
//
// The *home* of a slot is the set of nodes that placement.h assigns to it. In a sharded keyspace, a
// node that has been down for longer than the repair delay keeps its home slots, and a *stand-in*
// stores each of its shards meanwhile. The node thus gets back exactly the slots on its disk. A
// keyspace does not wait for the delay if one of its shards has too few replicas for writes.
#ifndef BRUSIO_CORE_MAP_NEXT_TARGETS_H
#define BRUSIO_CORE_MAP_NEXT_TARGETS_H

#include "model/cluster_map.h"

// Updates the targets in `slots` (SLOTS entries) and `keyspace->is_grouped` for the nodes of `map`.
// `regroups` asks for few replica groups even if the slots are balanced.
void next_targets_place(const struct cluster_map *map, struct map_keyspace *keyspace, bool regroups,
                        struct replica_set *slots);

// Returns whether next_targets_place would replace a node before its repair delay has ended, or
// would give such a node its slots back.
bool next_targets_need_repair(const struct cluster_map *map, const struct map_keyspace *keyspace);

// Returns whether a stand-in is copying the shard, or the next map will give it one.
bool next_targets_awaits_stand_in(const struct cluster_map *map,
                                  const struct map_keyspace *keyspace,
                                  const struct replica_set *set);

#endif
