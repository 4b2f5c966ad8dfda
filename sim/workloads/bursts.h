// Chooses when a burst of clients starts. Anomalies need requests that overlap each other and a
// fault, so most bursts start just before a planned fault.
#ifndef BRUSIO_SIM_WORKLOADS_BURSTS_H
#define BRUSIO_SIM_WORKLOADS_BURSTS_H

#include "sim/cluster/fault_plan.h"

// Returns a time relative to the start of the fault plan's round.
uint64_t bursts_draw_start_us(struct rng *rng, const struct fault_plan *plan, unsigned round);

#endif
