// Checks pipelines while the shards of a keyspace split and merge, and nodes fail (rule 72).
// Odd seeds order a pipeline per slot, and even seeds per connection.
//
//  1. Each command gets its own reply, and each write is applied at most once.
//  2. The writes that take effect are a prefix of those that must keep their order.
//  3. A change of the placement alone fails no command.
#ifndef BRUSIO_SIM_RUNS_PIPELINE_RUN_H
#define BRUSIO_SIM_RUNS_PIPELINE_RUN_H

#include "sim/runs/scripted_run.h"

void pipeline_run(uint64_t seed, bool traces, struct scripted_result *out);

#endif
