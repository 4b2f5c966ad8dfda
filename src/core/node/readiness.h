// Decides whether a node has caught up, which /readyz reports to orchestrators.
//
// A node has caught up once it is an in-sync replica of every slot that is assigned to it, and is a
// voter if the cluster needs its vote. From then on, a rolling restart can stop the next node.
#ifndef BRUSIO_CORE_NODE_READINESS_H
#define BRUSIO_CORE_NODE_READINESS_H

#include "model/cluster_map.h"

// Returns whether the node `self` is catching up as of `map`. `self` is NODE_NONE if the cluster
// map has not admitted this process. `was_catching_up` is the result for the previous map, and true
// at startup.
//
// A node that has caught up continues to count as caught up while it is up, even if a rebalance
// assigns it more slots. Otherwise one rebalance could take all nodes out of a load balancer.
bool readiness_is_catching_up(const struct cluster_map *map, node_id self, bool was_catching_up);

#endif
