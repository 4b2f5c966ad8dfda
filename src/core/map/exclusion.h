// Decides which running members the cluster works without, because a broken link or a slow disk
// would delay every write (rules 50 and 51).
//
// An excluded member is marked as down, and is not marked as up while its fault lasts. This is only
// policy: acceptors check the resulting cluster map like any other, so a wrong decision cannot
// violate safety.
#ifndef BRUSIO_CORE_MAP_EXCLUSION_H
#define BRUSIO_CORE_MAP_EXCLUSION_H

#include "core/map/health.h"

struct exclusion {
    node_id node; // NODE_NONE if no member is to be excluded
    enum down_reason reason;
};

// Returns the next live member to mark as down. Members are excluded one at a time, because each
// exclusion changes the need for the next. `self` is the voter that asks. If it does not reach a
// quorum, it cannot have a map decided and excludes no member.
struct exclusion exclusion_next(const struct health *health, const struct cluster_map *map,
                                node_id self, uint64_t now_us);

// Returns whether `node`, which is down, must stay down although it requests leases.
bool exclusion_holds(const struct health *health, const struct cluster_map *map,
                     const struct map_node *node);

#endif
