// What `--durability quorum` promises (rules 82 and 83), judged by the simulated disks.
#ifndef BRUSIO_SIM_CLUSTER_LAG_CHECK_H
#define BRUSIO_SIM_CLUSTER_LAG_CHECK_H

#include "sim/cluster/sim_node.h"

// Returns the lag note on the node's disk, which is empty if there is none.
struct slice lag_check_note(const struct sim_node *node);

// Returns whether the node has a lag note, and the newest map has not admitted its process.
bool lag_check_is_suspect(const struct sim_node *node);

// Returns whether the suspects among the members `present` can be admitted without the others.
bool lag_check_can_resume(const struct cluster_sim *cluster, const struct cluster_map *map,
                          node_set present);

#endif
