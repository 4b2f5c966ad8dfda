// Checks that one wrong wall clock does not move the cluster time (rule 54). Clients set TTLs with
// the Redis expiry commands, read and list those keys, and add stream entries. One node's clock is
// set forward or back while the node runs or is down, also while a second node is down.
//
// By the simulator's time, no key may expire early or late, and no stream ID may be in the future.
#ifndef BRUSIO_SIM_RUNS_CLOCK_RUN_H
#define BRUSIO_SIM_RUNS_CLOCK_RUN_H

#include "sim/runs/scripted_run.h"

void clock_run(uint64_t seed, bool traces, struct scripted_result *out);

#endif
