// One run in which nodes take long steps while clients increment a counter (rule 56).
#ifndef BRUSIO_SIM_RUNS_BUSY_RUN_H
#define BRUSIO_SIM_RUNS_BUSY_RUN_H

#include "sim/runs/scripted_run.h"

void busy_run(uint64_t seed, bool traces, struct scripted_result *out);

#endif
