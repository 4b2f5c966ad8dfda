// Missed rollbacks (rule 53): a node that started from an older copy of its data directory was
// admitted as an in-sync replica or as the only voter, because no node that knew of its later
// writes was reachable.
//
// The cluster then has two histories. The cluster map records where each process found its store,
// so a node from the first history can tell that a map belongs to the second. This module compares
// maps, and computes the map that ends a rollback. core/node/rollback/rollback_halt.h acts on the
// results.
#ifndef BRUSIO_CORE_MAP_ROLLBACK_H
#define BRUSIO_CORE_MAP_ROLLBACK_H

#include "core/map/wants.h"

// Records in `node`, which belongs to `map`, that the process in `admit` is being admitted.
// `holders` are the members from which a suspect can catch up.
void rollback_note_restart(const struct cluster_map *map, struct map_node *node,
                           const struct want_admit *admit, node_set holders);

// Returns whether `node` was admitted without the write at `reported`, which it had reported as
// durable.
bool rollback_has_lost(const struct map_node *node, struct store_position reported);

// Returns whether two maps of one generation cannot belong to the same history, because one is at
// least as new as the other but lists an earlier process of some member.
bool rollback_diverges(const struct cluster_map *a, const struct cluster_map *b);

// Of two diverging maps, the one that has admitted a process most recently belongs to the history
// after the rollback. If that is `other`, returns the members that it has admitted since `map`.
// Otherwise returns 0.
node_set rollback_readmitted(const struct cluster_map *map, const struct cluster_map *other);

// The operator's choice, and what the chosen node has heard from the others.
struct rollback_choice {
    node_id kept;
    node_set rolled_back;
    node_set running;
    uint64_t epoch;                       // the greatest in either history
    uint32_t next_keyspace_id;            // the greatest in either history
    uint64_t incarnations[NODES_MAX + 1]; // of the nodes in `running`
};

// Computes the first map of the next generation from the chosen node's `map`. Each slot keeps one
// in-sync replica, which is the chosen node wherever it is in sync. The other replicas catch up
// later. `out` must be empty, and stays empty after ERR_TOO_LARGE, which means that no epoch is
// left or that the map exceeds CLUSTER_MAP_BYTES_MAX.
WARN_UNUSED enum err rollback_resolve(const struct cluster_map *map,
                                      const struct rollback_choice *choice,
                                      struct cluster_map *out);

#endif
