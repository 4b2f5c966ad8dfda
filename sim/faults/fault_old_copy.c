// Restores an old copy of a node's stores, which was made while the node was running or stopped.
// The node thereby forgets the writes that it acknowledged and the Paxos promises and votes that it
// made after the copy. No other node is rolled back.
#include "core/node/rollback/watermark.h"
#include "sim/faults/fault_parts.h"

#include "sim/cluster/notifier_sim.h"

enum { OLD_COPY_START_SPREAD_US = 500 * 1000, REPORT_US = 10 * 1000 * 1000 };

bool fault_copy_stores(struct fault_event *event, struct rng *rng)
{
    struct faults *faults = event->faults;
    struct sim_node *node = fault_node(faults, event->fault, rng);
    const struct cluster_map *map = cluster_sim_map(faults->cluster);
    bool stopped = rng_one_in(rng, 2);
    if (faults->copied_store_id != 0 || !fault_runs(node) || store_sim_is_suspect(node->data) ||
        (cluster_map_node_of_store(map, node->store_id) == NULL && !node->roams) ||
        (stopped && !fault_may_end(faults, rng)))
        return false;
    if (stopped)
        notifier_sim_crash_at_random(node);
    faults->copied_store_id = node->store_id;
    disk_copy_take(&faults->copy, node->data, node->voter);
    cluster_sim_trace(node->cluster, "node %u: its stores are copied", node->index + 1);
    event->from = UINT32_C(1) << node->index;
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
        notifier_sim_crash_at_random(other);
        fault_start_later(faults, other, rng_below(rng, OLD_COPY_START_SPREAD_US));
    }
}

void fault_put_back_copy(struct fault_event *event)
{
    struct faults *faults = event->faults;
    struct sim_node *node = &faults->cluster->nodes[__builtin_ctz(event->from)];
    struct rng rng;
    rng_init(&rng, event->fault->seed + 1);
    if (node->store_id == faults->copied_store_id && ledger_permits_disk_loss(node)) {
        restart_others(faults, node, &rng);
        if (node->state != SIM_NODE_DEAD)
            notifier_sim_crash_at_random(node);
        struct watermark lost = disks_watermark(*store_sim_durable(node->data, STORE_META));
        node->rolled_back_from = watermark_position(&lost);
        ledger_on_loss(node, LOSS_ROLLBACK);
        sim_node_put_back(node, &faults->copy);
        for (unsigned i = 0; i < faults->cluster->node_count; i++)
            faults->cluster->nodes[i].proposed.precedes_rollback |= !node->roams;
        faults->must_serve = true;
        fault_start_later(faults, node, rng_below(&rng, OLD_COPY_START_SPREAD_US));
    }
    disk_copy_release(&faults->copy);
    faults->copied_store_id = 0;
}

bool faults_is_excused(struct faults *faults)
{
    struct cluster_sim *cluster = faults->cluster;
    if (cluster->has_missed_rollback && cluster->violation_is_loss) {
        faults_stop(faults);
        faults_end_absence(faults);
        timeline_run_until(cluster->timeline, timeline_now_us(cluster->timeline) + REPORT_US);
    }
    return ledger_excuses_failure(cluster);
}
