// Checks each node's memory account (rule 90).
#ifndef BRUSIO_SIM_CLUSTER_MEMORY_CHECK_H
#define BRUSIO_SIM_CLUSTER_MEMORY_CHECK_H

#include "sim/cluster/cluster_sim.h"

// Checks between two steps that only running requests have claims, and that those exceed their
// share by at most the one request that has priority.
void memory_check_bound(const struct sim_node *node);

// Runs a cluster whose clients have disconnected until all their memory has been returned.
void memory_check_at_rest(struct cluster_sim *cluster);

#endif
