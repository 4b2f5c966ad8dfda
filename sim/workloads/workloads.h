// Runs the workloads (workload.h) that a run has chosen.
#ifndef BRUSIO_SIM_WORKLOADS_WORKLOADS_H
#define BRUSIO_SIM_WORKLOADS_WORKLOADS_H

#include "sim/cluster/fault_plan.h"
#include "sim/workloads/workload.h"

struct workloads {
    struct workload all[CHOICE_COUNT];
    unsigned count;
};

// `cluster` is borrowed, and must be released before the workloads.
void workloads_open(struct workloads *workloads, struct cluster_sim *cluster,
                    const struct choices *choices, uint64_t seed);
void workloads_release(struct workloads *workloads);

void workloads_prepare(struct workloads *workloads);

// Schedules about `steps` operations of each workload during a round of faults.
void workloads_start(struct workloads *workloads, const struct fault_plan *plan, unsigned round,
                     unsigned steps);

// Schedules `steps` operations of each workload at random times from now on.
void workloads_schedule(struct workloads *workloads, unsigned steps, uint64_t span_ms);

bool workloads_are_idle(const struct workloads *workloads);
bool workloads_are_advancing(const struct workloads *workloads);
void workloads_review(struct workloads *workloads);
void workloads_check(struct workloads *workloads);
// Runs the checks that destroy the keys of other workloads.
void workloads_conclude(struct workloads *workloads);
uint64_t workloads_operations(const struct workloads *workloads);

#endif
