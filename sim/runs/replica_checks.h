// Inspects the records that the nodes of a recovered cluster hold for the first keyspace.
#ifndef BRUSIO_SIM_RUNS_REPLICA_CHECKS_H
#define BRUSIO_SIM_RUNS_REPLICA_CHECKS_H

#include "sim/cluster/cluster_sim.h"

// Checks that all in-sync replicas of each slot have the same records, and that the collections on
// each node are well formed (sim/tree/verify.h). Background tasks may still be running, so the
// cluster gets some time to reach that state. Reports a failure with cluster_sim_violation.
void replica_checks(struct cluster_sim *cluster);

struct replica_totals {
    uint64_t fetched_bytes; // by catch-ups
    uint64_t scrubbed_bytes;
};

// Adds up the counters of the nodes that are up. A restart resets a node's counters.
struct replica_totals replica_checks_totals(const struct cluster_sim *cluster);

// A repair or a catch-up takes round trips for each range, and some seeds shrink a range to a
// single record. Returns the number of ranges in the largest store, or 0 if they have their real
// size.
size_t replica_checks_count_ranges(const struct cluster_sim *cluster);

// Scrubs the stores of all members that are up, and returns when that and the repairs have ended.
void replica_checks_scrub(struct cluster_sim *cluster);

#endif
