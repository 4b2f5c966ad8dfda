// Injects one routine fault at a time while the workloads are busy. They learn what they have to
// expect from `cluster->disturbance`, and are reviewed after each fault.

#include "base/check.h"
#include "sim/cluster/notifier_sim.h"
#include "sim/ports/held_kinds.h"
#include "sim/runs/replica_checks.h"
#include "sim/runs/scripted_run.h"

enum { SINGLE_ROUNDS = 4, HANDOVERS = 8, RETURN_US_MAX = 30 * 1000 * 1000 };

// Each variant draws from its own faults. With SHARDS, the shards split just before each fault.
// With CLOCKS, the victim's wall clock is set wrong. PLANNED has only an operator's steps.
enum variant { PROCESSES, CONNECTIONS, SHARDS, CLOCKS, PLANNED };

struct single_run {
    struct scripted_run script;
    struct held_kinds held;
    struct sim_node *victim;
    int64_t clock_step_ms;
};

static unsigned single_draw(struct single_run *run, size_t limit)
{
    return (unsigned)rng_below(&run->script.rng, limit);
}

static void on_changed(void *context, const struct reply *reply)
{
    struct cluster_sim *cluster = context;
    if (reply->error != ERR_OK && cluster->disturbance == DISTURBANCE_NONE)
        cluster_sim_violation(cluster, "a change failed: %s", err_name(reply->error));
}

static void change_map(struct single_run *run, const struct change *change)
{
    cluster_sim_request(scripted_run_any_node(&run->script),
                        &(struct request){.kind = REQUEST_CHANGE, .change = change}, on_changed,
                        run->script.cluster);
}

static node_id any_member(struct single_run *run)
{
    return sim_node_status(scripted_run_any_node(&run->script)).self;
}

// --- faults

static void single_crash(struct single_run *run)
{
    notifier_sim_crash_at_random(run->victim);
    scripted_run_wait(&run->script, 0, 2500);
}

static void shut_down(struct single_run *run)
{
    scripted_run_shut_down(&run->script, run->victim);
}

// The node then joins again, with empty stores.
static void remove_node(struct single_run *run)
{
    node_id id = sim_node_status(run->victim).self;
    struct sim_node *other = cluster_sim_other(run->script.cluster, run->victim->index);
    const struct change change = {.kind = CHANGE_REMOVE, .node = id};
    run->victim->leaves = true;
    cluster_sim_request(other, &(struct request){.kind = REQUEST_CHANGE, .change = &change},
                        on_changed, run->script.cluster);
    scripted_run_await_exit(&run->script, run->victim);
}

// Only pending pops make a stopping node wait for the others' clients, whose writes can otherwise
// have an unknown outcome.
static void shut_down_all(struct single_run *run)
{
    static const unsigned gaps_ms[] = {0, 20, 1500};
    struct cluster_sim *cluster = run->script.cluster;
    unsigned gap_ms = gaps_ms[single_draw(run, 3)];
    if (cluster->pops_once)
        cluster->disturbance = DISTURBANCE_ANY;
    for (unsigned i = 0; i < cluster->node_count; i++) {
        sim_node_shut_down(&cluster->nodes[(run->victim->index + i) % cluster->node_count]);
        scripted_run_wait(&run->script, 0, gap_ms);
    }
    for (unsigned i = 0; i < cluster->node_count; i++)
        scripted_run_await_exit(&run->script, &cluster->nodes[i]);
}

static void pause_node(struct single_run *run)
{
    struct sim_node *victim = run->victim;
    uint64_t pauses = host_pauses(victim->host);
    uint64_t began_us = scripted_run_now_us(&run->script);
    sim_node_stop(victim);
    scripted_run_wait(&run->script, 100, single_draw(run, 4) == 0 ? 12000 : 3000);
    sim_node_continue(victim);
    if (host_pauses(victim->host) == pauses)
        return;
    victim->lapsed_from_us = began_us;
    victim->lapsed_until_us = scripted_run_now_us(&run->script);
}

static void shut_down_beside_long_step(struct single_run *run)
{
    enum { LEAST_US = 1500 * 1000, SPREAD_US = 6 * 1000 * 1000 };
    struct sim_node *busy = run->victim;
    while (busy == run->victim)
        busy = scripted_run_choose_victim(&run->script);
    long_step_begin(busy, LEAST_US + single_draw(run, SPREAD_US));
    scripted_run_wait(&run->script, 200, 400);
    shut_down(run);
    while (long_step_is_running(busy))
        scripted_run_wait(&run->script, 100, 100);
}

static void run_until_accepting(struct single_run *run, uint64_t duration_us)
{
    uint64_t end_us = scripted_run_now_us(&run->script) + duration_us;
    while (!client_net_sim_accepts(run->victim->client_net) &&
           scripted_run_now_us(&run->script) < end_us)
        CHECK(timeline_step(run->script.cluster->timeline));
}

static void cut_off(struct single_run *run)
{
    struct cluster_sim *cluster = run->script.cluster;
    struct sim_node *victim = run->victim;
    for (unsigned i = 0; i < cluster->node_count; i++) {
        if (i == victim->index)
            continue;
        net_sim_block(cluster->net, victim->store_id, cluster->nodes[i].store_id, true);
        net_sim_block(cluster->net, cluster->nodes[i].store_id, victim->store_id, true);
    }
    scripted_run_wait(&run->script, 500, 3000);
    net_sim_unblock_all(cluster->net);
    if (client_net_sim_accepts(victim->client_net))
        return;
    // A link that has just healed may deliver the health reports well before the cluster map.
    held_kinds_begin(&run->held, cluster->net, kind_bit(MESSAGE_MAP), 0, 4, 0);
    run_until_accepting(run, single_draw(run, 1000000));
    held_kinds_end(&run->held, cluster->net);
    run_until_accepting(run, RETURN_US_MAX);
    if (!host_is_serving(victim->host))
        cluster_sim_violation(cluster, "node %u accepts clients before it serves, or never serves",
                              victim->index + 1);
}

// Some of the handovers are concurrent.
static void hand_over(struct single_run *run)
{
    for (unsigned i = 0; i < HANDOVERS; i++) {
        change_map(run, &(struct change){.kind = CHANGE_HANDOVER, .node = any_member(run)});
        scripted_run_wait(&run->script, 0, 100);
    }
}

static void lose_replies(struct single_run *run)
{
    struct net_sim *net = run->script.cluster->net;
    held_kinds_begin(&run->held, net, kind_bit(MESSAGE_ANSWER), 0, 2, rng_u64(&run->script.rng));
    scripted_run_wait(&run->script, 10, 30);
    held_kinds_end(&run->held, net);
}

static void crash_another(struct single_run *run)
{
    struct sim_node *absent = scripted_run_any_node(&run->script);
    if (absent != run->victim)
        sim_node_crash(absent);
}

// New TTLs may then count from the wrong clock, so it is ahead by less than the final checks wait.
static void crash_all(struct single_run *run)
{
    enum { STEP_MS_MAX = 20 * 1000 };
    struct cluster_sim *cluster = run->script.cluster;
    const struct sim_node *absent = scripted_run_any_node(&run->script);
    cluster->may_expire_late = true;
    run->clock_step_ms = run->clock_step_ms > 0 ? STEP_MS_MAX : run->clock_step_ms;
    for (unsigned i = 0; i < cluster->node_count; i++) {
        sim_node_crash(&cluster->nodes[i]);
        if (i != absent->index && i != run->victim->index)
            scripted_run_start(&cluster->nodes[i]);
    }
}

static const struct single_fault {
    const char *name;
    void (*inject)(struct single_run *run);
    enum disturbance disturbance;
    unsigned weights[PLANNED + 1]; // by variant, out of 6
} faults[] = {
    {"a crash", single_crash, DISTURBANCE_CRASH, {2, 1, 1, 2}},
    {"a planned stop", shut_down, DISTURBANCE_STOP, {1, 1, 1, 1}},
    {"a removal", remove_node, DISTURBANCE_STOP, {[PLANNED] = 3}},
    {"a planned stop of all nodes", shut_down_all, DISTURBANCE_STOP, {[PLANNED] = 3}},
    {"a pause", pause_node, DISTURBANCE_PAUSE, {1, 1, 1, 0}},
    {"a planned stop during a long step",
     shut_down_beside_long_step,
     DISTURBANCE_PAUSE,
     {2, 0, 0, 0}},
    {"a partition", cut_off, DISTURBANCE_ANY, {0, 2, 0, 0}},
    {"handovers", hand_over, DISTURBANCE_NONE, {0, 1, 0, 0}},
    {"lost replies", lose_replies, DISTURBANCE_NONE, {0, 0, 3, 0}},
    {"a clock step", crash_another, DISTURBANCE_CRASH, {0, 0, 0, 2}},
    {"a wrong clock after a crash of all nodes", crash_all, DISTURBANCE_ANY, {0, 0, 0, 1}}};

// --- rounds

// A preference merges the shards that the node stores, and its removal splits them again.
static void prefer(struct single_run *run, node_id node)
{
    change_map(run, &(struct change){.kind = CHANGE_KEYSPACE_OPTIONS,
                                     .sets_options = SETS_PREFERRED_NODE,
                                     .options.preferred_node = node});
}

static void split_shards(struct single_run *run)
{
    const struct change placement = {
        .kind = CHANGE_STRATEGY,
        .strategy = STRATEGY_CONSISTENT,
        .replication_factor = (uint8_t)(2 + single_draw(run, run->script.node_count - 1))};
    prefer(run, NODE_NONE);
    if (single_draw(run, 2) == 0)
        change_map(run, &placement);
    scripted_run_wait(&run->script, 0, 10);
}

static void set_fetch_delays(struct cluster_sim *cluster, const struct delay *delay)
{
    for (unsigned i = 0; i < cluster->node_count; i++)
        if (cluster->nodes[i].state != SIM_NODE_DEAD)
            sim_node_set_fetch_delay(&cluster->nodes[i], delay);
}

// A write waits for a fetch while its primary hands the slot over and gets it back. The gateway's
// retry then finds the first attempt still there (rule 26).
static void hand_over_and_back(struct single_run *run)
{
    static const struct delay stall = {.us_min = 1500 * 1000, .us_max = 2500 * 1000};
    struct cluster_sim *cluster = run->script.cluster;
    const struct sim_node *other = cluster_sim_other(cluster, run->victim->index);
    node_id id = sim_node_status(run->victim).self;
    prefer(run, id);
    scripted_run_wait(&run->script, 300, 300);
    set_fetch_delays(cluster, &stall);
    scripted_run_wait(&run->script, 300, 300);
    prefer(run, sim_node_status(other).self);
    scripted_run_wait(&run->script, 100, 600);
    prefer(run, id);
    scripted_run_wait(&run->script, 300, 300);
    set_fetch_delays(cluster, &cluster->fetch);
    prefer(run, NODE_NONE);
}

static const struct single_fault stalled_handover = {.name =
                                                         "a handover and back during slow fetches",
                                                     .inject = hand_over_and_back,
                                                     .disturbance = DISTURBANCE_ANY};

static void run_with_wrong_clock(struct single_run *run)
{
    clock_sim_set_wall(run->victim->clock, run->clock_step_ms);
    scripted_run_start(run->victim);
    workloads_schedule(run->script.workloads, 40, 8000);
    scripted_run_wait(&run->script, 6000, 6000);
    scripted_run_repair(&run->script);
    clock_sim_set_wall(run->victim->clock, 0);
    scripted_run_wait(&run->script, 2000, 2000);
}

static void run_single_round(struct single_run *run, const struct single_fault *fault)
{
    static const int clock_steps_s[] = {20, 7200, 7200, -20, -7200};
    struct scripted_run *script = &run->script;
    if (script->variant == SHARDS) {
        prefer(run, any_member(run));
        scripted_run_repair(script);
    }
    run->victim = scripted_run_choose_victim(script);
    run->clock_step_ms = clock_steps_s[single_draw(run, 5)] * INT64_C(1000);
    script->fault = fault->name;
    script->cluster->disturbance = fault->disturbance;
    workloads_schedule(script->workloads, 20, 300);
    scripted_run_wait(script, 300, 300);
    workloads_schedule(script->workloads, 25, 50);
    workloads_schedule(script->workloads, 35, 2500);
    scripted_run_wait(script, 5, 25);
    cluster_sim_trace(script->cluster, "%s at node %u", fault->name, run->victim->index + 1);
    if (script->variant == SHARDS)
        split_shards(run);
    fault->inject(run);
    if (script->variant == CLOCKS)
        run_with_wrong_clock(run);
    scripted_run_repair(script);
    scripted_run_wait(script, 1500, 1500);
    workloads_review(script->workloads);
    script->cluster->disturbance = DISTURBANCE_ANY;
}

static void single_prepare(struct scripted_run *script)
{
    script->cluster->has_redis = true;
    if (script->has_planned_steps)
        script->variant = PLANNED;
    if (script->variant == CONNECTIONS || script->variant == SHARDS)
        script->cluster->primaries = script->variant == SHARDS ? PRIMARIES_SPREAD : PRIMARIES_ONE;
}

static void single_play(void *state)
{
    struct single_run *run = state;
    if (run->script.variant == SHARDS && single_draw(run, 2) == 0)
        change_map(run, &(struct change){.kind = CHANGE_KEYSPACE_OPTIONS,
                                         .sets_options = SETS_PIPELINE_ORDER,
                                         .options.pipeline_order = PIPELINE_ORDER_SLOT});
    for (unsigned i = 0; i < SINGLE_ROUNDS && run->script.cluster->violation == NULL; i++) {
        const struct single_fault *fault = faults;
        for (unsigned left = single_draw(run, 6); left >= fault->weights[run->script.variant];
             fault++)
            left -= fault->weights[run->script.variant];
        run_single_round(run, fault);
    }
    if (run->script.cluster->miss_one_in != 0 && run->script.cluster->violation == NULL)
        run_single_round(run, &stalled_handover);
    // Keys with a TTL still exist, so this also checks their index entries.
    if (run->script.cluster->violation == NULL)
        replica_checks_scrub(run->script.cluster);
}

const struct script single_fault_script = {CHOICE_SINGLE_FAULTS, sizeof(struct single_run),
                                           single_prepare, single_play};
