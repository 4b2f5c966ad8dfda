// Decides which nodes store each slot of a keyspace (rule 49).
//
// Invariants of the result
//  1. Every slot has the requested number of replicas, spread as evenly as possible over the zones.
//  2. Within that limit, the nodes store equal numbers of slots, within 5 %.
//  3. The slots fall into few replica groups (replica_groups.h), unless a change of the nodes would
//     then cause far more copies than necessary. The table is then *scattered* until it is
//     regrouped.
//  4. A table that satisfies 1 and 2 changes only when it is regrouped.
//  5. Equal inputs give equal results.
//
// This module does not move data, and it does not know which nodes are up.
#ifndef BRUSIO_CORE_MAP_PLACEMENT_H
#define BRUSIO_CORE_MAP_PLACEMENT_H

#include "core/map/zones.h"

enum placement_result { PLACEMENT_UNCHANGED, PLACEMENT_GROUPED, PLACEMENT_SCATTERED };

// Updates `table`, which has the nodes of each slot (SLOTS entries, all zero for a new keyspace),
// so that `zones->nodes` store `replicas` copies. `replicas` is between 1 and the number of nodes.
enum placement_result placement_update(const struct zones *zones, unsigned replicas, bool regroups,
                                       node_set *table);

#endif
