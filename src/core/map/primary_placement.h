// Decides which replica of each slot should be its primary.
//
// Invariants of the result
//  1. The primary is one of the slot's replicas, and a preferred one if the slot has any.
//  2. Without a preference, the nodes of a table from placement.h are the primaries of equal
//     numbers of slots, within 5 %.
//  3. If the table is grouped and its nodes store equal shares, each is the primary of one shard.
//  4. Slots keep their primaries where that costs neither balance nor further shards.
#ifndef BRUSIO_CORE_MAP_PRIMARY_PLACEMENT_H
#define BRUSIO_CORE_MAP_PRIMARY_PLACEMENT_H

#include "model/cluster_map.h"

// Where an operator wants the primaries of a keyspace. A zeroed struct means anywhere.
struct primary_preference {
    node_set node;
    node_set zone;
};

struct primary_preference primary_preference_of(const struct cluster_map *map,
                                                const struct keyspace *keyspace);

// Returns the most preferred of the `candidates`, or all of them if none is preferred.
node_set primary_preference_narrow(struct primary_preference preference, node_set candidates);

// Updates `primaries` for the replicas in `table`. Both have SLOTS entries. Unless the replicas
// have moved, primaries that satisfy invariants 1 and 2 are left alone.
void primary_placement_update(const node_set *table, struct primary_preference preference,
                              bool has_moved, node_id *primaries);

#endif
