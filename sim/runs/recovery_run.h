// Checks the faults after which a cluster may need an operator (rules 11, 27 and 53). Clients keep
// writing new keys, and the seed selects one of three faults:
//
//  1. With `min_in_sync` 2, one replica falls behind, a second one crashes, and the disk of the
//     last one is destroyed. The cluster must continue without an operator and lose no write.
//  2. The same with `min_in_sync` 1, followed by `recover-voters`. The plan must report any loss,
//     and the cluster must keep everything that the newest complete copy had.
//  3. Some nodes are rolled back, and all nodes return in any order. The cluster must either lose
//     no write, or halt. After a halt, it must keep all writes of the side that the operator
//     chooses.
//
// In the end, all replicas must be equal.
#ifndef BRUSIO_SIM_RUNS_RECOVERY_RUN_H
#define BRUSIO_SIM_RUNS_RECOVERY_RUN_H

#include "sim/runs/scripted_run.h"

struct recovery_result {
    struct scripted_result script;
    const char *outcome; // a static string that says how the cluster continued
};

void recovery_run(uint64_t seed, bool traces, struct recovery_result *out);

#endif
