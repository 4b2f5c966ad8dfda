// Checks size limits and eviction (rule 68). Clients write several times a keyspace's limit
// while nodes crash, stop and pause. The seed chooses the policy, and one primary or several.
//
// A read returns the last acknowledged value, or nothing if the policy allows the key's eviction.
// An evicted key never returns. A keyspace that can evict refuses no write, and ends every round
// just below its limit. Keys that are read at any node survive, and so do all others if a deleted
// collection frees enough space.
#ifndef BRUSIO_SIM_RUNS_EVICTION_RUN_H
#define BRUSIO_SIM_RUNS_EVICTION_RUN_H

#include "sim/runs/scripted_run.h"

void eviction_run(uint64_t seed, bool traces, struct scripted_result *out);

#endif
