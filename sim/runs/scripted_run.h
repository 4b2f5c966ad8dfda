// A script is an optional first phase of the common run. It injects one fault at a time into a
// cluster on a sound network while the run's workloads act, and checks the bounds that hold only
// for a single fault. The random faults follow it.
#ifndef BRUSIO_SIM_RUNS_SCRIPTED_RUN_H
#define BRUSIO_SIM_RUNS_SCRIPTED_RUN_H

#include "sim/cluster/cluster_sim.h"
#include "sim/workloads/workloads.h"

// The first member of a script's state.
struct scripted_run {
    const struct script *kind;
    struct cluster_sim *cluster; // borrowed
    struct workloads *workloads; // borrowed
    struct rng rng;
    unsigned variant; // the value of the script's choice, minus 1
    unsigned node_count;
    bool has_planned_steps;
    bool ends_run;     // the script loses or damages data, and makes the final checks itself
    const char *fault; // a static string that names the last fault
    char outcome[128]; // for --verbose; may be empty
};

struct script {
    enum choice choice;
    size_t state_bytes;
    void (*prepare)(struct scripted_run *run); // adjusts the settings before the first node starts
    void (*play)(void *state);
};

extern const struct script busy_script;
extern const struct script crash_script;
extern const struct script damage_script;
extern const struct script eviction_script;
extern const struct script liveness_script;
extern const struct script minority_script;
extern const struct script recovery_script;
extern const struct script single_fault_script;

// Prepares a cluster without nodes for the chosen script. Returns NULL if there is none. The caller
// frees the result after it has released the cluster.
struct scripted_run *scripted_run_open(struct cluster_sim *cluster, struct workloads *workloads,
                                       const struct choices *choices, uint64_t seed);
// Forms the cluster, and runs the script.
void scripted_run_play(struct scripted_run *run);

void scripted_run_use_one_primary(struct scripted_run *run);
void scripted_run_delete(struct scripted_run *run, const char *key);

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
// Starts all dead nodes, and returns when every node is in sync and the workloads are idle.
void scripted_run_repair(struct scripted_run *run);

#endif
