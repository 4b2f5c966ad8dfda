// Restores an old copy of a node's stores, which was made while the node was running or stopped.
// The node thereby forgets the writes that it acknowledged and the Paxos promises and votes that it
// made after the copy. No other node is rolled back.
#include "core/node/watermark.h"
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

static enum err get_pair(void *pairs, enum store_table table, struct slice key, struct slice *out)
{
    const struct pair *pair = pairs_find(pairs, key);
    (void)table;
    if (pair == NULL)
        return ERR_NOT_FOUND;
    *out = pair->value;
    return ERR_OK;
}

// Returns the watermarks that a process would load from this metadata table.
static struct watermarks saved_watermarks(struct pairs meta)
{
    static const struct store_ops ops = {.get = get_pair};
    struct watermarks watermarks;
    watermarks_init(&watermarks, &(struct store){.ops = &ops, .self = &meta});
    return watermarks;
}

// Returns whether `other` could not report the rollback of `node` after a crash, because it has not
// yet saved a watermark that the copy lacks.
static bool would_forget(const struct faults *faults, const struct sim_node *node,
                         const struct sim_node *other)
{
    const struct map_node *member =
        cluster_map_node_of_store(cluster_sim_map(faults->cluster), node->store_id);
    if (member == NULL)
        return false;
    struct watermark copied = saved_watermarks(faults->copy.data[STORE_META]).own;
    struct watermark newest = saved_watermarks(*store_sim_durable(node->data, STORE_META)).own;
    struct watermarks saved = saved_watermarks(*store_sim_durable(other->data, STORE_META));
    struct watermark known = watermarks_of(&saved, member);
    return watermark_lacks_data(&copied, &newest) && !watermark_lacks_data(&copied, &known);
}

// Crashes a random subset of the nodes other than `node`, and schedules their restarts. A node that
// would forget the rollback keeps running: without it, the rollback may be indistinguishable from a
// crash (rule 32).
static void restart_others(struct faults *faults, const struct sim_node *node, struct rng *rng)
{
    struct cluster_sim *cluster = faults->cluster;
    uint64_t in_three = rng_below(rng, 4);
    for (unsigned i = 0; i < cluster->node_count; i++) {
        struct sim_node *other = &cluster->nodes[i];
        if (other == node || other->state == SIM_NODE_DEAD || rng_below(rng, 3) >= in_three)
            continue;
        uint64_t down_us = rng_below(rng, START_SPREAD_US);
        if (would_forget(faults, node, other)) {
            cluster_sim_trace(cluster, "node %u would forget the rollback", i + 1);
            continue;
        }
        sim_node_crash(other);
        fault_start_later(faults, other, down_us);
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
