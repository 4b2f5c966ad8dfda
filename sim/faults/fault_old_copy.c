// Restores an old copy of a node's stores, which was made while the node was running or stopped.
// The node thereby forgets the writes that it acknowledged and the Paxos promises and votes that it
// made after the copy. No other node is rolled back.
#include "sim/faults/fault_parts.h"

enum { START_SPREAD_US = 500 * 1000 };

static void release(struct old_copy *copy)
{
    for (int table = 0; table < STORE_TABLE_COUNT; table++) {
        pairs_release(&copy->data[table]);
        pairs_release(&copy->voter[table]);
    }
    copy->store_id = 0;
}

bool fault_copy_stores(struct fault_event *event, struct rng *rng)
{
    struct faults *faults = event->faults;
    struct old_copy *copy = &faults->copy;
    struct sim_node *node = fault_node(faults, event->fault, rng);
    const struct cluster_map *map = cluster_sim_map(faults->cluster);
    bool stopped = rng_one_in(rng, 2);
    if (copy->store_id != 0 || !fault_runs(node) || store_sim_is_suspect(node->data) ||
        (cluster_map_node_of_store(map, node->store_id) == NULL && !node->roams) ||
        (stopped && !fault_may_end(faults, rng)))
        return false;
    if (stopped)
        sim_node_crash(node);
    copy->store_id = node->store_id;
    store_sim_copy(node->data, copy->data);
    store_sim_copy(node->voter, copy->voter);
    event->from = UINT32_C(1) << node->index;
    cluster_sim_trace(faults->cluster, "node %u: its stores are copied", node->index + 1);
    fault_start(faults, node);
    return true;
}

// Crashes a random subset of the nodes other than `node`, and schedules their restarts.
static void restart_others(struct faults *faults, const struct sim_node *node, struct rng *rng)
{
    struct cluster_sim *cluster = faults->cluster;
    uint64_t in_three = rng_below(rng, 4);
    for (unsigned i = 0; i < cluster->node_count; i++) {
        struct sim_node *other = &cluster->nodes[i];
        if (other == node || other->state == SIM_NODE_DEAD || rng_below(rng, 3) >= in_three)
            continue;
        sim_node_crash(other);
        fault_start_later(faults, other, rng_below(rng, START_SPREAD_US));
    }
}

void fault_put_back_copy(struct fault_event *event)
{
    struct faults *faults = event->faults;
    struct old_copy *copy = &faults->copy;
    struct sim_node *node = &faults->cluster->nodes[__builtin_ctz(event->from)];
    struct rng rng;
    rng_init(&rng, event->fault->seed + 1);
    if (node->store_id == copy->store_id && fault_is_had_elsewhere(faults, node) &&
        fault_most_vote_without(faults, node)) {
        restart_others(faults, node, &rng);
        if (node->state != SIM_NODE_DEAD)
            sim_node_crash(node);
        sim_node_put_back(node, copy->data, copy->voter);
        faults->must_serve = true;
        fault_start_later(faults, node, rng_below(&rng, START_SPREAD_US));
    }
    release(copy);
}
