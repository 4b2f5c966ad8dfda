// A node repeatedly loses its disk and restarts with an empty one at the same address. The other
// nodes must keep their quorum.
#include "sim/faults/fault_parts.h"

enum { LOSSES_MAX = 10, POLL_US = 200, DECISION_US = 4000, PROMISE_WAIT_US = 1000 * 1000 };

static void lose_next(struct disk_loop *loop, uint64_t us);

// Restarts the node with an empty disk, unless that would destroy the last replica of a slot or the
// quorum. The node may have become a replica or a voter since the previous loss.
static void on_loss(void *context, void *argument)
{
    struct disk_loop *loop = context;
    struct faults *faults = loop->faults;
    struct sim_node *node = &faults->cluster->nodes[loop->node];
    const struct cluster_map *map = cluster_sim_map(faults->cluster);
    bool is_member = cluster_map_node_of_store(map, node->store_id) != NULL;
    (void)argument;
    loop->event = TIMELINE_NO_EVENT;
    if (!is_member || ledger_permits_disk_loss(node)) {
        fault_destroy_disk(node);
        fault_start(faults, node);
    }
    if (--loop->left > 0)
        lose_next(loop, rng_below(&loop->rng, loop->gap_us_max));
}

// Destroys the disk when any disk has a promise for the next map, or a few message delays later. If
// that map is a shrink, the node has released its epoch by then, and may or may not have sent its
// last confirmation.
static void await_promise(void *context, void *argument)
{
    struct disk_loop *loop = context;
    struct cluster_sim *cluster = loop->faults->cluster;
    uint64_t now_us = timeline_now_us(cluster->timeline);
    if (disks_promised(cluster, 1).counter == 0 && now_us < loop->promise_due_us)
        loop->event = timeline_add(cluster->timeline, now_us + POLL_US, await_promise, loop, NULL);
    else if (rng_one_in(&loop->rng, 2))
        on_loss(loop, argument);
    else
        loop->event = timeline_add(cluster->timeline, now_us + rng_below(&loop->rng, DECISION_US),
                                   on_loss, loop, NULL);
}

// Rule 36: a change of the strategy can leave the node as the only replica of some slots.
static void on_loss_during_shrink(void *context, void *argument)
{
    struct disk_loop *loop = context;
    loop->promise_due_us = timeline_now_us(loop->faults->cluster->timeline) + PROMISE_WAIT_US;
    fault_strategy(loop->faults, &loop->rng);
    await_promise(loop, argument);
}

static void lose_next(struct disk_loop *loop, uint64_t us)
{
    struct timeline *timeline = loop->faults->cluster->timeline;
    bool during_shrink = rng_one_in(&loop->rng, 3);
    loop->event = timeline_add(timeline, timeline_now_us(timeline) + us,
                               during_shrink ? on_loss_during_shrink : on_loss, loop, NULL);
}

// Adds a node and makes it lose its disk repeatedly. If the cluster already has its maximum size,
// an existing node is chosen instead.
bool fault_lose_disks(struct faults *faults, const struct fault *fault, struct rng *rng)
{
    static const uint64_t gaps_ms[] = {30, 300, 1500, 5000};
    struct cluster_sim *cluster = faults->cluster;
    struct disk_loop *loop = &faults->disk_loop;
    if (faults_go_on(faults) || faults->away != 0)
        return false;
    const struct sim_node *node = cluster->node_count < faults->nodes_max
                                      ? cluster_sim_add_node(cluster)
                                      : fault_node(faults, fault, rng);
    if (!ledger_has_other_quorum(node))
        return false;
    *loop = (struct disk_loop){
        .faults = faults, .node = node->index, .left = 1 + rng_below(rng, LOSSES_MAX)};
    rng_init(&loop->rng, rng_u64(rng));
    loop->gap_us_max = gaps_ms[rng_below(&loop->rng, 4)] * MILLISECOND_US;
    faults->must_serve = true;
    lose_next(loop, rng_below(&loop->rng, loop->gap_us_max));
    return true;
}
