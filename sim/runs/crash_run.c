// Crashes processes whose exit notices are prompt, late, repeated or lost (rule 65).

#include "sim/runs/scripted_run.h"
#include "sim/cluster/notifier_sim.h"
#include "sim/runs/counter_load.h"
#include "sim/runs/redis_call.h"

#include <stdlib.h>

enum { PROMPT_FAILOVER_MS_MAX = 100, FAILOVER_MS_MAX = 1600, RESTARTS = 4 };

struct crash_run {
    struct scripted_run script;
    struct counter_load load;
    bool has_written;
};

static const struct replica_set *replicas(const struct crash_run *run)
{
    return &cluster_sim_map(run->script.cluster)->keyspaces[0].sets[0];
}

static struct sim_node *node_after(struct crash_run *run, const struct sim_node *node)
{
    struct cluster_sim *cluster = run->script.cluster;
    return &cluster->nodes[(node->index + 1) % cluster->node_count];
}

static void on_crash_written(void *context, const struct reply *reply)
{
    struct crash_run *run = context;
    struct result result;
    run->has_written = redis_call_result(reply, &result) == ERR_OK;
}

static void expect_write(struct crash_run *run, struct sim_node *gateway, unsigned wait_ms_max)
{
    const struct request request = {
        .kind = REQUEST_RUN, .slot = slot_of_key(slice_of_text("k")), .run.for_primary = true};
    run->has_written = false;
    redis_call_send(gateway, &request, on_crash_written, run, "incr k");
    for (unsigned ms = 0; ms < wait_ms_max && !run->has_written; ms++)
        scripted_run_wait(&run->script, 1, 1);
    if (!run->has_written)
        cluster_sim_violation(run->script.cluster, "writes have paused for more than %u ms",
                              wait_ms_max);
}

static void crash_with_notice(struct sim_node *node)
{
    notifier_sim_crash(node);
    notifier_sim_send(node);
}

static const char *run_prompt(struct crash_run *run, struct sim_node *node)
{
    crash_with_notice(node);
    run->load.allows_errors = false;
    expect_write(run, node_after(run, node), PROMPT_FAILOVER_MS_MAX);
    run->load.allows_errors = true;
    return "a prompt notice";
}

static const char *run_lost(struct crash_run *run, struct sim_node *node)
{
    notifier_sim_crash(node);
    node->notice.voter_count = rng_below(&run->script.rng, node->notice.voter_count);
    notifier_sim_send(node);
    expect_write(run, node_after(run, node), FAILOVER_MS_MAX);
    return "a notice that some voters miss";
}

// The new process is cut off, so only its lease keeps it from serving stale reads.
static const char *run_late(struct crash_run *run, struct sim_node *node)
{
    struct cluster_sim *cluster = run->script.cluster;
    run->load.clients[node->index].only_reads = true;
    crash_with_notice(node);
    scripted_run_repair(&run->script);
    for (struct sim_node *other = node_after(run, node); other != node;
         other = node_after(run, other)) {
        net_sim_block(cluster->net, node->store_id, other->store_id, true);
        net_sim_block(cluster->net, other->store_id, node->store_id, true);
    }
    notifier_sim_send(node);
    expect_write(run, node_after(run, node), FAILOVER_MS_MAX);
    net_sim_unblock_all(cluster->net);
    run->load.clients[node->index].only_reads = false;
    return "a notice that is repeated after the restart";
}

static void check_is_not_down(void *context, struct sim_node *node, bool is_even)
{
    const struct cluster_map *map = cluster_sim_map(node->cluster);
    const struct map_node *member = cluster_map_node_of_store(map, node->store_id);
    (void)context;
    (void)is_even;
    if (member->state == NODE_DOWN && host_map(node->host) != NULL &&
        member->incarnation == host_agreement(node->host)->identity.incarnation)
        cluster_sim_violation(node->cluster, "the running process of node %u is marked as down",
                              node->index + 1);
}

static const char *run_restarts(struct crash_run *run, struct sim_node *node)
{
    void (*former_watch)(void *, struct sim_node *, bool) = run->script.cluster->watch;
    run->script.cluster->watch = check_is_not_down;
    for (unsigned i = 0; i < RESTARTS; i++) {
        notifier_sim_crash(node);
        scripted_run_start(node);
        scripted_run_wait(&run->script, 0, 15);
        notifier_sim_send(node);
        scripted_run_wait(&run->script, 300, 600);
    }
    run->script.cluster->watch = former_watch;
    return "notices that race with restarts";
}

// Without writes, every replica must stay in sync, so that any of them can serve (rule 17).
static const char *run_all(struct crash_run *run, struct sim_node *node)
{
    struct cluster_sim *cluster = run->script.cluster;
    for (unsigned i = 0; i < cluster->node_count; i++)
        run->load.clients[i].only_reads = true;
    scripted_run_wait(&run->script, 50, 100);
    for (; node->state != SIM_NODE_DEAD; node = node_after(run, node)) {
        crash_with_notice(node);
        scripted_run_wait(&run->script, 0, 200);
    }
    if (node_set_count(replicas(run)->in_sync) < cluster->node_count)
        cluster_sim_violation(cluster, "a replica has left the in-sync set without a write");
    for (unsigned i = 0; i < cluster->node_count; i++)
        run->load.clients[i].only_reads = false;
    return "crashes of all nodes";
}

static void crash_play(void *state)
{
    static const char *(*const rounds[])(struct crash_run *, struct sim_node *) = {
        run_prompt, run_lost, run_late, run_restarts};
    const size_t round_count = sizeof rounds / sizeof *rounds;
    struct crash_run *run = state;
    struct scripted_run *script = &run->script;
    counter_load_start(&run->load, script);
    // This round comes first, because the workloads' keys cause writes in the background.
    script->fault = run_all(run, scripted_run_choose_victim(script));
    scripted_run_repair(script);
    for (size_t i = 0; i < round_count && script->cluster->violation == NULL; i++) {
        workloads_schedule(script->workloads, 30, 2500);
        scripted_run_wait(script, 1000, 2000);
        script->fault =
            rounds[(script->variant + i) % round_count](run, scripted_run_choose_victim(script));
        scripted_run_repair(script);
    }
    counter_load_stop(&run->load);
    scripted_run_delete(script, "k");
}

const struct script crash_script = {CHOICE_CRASHES, sizeof(struct crash_run),
                                    scripted_run_use_one_primary, crash_play};
