// A planned change of the primary of a keyspace that has only one (CHANGE_HANDOVER).
//
// A handover only names another in-sync replica as the desired primary, so it copies no data and
// fences no node. The successor takes over as after a failover (rule 18), and the gateways retry
// the writes in flight (rule 26). It stays the primary until the placement rules it out.
#ifndef BRUSIO_CORE_MAP_PRIMARY_HANDOVER_H
#define BRUSIO_CORE_MAP_PRIMARY_HANDOVER_H

#include "model/change.h"
#include "model/cluster_map.h"

// Returns why `node` cannot become the primary and what to do about it, or NULL if it can. The text
// is static.
const char *primary_handover_obstacle(const struct cluster_map *map,
                                      const struct map_keyspace *keyspace, node_id node);

// Returns the first of `nodes` after the current primary that can take over, or NODE_NONE.
node_id primary_handover_successor(const struct cluster_map *map,
                                   const struct map_keyspace *keyspace, node_set nodes);

// Returns ERR_NOT_FOUND if the keyspace is gone, and ERR_ILLEGAL if there is an obstacle.
WARN_UNUSED enum err primary_handover_check(const struct cluster_map *map,
                                            const struct change *change);

bool primary_handover_is_done(const struct map_keyspace *keyspace, node_id node);

#endif
