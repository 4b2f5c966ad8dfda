#include "sim/runs/scripted_run.h"

#include <stdio.h>

enum { STEP_MS = 20, STEPS_MAX = 3000 };

uint64_t scripted_run_now_us(const struct scripted_run *run)
{
    return timeline_now_us(run->cluster.timeline);
}

void scripted_run_wait(struct scripted_run *run, uint64_t least_ms, uint64_t most_ms)
{
    uint64_t wait_us = least_ms * 1000 + rng_below(&run->rng, (most_ms - least_ms) * 1000 + 1);
    timeline_run_until(run->cluster.timeline, scripted_run_now_us(run) + wait_us);
}

struct sim_node *scripted_run_any_node(struct scripted_run *run)
{
    return &run->cluster.nodes[rng_below(&run->rng, run->cluster.node_count)];
}

struct sim_node *scripted_run_choose_victim(struct scripted_run *run)
{
    struct cluster_sim *cluster = &run->cluster;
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
    for (unsigned i = 0; i < STEPS_MAX && node->state != SIM_NODE_DEAD; i++)
        scripted_run_wait(run, STEP_MS, STEP_MS);
    if (node->state != SIM_NODE_DEAD)
        cluster_sim_violation(&run->cluster, "node %u does not stop", node->index + 1);
}

static bool is_in_sync(const struct cluster_sim *cluster)
{
    const struct cluster_map *map = cluster_sim_map(cluster);
    if (map == NULL || node_set_count(map->voters) < 3)
        return false;
    for (unsigned i = 0; i < cluster->node_count; i++)
        if (!sim_node_status(&cluster->nodes[i]).serving)
            return false;
    for (unsigned i = 0; i < map->keyspaces[0].set_count; i++)
        if (node_set_count(map->keyspaces[0].sets[i].in_sync) < cluster->node_count)
            return false;
    return true;
}

void scripted_run_repair(struct scripted_run *run)
{
    struct cluster_sim *cluster = &run->cluster;
    for (unsigned i = 0; i < cluster->node_count; i++)
        scripted_run_start(&cluster->nodes[i]);
    scripted_run_wait(run, 1000, 2000);
    for (unsigned i = 0; i < STEPS_MAX && !is_in_sync(cluster); i++)
        scripted_run_wait(run, STEP_MS, STEP_MS);
    if (!is_in_sync(cluster))
        cluster_sim_violation(cluster, "the nodes do not get in sync");
}

void scripted_run_init(struct scripted_run *run, uint64_t seed, bool traces)
{
    static const struct net_sim_faults network = {.delay = {.us_min = 50, .us_max = 2000}};
    struct cluster_sim *cluster = &run->cluster;
    rng_init(&run->rng, seed);
    cluster_sim_init(cluster, rng_u64(&run->rng), &network);
    cluster->tracing = traces;
    cluster->strategy = STRATEGY_FULL;
    cluster->primaries = PRIMARIES_ONE;
}

void scripted_run_form(struct scripted_run *run, unsigned nodes_most)
{
    for (uint64_t left = 3 + rng_below(&run->rng, nodes_most - 2); left > 0; left--)
        cluster_sim_add_node(&run->cluster);
    scripted_run_wait(run, 5000, 5000);
    scripted_run_repair(run);
}

void scripted_run_end(struct scripted_run *run, struct scripted_result *out)
{
    const char *violation = run->cluster.violation;
    snprintf(out->violation, sizeof out->violation, "%s", violation != NULL ? violation : "");
    cluster_sim_release(&run->cluster);
}
