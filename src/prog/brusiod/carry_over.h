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
// It does not rename or delete stores (damaged_store.h, rebuild.h).
#ifndef BRUSIO_PROG_BRUSIOD_CARRY_OVER_H
#define BRUSIO_PROG_BRUSIOD_CARRY_OVER_H

#include "model/cluster_map.h"

// All pointers are borrowed.
struct carry_over_config {
    const char *source; // the directory of the damaged store
    const char *target; // an existing directory without a store
    uint64_t store_bytes_max;
    // NULL for a node that gets a new identity, and therefore keeps only the optimistic keyspaces.
    const struct cluster_map *map;
    const struct map_node *self;
};

struct carry_over_result {
    uint64_t bytes;          // the most disk space that the new store needs
    unsigned outdated_slots; // carried slots that may lack any number of writes
    bool is_incomplete;      // data that may exist nowhere else is left behind
};

// Reads the damaged store, and returns what carry_over_write would do.
struct carry_over_result carry_over_plan(const struct carry_over_config *config);

// Writes and syncs the new store, logs what is lost, and updates `plan`. Returns ERR_FULL before it
// writes anything if the disk has too little space.
WARN_UNUSED enum err carry_over_write(const struct carry_over_config *config,
                                      struct carry_over_result *plan, struct errmsg *detail);

#endif
