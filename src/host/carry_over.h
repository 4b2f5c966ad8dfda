// Carries over to a new data store what may exist only in a damaged one: the slots of which the
// node is the only in-sync replica, the optimistic keyspaces, and the node's own metadata (rule
// 79).
//
// Invariants of the new store
//  1. It claims a prefix (rule 28) only of the carried slots. All others must come from a replica.
//  2. A carried slot keeps its digest, and is marked as damaged if its records do not add up to it.
//  3. An unreadable key whose name is known is stored as a damaged pair, so reading it fails.
//  4. If any record may be outdated, the slots of a cache start empty.
//
// It does not open, rename or delete stores.
#ifndef BRUSIO_HOST_CARRY_OVER_H
#define BRUSIO_HOST_CARRY_OVER_H

#include "model/cluster_map.h"
#include "port/rebuild.h"

// All pointers are borrowed.
struct carry_over_config {
    struct rebuild_source source;
    struct rebuild_target target;
    bool logs; // whether losses are logged
    // NULL for a node that gets a new identity, and therefore keeps only the optimistic keyspaces.
    const struct cluster_map *map;
    const struct map_node *self;
};

struct carry_over_result {
    unsigned outdated_slots; // carried slots that may lack any number of writes
    bool is_incomplete;      // data that may exist nowhere else is left behind
};

struct carry_over_result carry_over(const struct carry_over_config *config);

#endif
