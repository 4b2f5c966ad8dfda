#include "sim/runs/scripted_run.h"

#include "base/check.h"
#include "sim/cluster/environment.h"
#include "sim/runs/replica_checks.h"

enum { SCRIPTED_STEP_MS = 20, WAIT_US_MAX = 60 * 1000 * 1000 };

static uint64_t steps_max(const struct scripted_run *run)
{
    return environment_scaled_us(run->cluster, WAIT_US_MAX) / 1000 / SCRIPTED_STEP_MS;
}

uint64_t scripted_run_now_us(const struct scripted_run *run)
{
    return timeline_now_us(run->cluster->timeline);
}

void scripted_run_wait(struct scripted_run *run, uint64_t least_ms, uint64_t most_ms)
{
    uint64_t wait_us = least_ms * 1000 + rng_below(&run->rng, (most_ms - least_ms) * 1000 + 1);
    timeline_run_until(run->cluster->timeline, scripted_run_now_us(run) + wait_us);
}

struct sim_node *scripted_run_any_node(struct scripted_run *run)
{
    return &run->cluster->nodes[rng_below(&run->rng, run->cluster->node_count)];
}

struct sim_node *scripted_run_choose_victim(struct scripted_run *run)
{
    struct cluster_sim *cluster = run->cluster;
    const struct cluster_map *map = cluster_sim_map(cluster);
    const struct map_node *primary = cluster_map_node(map, map->keyspaces[0].sets[0].primary);
    struct sim_node *node = scripted_run_any_node(run);
    for (unsigned i = 0; i < cluster->node_count; i++)
        if (cluster->nodes[i].store_id == primary->store_id && rng_one_in(&run->rng, 2))
            node = &cluster->nodes[i];
    return node;
}

void scripted_run_start(struct sim_node *node)
{
    if (node->state == SIM_NODE_DEAD && !sim_node_start(node))
        cluster_sim_violation(node->cluster, "node %u cannot restart", node->index + 1);
}

void scripted_run_shut_down(struct scripted_run *run, struct sim_node *node)
{
    sim_node_shut_down(node);
    scripted_run_await_exit(run, node);
}

void scripted_run_await_exit(struct scripted_run *run, const struct sim_node *node)
{
    for (unsigned i = 0; i < steps_max(run) && node->state != SIM_NODE_DEAD; i++)
        scripted_run_wait(run, SCRIPTED_STEP_MS, SCRIPTED_STEP_MS);
    if (node->state != SIM_NODE_DEAD)
        cluster_sim_violation(run->cluster, "node %u does not stop", node->index + 1);
}

static bool is_in_sync(const struct scripted_run *run)
{
    const struct cluster_sim *cluster = run->cluster;
    const struct cluster_map *map = cluster_sim_map(cluster);
    if (map == NULL || node_set_count(map->voters) < 3)
        return false;
    for (unsigned i = 0; i < cluster->node_count; i++)
        if (!sim_node_status(&cluster->nodes[i]).serving)
            return false;
    for (unsigned i = 0; i < map->keyspaces[0].set_count; i++)
        if (map->keyspaces[0].sets[i].in_sync != map->keyspaces[0].sets[i].target)
            return false;
    return workloads_are_idle(run->workloads);
}

void scripted_run_repair(struct scripted_run *run)
{
    // A catch-up with tiny ranges on a slow disk outlasts a round, but keeps fetching.
    enum { COPYING_ROUNDS_MAX = 3 };
    struct cluster_sim *cluster = run->cluster;
    for (unsigned i = 0; i < cluster->node_count; i++)
        scripted_run_start(&cluster->nodes[i]);
    scripted_run_wait(run, 1000, 2000);
    for (unsigned round = 0; round < COPYING_ROUNDS_MAX; round++) {
        uint64_t fetched_bytes = replica_checks_totals(cluster).fetched_bytes;
        for (unsigned i = 0; i < steps_max(run) && !is_in_sync(run); i++)
            scripted_run_wait(run, SCRIPTED_STEP_MS, SCRIPTED_STEP_MS);
        if (replica_checks_totals(cluster).fetched_bytes <= fetched_bytes)
            break;
    }
    if (!is_in_sync(run))
        cluster_sim_violation(cluster, "a client still waits, or the nodes do not get in sync");
}

static void on_deleted(void *context, const struct reply *reply)
{
    if (reply->error != ERR_OK && reply->error != ERR_NOT_FOUND)
        cluster_sim_violation(context, "a delete fails: %s", err_name(reply->error));
}

void scripted_run_delete(struct scripted_run *run, const char *key)
{
    const struct request request = {.kind = REQUEST_DELETE, .key = slice_of_text(key)};
    cluster_sim_request(scripted_run_any_node(run), &request, on_deleted, run->cluster);
    scripted_run_wait(run, 500, 500);
}

void scripted_run_use_one_primary(struct scripted_run *run)
{
    run->cluster->primaries = PRIMARIES_ONE;
}

struct scripted_run *scripted_run_open(struct cluster_sim *cluster, struct workloads *workloads,
                                       const struct choices *choices, uint64_t seed)
{
    enum { REPAIR_DELAY_MS = 60 * 1000 };
    static const struct net_sim_faults network = {.delay = {.us_min = 50, .us_max = 2000}};
    static const struct script *const kinds[] = {
        &busy_script,     &crash_script,        &damage_script,
        &eviction_script, &liveness_script,     &minority_script,
        &recovery_script, &single_fault_script, NULL};
    const struct script *const *kind = kinds;
    while (*kind != NULL && choices->of[(*kind)->choice] == 0)
        kind++;
    if (*kind == NULL)
        return NULL;
    struct scripted_run *run = memory_zeroed(1, (*kind)->state_bytes);
    *run = (struct scripted_run){.kind = *kind,
                                 .cluster = cluster,
                                 .workloads = workloads,
                                 .variant = choices->of[(*kind)->choice] - 1,
                                 .has_planned_steps = choices->of[CHOICE_PLANNED_STEPS] != 0,
                                 .fault = "no fault"};
    rng_init(&run->rng, choice_seed(run->kind->choice, seed));
    run->node_count = 3 + (unsigned)rng_below(&run->rng, 3);
    net_sim_set_faults(cluster->net, &network);
    cluster->strategy = STRATEGY_FULL;
    cluster->repair_delay_ms = REPAIR_DELAY_MS;
    cluster->fetch = (struct delay){.us_min = 50, .us_max = 3000};
    run->kind->prepare(run);
    return run;
}

void scripted_run_play(struct scripted_run *run)
{
    while (run->cluster->node_count < run->node_count)
        cluster_sim_add_node(run->cluster);
    scripted_run_wait(run, 5000, 5000);
    scripted_run_repair(run);
    environment_create_keyspaces(run->cluster);
    if (run->cluster->violation == NULL)
        run->kind->play(run);
    // A power loss must not undo the deletes with which the script has cleaned up.
    if (run->cluster->steady)
        scripted_run_wait(run, 1100, 1100);
}
