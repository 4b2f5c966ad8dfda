// What must hold of a simulated cluster once faults have ended and it was given time.
#ifndef BRUSIO_SIM_RUNS_END_CHECKS_H
#define BRUSIO_SIM_RUNS_END_CHECKS_H

#include "sim/runs/workload_sim.h"

// Whether every slot of the map has the replicas and the primary that it should have, with so many
// nodes and all of them up.
bool end_checks_is_whole(const struct cluster_map *map, unsigned nodes);

// Whether all members serve in the newest epoch, with nothing in flight.
bool end_checks_at_rest(const struct cluster_sim *cluster);

// The same while some nodes are still failed by drills: what is in flight at a live node must land,
// where every slot in use has a primary.
bool end_checks_live_at_rest(const struct cluster_sim *cluster);

// Returns whether some slot of the first keyspace cannot commit until a replica returns (rule 27).
bool end_checks_lacks_replicas(const struct cluster_map *map);

// Waits until every key can be read through every node that runs. False when that takes too long.
bool end_checks_serves(struct workload_sim *workload, uint64_t us_max);

// Waits until the removed nodes have exited. Returns one that takes too long, or NULL.
const struct sim_node *end_checks_await_handovers(struct workload_sim *workload, uint64_t us_max);

// What all stores have of optimistic keyspaces.
size_t end_checks_optimistic_pairs(const struct cluster_sim *cluster);

// Every key is readable through every node; marks, certificates and moved records go away; replicas
// are equal. Tells the cluster of the first violation.
void end_checks(struct workload_sim *workload);

#endif
