// One run in which nodes take long steps while clients increment a counter (rule 56).

#include "sim/runs/scripted_run.h"
#include "sim/runs/counter_load.h"

#include <stdlib.h>

enum {
    BUSY_ROUNDS = 5,
    STEP_US_LEAST = 60 * 1000,
    STEP_US_MOST = TIME_LIMIT_MS_DEFAULT * 1000,
    REPEATED_STEP_US = 1500 * 1000,
    STALL_US_LEAST = 1000 * 1000,
    STALL_US_MOST = 20 * 1000 * 1000,
    POLL_MS = 20,
    BUSY_FAILOVER_MS_MAX = 1600,
    // A dead node's last messages are read after one step, and its silence is seen after the next.
    DETECTION_MS_MAX = 4 * REPEATED_STEP_US / 1000
};

struct busy_run {
    struct scripted_run script;
    struct counter_load load;
};

static bool is_up(const struct busy_run *run, const struct sim_node *node)
{
    return cluster_map_node_of_store(cluster_sim_map(run->script.cluster), node->store_id)->state ==
           NODE_UP;
}

static struct sim_node *other_than(struct busy_run *run, const struct sim_node *node)
{
    struct cluster_sim *cluster = run->script.cluster;
    uint64_t offset = 1 + rng_below(&run->script.rng, cluster->node_count - 1);
    return &cluster->nodes[(node->index + offset) % cluster->node_count];
}

static void await_steps(struct busy_run *run, const struct sim_node *node)
{
    while ((node->long_steps.left > 0 || long_step_is_running(node)) &&
           run->script.cluster->violation == NULL)
        scripted_run_wait(&run->script, POLL_MS, POLL_MS);
}

static void await_down(struct busy_run *run, const struct sim_node *node, unsigned wait_ms_max)
{
    for (unsigned ms = 0; ms < wait_ms_max && is_up(run, node); ms += POLL_MS)
        scripted_run_wait(&run->script, POLL_MS, POLL_MS);
    if (is_up(run, node))
        cluster_sim_violation(run->script.cluster, "node %u is still up after %u ms",
                              node->index + 1, wait_ms_max);
}

// Long steps alone must cause neither a new map nor an error.
static void run_calmly(struct busy_run *run, struct sim_node *first, struct sim_node *second)
{
    struct scripted_run *script = &run->script;
    uint64_t epoch = cluster_sim_map(script->cluster)->epoch;
    uint64_t most_us = rng_one_in(&script->rng, 2) ? STEP_US_MOST : 10 * STEP_US_LEAST;
    run->load.allows_errors = false;
    long_steps_plan(first, 1 + (unsigned)rng_below(&script->rng, 6), STEP_US_LEAST, most_us);
    long_steps_plan(second, 1 + (unsigned)rng_below(&script->rng, 3), STEP_US_LEAST, most_us);
    await_steps(run, first);
    await_steps(run, second);
    scripted_run_wait(script, 6000, 6000);
    if (cluster_sim_map(script->cluster)->epoch != epoch)
        cluster_sim_violation(script->cluster, "long steps have changed the cluster map");
    run->load.allows_errors = true;
}

static const char *run_healthy(struct busy_run *run, struct sim_node *node)
{
    run_calmly(run, node, other_than(run, node));
    return "long steps on two nodes";
}

// In a cluster of three, the other survivor needs the busy node's vote for its lease.
static const char *run_degraded(struct busy_run *run, struct sim_node *node)
{
    sim_node_crash(other_than(run, node));
    scripted_run_wait(&run->script, 8000, 8000);
    run_calmly(run, node, node);
    return "long steps beside a dead node";
}

static const char *run_frozen(struct busy_run *run, struct sim_node *node)
{
    long_step_begin(node, STEP_US_MOST);
    scripted_run_wait(&run->script, 200, 3000);
    long_steps_cancel(node);
    await_down(run, node, BUSY_FAILOVER_MS_MAX);
    sim_node_continue(node);
    return "a freeze in a long step";
}

static const char *run_repeated(struct busy_run *run, struct sim_node *node)
{
    enum { MANY = 100 };
    struct sim_node *victim = other_than(run, node);
    long_steps_plan(node, MANY, REPEATED_STEP_US, REPEATED_STEP_US);
    scripted_run_wait(&run->script, 1000, 4000);
    sim_node_crash(victim);
    await_down(run, victim, DETECTION_MS_MAX);
    node->long_steps.left = 0;
    await_steps(run, node);
    return "a crash beside repeated long steps";
}

// One sync stands for the flush that the node's writes wait for.
static const char *run_stalled(struct busy_run *run, struct sim_node *node)
{
    struct scripted_run *script = &run->script;
    uint64_t epoch = cluster_sim_map(script->cluster)->epoch;
    uint64_t stall_us = STALL_US_LEAST + rng_below(&script->rng, STALL_US_MOST - STALL_US_LEAST);
    run->load.allows_errors = false;
    store_sim_set_sync(node->data, &(struct delay){.us_min = stall_us, .us_max = stall_us});
    for (uint64_t us = 0; us < stall_us + STALL_US_LEAST; us += POLL_MS * UINT64_C(1000)) {
        if (us == STALL_US_LEAST)
            store_sim_set_sync(node->data, &(struct delay){.us_min = 50, .us_max = 2000});
        if (store_sim_unreported(node->data) > 0)
            sim_node_report_stall(node);
        scripted_run_wait(script, POLL_MS, POLL_MS);
    }
    if (cluster_sim_map(script->cluster)->epoch != epoch)
        cluster_sim_violation(script->cluster, "a write stall has changed the cluster map");
    run->load.allows_errors = true;
    return "a write stall";
}

static void busy_play(void *state)
{
    static const char *(*const rounds[BUSY_ROUNDS])(struct busy_run *, struct sim_node *) = {
        run_healthy, run_degraded, run_frozen, run_repeated, run_stalled};
    struct busy_run *run = state;
    struct scripted_run *script = &run->script;
    counter_load_start(&run->load, script);
    for (unsigned i = 0; i < BUSY_ROUNDS && script->cluster->violation == NULL; i++) {
        scripted_run_wait(script, 6000, 7000);
        workloads_schedule(script->workloads, 20, 5000);
        script->fault =
            rounds[(script->variant + i) % BUSY_ROUNDS](run, scripted_run_choose_victim(script));
        scripted_run_repair(script);
    }
    counter_load_stop(&run->load);
}

const struct script busy_script = {CHOICE_BUSY, sizeof(struct busy_run),
                                   scripted_run_use_one_primary, busy_play};
