// Liveness under lasting faults. At the end of a round, only a quorum and the replicas that it
// needs are healed. The other nodes stay dead, paused, or cut off in one or both directions. Writes
// must then succeed through every healed member, and the cluster map must stop changing.
#ifndef BRUSIO_SIM_RUNS_QUORUM_CHECK_H
#define BRUSIO_SIM_RUNS_QUORUM_CHECK_H

#include "sim/faults/faults.h"

// It must outlive the cluster, which may still reply to its writes.
struct quorum_check {
    struct cluster_sim *cluster;
    struct rng rng;
    uint32_t faulty; // one bit for each node index
    unsigned waiting;
    enum err error; // of the last write that failed
};

// Takes the place of faults_stop, and has the same effect when it returns.
void quorum_check_run(struct quorum_check *check, struct faults *faults, uint64_t seed);

#endif
