// Checks on the healed cluster which pending pops return, and where (rule 97).
//
// Most faults excuse a repeated job, so the workers cannot notice a pop that returns too early.
// Without faults, the outcome of each pop is exactly that of docs/reference/redelivery.md.
#ifndef BRUSIO_SIM_WORKLOADS_POP_RETURNS_H
#define BRUSIO_SIM_WORKLOADS_POP_RETURNS_H

#include "sim/workloads/workload.h"

// The owner zeroes it, and keeps it until the cluster has been released.
struct pop_returns {
    struct workload *workload;
    struct redis_client slow_client;
    struct redis_client cut_client;
    unsigned received; // short jobs that the slow client has received
    bool is_reading;
};

// Runs the cluster until no running node has a pending pop, or until they are long overdue.
void pop_returns_await(struct workload *workload);

// Flushes the keyspace, so it must run after all checks of its contents.
void pop_returns_check(struct workload *workload, struct pop_returns *returns);

#endif
