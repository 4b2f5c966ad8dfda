// Checks the decisions that follow from acknowledgments, which promise_check.h compares with the
// disks.
//
//  1. A majority of the in-sync replicas has synced each committed batch (rule 82).
//  2. With the setting `auto`, no write is committed on one copy in a shard that is meant to have
//     several (rule 92).
#ifndef BRUSIO_SIM_CLUSTER_COMMIT_CHECK_H
#define BRUSIO_SIM_CLUSTER_COMMIT_CHECK_H

#include "sim/cluster/cluster_sim.h"

// Call this before `next` becomes the newest map.
void commit_check_map(struct cluster_sim *cluster, const struct cluster_map *next);

// Call this after each step of a node that has a map.
void commit_check_step(const struct sim_node *node);

#endif
