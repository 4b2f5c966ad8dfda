// Shuts down all nodes one after another, as SIGTERM does. Then a majority restarts in a different
// order, and must serve all data that clients have seen.
#include "sim/faults/fault_parts.h"

#include "base/check.h"

enum {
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

// Selects the nodes that stay down after the whole cluster was stopped: a possibly empty minority.
// Half of the time it includes the node that stopped last.
static uint32_t draw_away(struct stop_all *stop)
{
    uint32_t last = UINT32_C(1) << stop->order[stop->count - 1];
    uint32_t away = 0;
    uint64_t left = rng_below(&stop->rng, (stop->count + 1) / 2);
    if (left > 0 && rng_one_in(&stop->rng, 2) &&
        ledger_permits_absence(stop->faults->cluster, last))
        away = last;
    for (; left > 0; left--) {
        uint32_t more = away | UINT32_C(1) << stop->order[rng_below(&stop->rng, stop->count)];
        if (ledger_permits_absence(stop->faults->cluster, more))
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
