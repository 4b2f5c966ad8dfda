// Places the replicas of a keyspace across zones (rule 49).
//
// Invariants of the result
//  1. Every slot is assigned to `replicas` distinct nodes, and its primary is one of them.
//  2. No zone has more replicas of a slot than zones_even_share allows.
//  3. Within that limit, the nodes hold as equal a number of slots as possible. The nodes of one
//     zone differ by at most one slot. Nodes of a small zone hold more than those of a large one.
//  4. Unchanged inputs give the previous placement again. Otherwise replicas stay where they are,
//     unless the zone limit or the balance requires a move.
//  5. Equal inputs give equal results.
//
// This module does not move data, and it does not know which nodes are up.
#ifndef BRUSIO_CORE_MAP_ZONE_PLACEMENT_H
#define BRUSIO_CORE_MAP_ZONE_PLACEMENT_H

#include "core/map/placement.h"
#include "core/map/zones.h"

// Returns whether zones must be considered when choosing `replicas` nodes for a slot. If not, every
// choice of nodes is equally well spread, and the caller can use placement_compute.
bool zone_placement_is_needed(const struct zones *zones, unsigned replicas);

// Places `replicas` replicas of every slot on `zones->nodes`, which must have that many nodes.
// `before` is the previous placement, or all zero, and must not be `out`. All pointers are
// borrowed.
void zone_placement_compute(const struct zones *zones, unsigned replicas,
                            const struct placement *before, struct placement *out);

#endif
