// One client on each node reads and increments a shared counter. A stale value is a violation.
#ifndef BRUSIO_SIM_RUNS_COUNTER_LOAD_H
#define BRUSIO_SIM_RUNS_COUNTER_LOAD_H

#include "sim/runs/scripted_run.h"

struct counter_client {
    struct counter_load *load;
    struct sim_node *node;
    bool only_reads;
    bool is_write;
    uint64_t floor; // the counter was at least this when the request was sent
};

struct counter_load {
    struct scripted_run *script;
    struct counter_client clients[CLUSTER_SIM_NODES_MAX];
    uint64_t highest;    // value of the counter in any reply
    uint64_t increments; // that were sent
    bool allows_errors;  // also for the clients of running nodes
    bool has_ended;
};

// Borrows `script`, whose cluster has formed. Errors are allowed at first.
void counter_load_start(struct counter_load *load, struct scripted_run *script);
// Stops the clients, and deletes the counter.
void counter_load_stop(struct counter_load *load);

#endif
