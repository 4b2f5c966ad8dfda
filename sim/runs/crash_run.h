// Crashes processes whose exit notices are prompt, late, repeated or lost (rule 65).
#ifndef BRUSIO_SIM_RUNS_CRASH_RUN_H
#define BRUSIO_SIM_RUNS_CRASH_RUN_H

#include "sim/runs/scripted_run.h"

void crash_run(uint64_t seed, bool traces, struct scripted_result *out);

#endif
