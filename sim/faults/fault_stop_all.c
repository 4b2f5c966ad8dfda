// Shuts down all nodes one after another, as SIGTERM does. Then a majority restarts in a different
// order, and must serve all data that clients have seen.
#include "sim/faults/fault_parts.h"

#include "base/check.h"

enum {
    MILLISECOND_US = 1000,
    LOOK_US = 5 * MILLISECOND_US,
    // Like the daemon, a node exits after this time even if no other node has taken over.
    LEAVE_US_MAX = 1000 * MILLISECOND_US
};

static uint32_t bit_of(const struct sim_node *node)
{
    return UINT32_C(1) << node->index;
}

static void look_again(struct stop_all *stop, uint64_t us);

static void mix_order(struct stop_all *stop)
{
    for (unsigned i = stop->count; i > 1; i--) {
        unsigned other = (unsigned)rng_below(&stop->rng, i);
        unsigned moved = stop->order[i - 1];
        stop->order[i - 1] = stop->order[other];
        stop->order[other] = moved;
    }
}

// Returns whether the cluster can serve without the nodes in `away`. The remaining nodes must
// include a quorum of voters. Each key also needs an in-sync replica, and a node that holds the
// data that clients have seen. These can be different nodes, because an unacknowledged write can
// remove a node from the in-sync set. No node may stay away while a map is partly accepted, because
// that map is decided after the restart and may depend on any node.
static bool may_stay_away(const struct faults *faults, uint32_t away)
{
    const struct cluster_sim *cluster = faults->cluster;
    const struct cluster_map *map = cluster_sim_map(cluster);
    unsigned votes = 0;
    uint32_t able = 0;
    node_set able_ids = 0;
    if (cluster->is_accepting)
        return false;
    for (unsigned i = 0; i < cluster->node_count; i++) {
        const struct map_node *known = cluster_map_node_of_store(map, cluster->nodes[i].store_id);
        if ((away >> i & 1) != 0 || known == NULL || store_sim_is_suspect(cluster->nodes[i].data))
            continue;
        // A node that was handed the only vote cannot use it unless it has learned that (rule 52).
        if (node_set_count(map->voters) > 1 || cluster->nodes[i].epoch_seen == map->epoch)
            votes += node_set_has(map->voters, known->id);
        if (known->state == NODE_FAILED)
            continue;
        able |= UINT32_C(1) << i;
        able_ids |= node_bit(known->id);
    }
    for (unsigned i = 0; i < cluster->watched_count; i++)
        if ((cluster->holders[i] != 0 && (cluster->holders[i] & able) == 0) ||
            (map_keyspace_slot(&map->keyspaces[0], cluster->watched[i])->in_sync & able_ids) == 0)
            return false;
    return 2 * votes > node_set_count(map->voters);
}

// Selects the nodes that stay down after the whole cluster was stopped: a possibly empty minority.
// Half of the time it includes the node that stopped last.
static uint32_t draw_away(struct stop_all *stop)
{
    uint32_t last = UINT32_C(1) << stop->order[stop->count - 1];
    uint32_t away = 0;
    uint64_t left = rng_below(&stop->rng, (stop->count + 1) / 2);
    if (left > 0 && rng_one_in(&stop->rng, 2) && may_stay_away(stop->faults, last))
        away = last;
    for (; left > 0; left--) {
        uint32_t more = away | UINT32_C(1) << stop->order[rng_below(&stop->rng, stop->count)];
        if (may_stay_away(stop->faults, more))
            away = more;
    }
    return away;
}

static void let_most_return(struct stop_all *stop)
{
    struct faults *faults = stop->faults;
    faults->away = draw_away(stop);
    faults->must_serve = true;
    cluster_sim_trace(faults->cluster, "all nodes have stopped; the nodes in mask %x stay down",
                      faults->away);
    mix_order(stop);
    uint64_t at_us = 0;
    for (unsigned i = 0; i < stop->count; i++) {
        const struct sim_node *node = &faults->cluster->nodes[stop->order[i]];
        at_us += rng_below(&stop->rng, stop->gap_us_max);
        if ((faults->away & bit_of(node)) == 0)
            fault_start_later(faults, node, at_us);
    }
    look_again(stop, at_us);
}

// Asks the node to shut down. Kills it if it is paused or takes too long.
static void stop_node(struct stop_all *stop, struct sim_node *node)
{
    struct faults *faults = stop->faults;
    uint64_t now_us = timeline_now_us(faults->cluster->timeline);
    bool asked = (faults->away & bit_of(node)) != 0;
    faults->away |= bit_of(node);
    if (!asked && fault_runs(node)) {
        stop->asked_us = now_us;
        sim_node_shut_down(node);
    } else if (node->state != SIM_NODE_DEAD &&
               (!fault_runs(node) || now_us >= stop->asked_us + LEAVE_US_MAX)) {
        sim_node_crash(node);
    }
}

// Stops the next node in the shutdown order once the previous node has exited.
static void on_look(void *context, void *argument)
{
    struct stop_all *stop = context;
    (void)argument;
    stop->event = TIMELINE_NO_EVENT;
    if (stop->next == stop->count)
        return;
    struct sim_node *node = &stop->faults->cluster->nodes[stop->order[stop->next]];
    stop_node(stop, node);
    if (node->state != SIM_NODE_DEAD)
        look_again(stop, LOOK_US);
    else if (++stop->next < stop->count)
        look_again(stop, rng_below(&stop->rng, stop->gap_us_max));
    else
        let_most_return(stop);
}

static void look_again(struct stop_all *stop, uint64_t us)
{
    struct timeline *timeline = stop->faults->cluster->timeline;
    stop->event = timeline_add(timeline, timeline_now_us(timeline) + us, on_look, stop, NULL);
}

bool fault_stop_all(struct faults *faults, struct rng *rng)
{
    static const uint64_t gaps_ms[] = {10, 300, 3000, 20000};
    struct stop_all *stop = &faults->stop_all;
    if (faults_go_on(faults) || faults->away != 0)
        return false;
    *stop = (struct stop_all){.faults = faults, .count = faults->cluster->node_count};
    rng_init(&stop->rng, rng_u64(rng));
    stop->gap_us_max = gaps_ms[rng_below(&stop->rng, 4)] * MILLISECOND_US;
    for (unsigned i = 0; i < stop->count; i++)
        stop->order[i] = i;
    mix_order(stop);
    look_again(stop, 0);
    return true;
}
