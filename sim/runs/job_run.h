// Checks that blocking commands deliver every job (rule 55). Producers add numbered jobs to a list,
// a sorted set or a stream, and workers at every node wait for them. Nodes crash, stop in an
// orderly way, or pause.
//
// No job may be delivered twice. Every acknowledged job must be delivered, except that a crash may
// lose one job for each worker of the node, from among the jobs that were added before the crash.
#ifndef BRUSIO_SIM_RUNS_JOB_RUN_H
#define BRUSIO_SIM_RUNS_JOB_RUN_H

#include "sim/runs/scripted_run.h"

void job_run(uint64_t seed, bool traces, struct scripted_result *out);

#endif
