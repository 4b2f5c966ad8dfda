// Measures what a write and a failure cost in a sharded cluster of any size.
//
// Every node has the same number of clients, which write to its own shard. Unlike the processes of
// a benchmark on one machine, the simulated nodes do not compete for CPUs or disks.
#ifndef BRUSIO_SIM_RUNS_SHARD_RUN_H
#define BRUSIO_SIM_RUNS_SHARD_RUN_H

#include "sim/cluster/cluster_sim.h"

struct shard_result {
    char violation[256]; // empty if the run passed
    // With all nodes up:
    unsigned shards;
    uint64_t writes;
    uint64_t packets;
    uint64_t syncs;
    // After the crash of a voter, until writes to all shards have resumed:
    uint64_t maps;
    unsigned paused_shards; // those that needed a takeover
};

// `nodes` is between 3 and NODES_MAX.
void shard_run(uint64_t seed, unsigned nodes, struct shard_result *out);

#endif
