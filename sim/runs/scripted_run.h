// The common parts of runs that inject one fault at a time into a cluster on a sound network.
#ifndef BRUSIO_SIM_RUNS_SCRIPTED_RUN_H
#define BRUSIO_SIM_RUNS_SCRIPTED_RUN_H

#include "sim/cluster/cluster_sim.h"

struct scripted_run {
    struct cluster_sim cluster;
    struct rng rng;
};

struct scripted_result {
    const char *fault;   // a static string that names the last fault
    char violation[256]; // empty if the run passed
};

// Prepares a cluster without nodes. The caller may then change its settings.
void scripted_run_init(struct scripted_run *run, uint64_t seed, bool traces);
// Starts three to `nodes_most` nodes, and returns when the cluster has formed.
void scripted_run_form(struct scripted_run *run, unsigned nodes_most);
// Releases the cluster, and copies its violation to `out`.
void scripted_run_end(struct scripted_run *run, struct scripted_result *out);

uint64_t scripted_run_now_us(const struct scripted_run *run);
// Runs the cluster for a random time in the given range.
void scripted_run_wait(struct scripted_run *run, uint64_t least_ms, uint64_t most_ms);

struct sim_node *scripted_run_any_node(struct scripted_run *run);
// Returns the primary in half of the calls, and any node in the others.
struct sim_node *scripted_run_choose_victim(struct scripted_run *run);
// Starts the node if it is dead.
void scripted_run_start(struct sim_node *node);
// Stops a node in an orderly way, and returns when its process has ended.
void scripted_run_shut_down(struct scripted_run *run, struct sim_node *node);
void scripted_run_await_exit(struct scripted_run *run, const struct sim_node *node);
// Starts all dead nodes, and returns when every node is in sync.
void scripted_run_repair(struct scripted_run *run);

#endif
