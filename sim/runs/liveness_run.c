// Checks that a cluster keeps serving during one lasting fault (rules 49 to 51, and 73).
//
// The seed selects the cluster and the fault: one broken link, several broken links, one slow disk,
// slow links to one node, or the loss of a zone. A client writes through every node.
// The run passes if
//  1. writes pause only at the start of the fault, for a bounded time;
//  2. from then on the set of live nodes does not change, every live node with a lease completes
//     writes quickly, and every other running node completes or refuses them quickly;
//  3. all nodes return after the fault, and the concurrent workloads pass their checks.

#include "sim/runs/scripted_run.h"
#include "sim/faults/faults.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

enum {
    SECOND_US = 1000 * 1000,
    LIVENESS_STEP_US = 100 * 1000,
    FAULT_US = 30 * SECOND_US,
    WRITE_US_MAX = 300 * 1000,
    // Shorter than the fault, so that the cluster re-replicates the affected node's data.
    LIVENESS_REPAIR_DELAY_MS = 20 * 1000,
    SLOW_SYNC_US = 500 * 1000,
    SLOW_LINK_US = 200 * 1000, // in each direction
    ZONES = 3,
    LIVENESS_KEYS = 8,
    LIVENESS_OPERATIONS = 100
};

enum persistent_fault {
    ONE_LINK,
    SEVERAL_LINKS,
    SLOW_DISK,
    ZONE_LOSS,
    SLOW_LINKS,
    LASTING_FAULT_COUNT
};

static const struct {
    const char *name;
    uint64_t pause_us_max;
} LIVENESS_FAULTS[LASTING_FAULT_COUNT] = {
    [ONE_LINK] = {"one broken link", 5 * SECOND_US},
    [SEVERAL_LINKS] = {"several broken links", 15 * SECOND_US},
    [SLOW_DISK] = {"one slow disk", 5 * SECOND_US},
    [ZONE_LOSS] = {"the loss of a zone", 5 * SECOND_US},
    [SLOW_LINKS] = {"slow links to one node", 18 * SECOND_US}};

struct liveness_run;

// A client that writes through one node, one request at a time.
struct probe {
    struct liveness_run *run;
    struct sim_node *node;
    bool is_waiting;
    uint64_t sent_us;
};

struct liveness_run {
    struct scripted_run script;
    struct probe writers[CLUSTER_SIM_NODES_MAX];
    enum persistent_fault fault;
    const struct sim_node *slow_node; // whose links are slow, or NULL
    uint64_t fault_us;                // when the fault began
    uint64_t disturbed_us;            // the end of the last write that was slow or failed
    uint64_t succeeded_us;            // the end of the last write that succeeded
};

static uint64_t liveness_now_us(const struct liveness_run *run)
{
    return timeline_now_us(run->script.cluster->timeline);
}

static void liveness_step(struct liveness_run *run)
{
    timeline_run_until(run->script.cluster->timeline, liveness_now_us(run) + LIVENESS_STEP_US);
}

static void liveness_prepare(struct scripted_run *script)
{
    struct cluster_sim *cluster = script->cluster;
    script->fault = LIVENESS_FAULTS[script->variant].name;
    cluster->repair_delay_ms = LIVENESS_REPAIR_DELAY_MS;
    cluster->replication_factor = REPLICATION_FACTOR_DEFAULT;
    // Several broken links could make all replicas of a key unreachable, so with that fault every
    // node stores every key.
    if (script->variant != SEVERAL_LINKS && rng_one_in(&script->rng, 2))
        cluster->strategy = STRATEGY_CONSISTENT;
    if (script->variant == ZONE_LOSS) {
        script->node_count = ZONES + (unsigned)rng_below(&script->rng, 2 * ZONES + 1);
        cluster->strategy = STRATEGY_CONSISTENT;
        cluster->zone_count = ZONES;
    }
}

// --- the fault

static void break_link(struct liveness_run *run, unsigned from, unsigned to)
{
    struct cluster_sim *cluster = run->script.cluster;
    bool is_two_way = !rng_one_in(&run->script.rng, 3);
    cluster_sim_trace(cluster, "the link from node %u to node %u breaks%s", from + 1, to + 1,
                      is_two_way ? " in both directions" : "");
    net_sim_block(cluster->net, cluster->nodes[from].store_id, cluster->nodes[to].store_id, true);
    if (is_two_way)
        net_sim_block(cluster->net, cluster->nodes[to].store_id, cluster->nodes[from].store_id,
                      true);
}

// Breaks random links, but keeps the first voter at or after the node index `hub` connected to a
// quorum, because only a voter can propose a cluster map.
static void break_several_links(struct liveness_run *run, unsigned hub)
{
    struct cluster_sim *cluster = run->script.cluster;
    node_set voters = cluster_sim_map(cluster)->voters;
    uint32_t quorum = 0; // one bit for each node index
    unsigned votes = 0;
    while (!node_set_has(voters, sim_node_status(&cluster->nodes[hub]).self))
        hub = (hub + 1) % cluster->node_count;
    for (unsigned i = hub; 2 * votes <= node_set_count(voters); i = (i + 1) % cluster->node_count) {
        quorum |= UINT32_C(1) << i;
        votes += node_set_has(voters, sim_node_status(&cluster->nodes[i]).self);
    }
    for (unsigned from = 0; from < cluster->node_count; from++) {
        for (unsigned to = 0; to < cluster->node_count; to++) {
            bool is_kept = (from == hub || to == hub) && (quorum >> from & quorum >> to & 1) != 0;
            if (from != to && !is_kept && rng_one_in(&run->script.rng, 4))
                break_link(run, from, to);
        }
    }
}

static void set_sync(struct sim_node *node, const struct delay *sync)
{
    store_sim_set_sync(node->data, sync);
    store_sim_set_sync(node->voter, sync);
}

static void begin_liveness_fault(struct liveness_run *run)
{
    struct cluster_sim *cluster = run->script.cluster;
    unsigned count = cluster->node_count;
    unsigned victim = (unsigned)rng_below(&run->script.rng, count);
    cluster_sim_trace(cluster, "the fault begins at node %u: %s", victim + 1,
                      LIVENESS_FAULTS[run->fault].name);
    run->fault_us = run->disturbed_us = liveness_now_us(run);
    if (run->fault == ONE_LINK) {
        break_link(run, victim,
                   (victim + 1 + (unsigned)rng_below(&run->script.rng, count - 1)) % count);
    } else if (run->fault == SEVERAL_LINKS) {
        break_several_links(run, victim);
    } else if (run->fault == SLOW_LINKS) {
        run->slow_node = &cluster->nodes[victim];
        faults_delay_links(run->slow_node, SLOW_LINK_US);
    } else if (run->fault == SLOW_DISK) {
        set_sync(&cluster->nodes[victim],
                 &(struct delay){.us_min = SLOW_SYNC_US, .us_max = SLOW_SYNC_US});
    } else {
        for (unsigned i = victim % ZONES; i < count; i += ZONES)
            sim_node_crash(&cluster->nodes[i]);
    }
}

static void end_fault(struct liveness_run *run)
{
    struct cluster_sim *cluster = run->script.cluster;
    cluster_sim_trace(cluster, "the fault ends");
    for (unsigned i = 0; i < cluster->node_count; i++) {
        struct sim_node *node = &cluster->nodes[i];
        store_sim_set_sync(node->data, &cluster->sync);
        store_sim_set_sync(node->voter, &cluster->vote_sync);
        faults_delay_links(node, 0);
        for (unsigned to = 0; to < cluster->node_count; to++)
            net_sim_block(cluster->net, node->store_id, cluster->nodes[to].store_id, false);
        if (node->state == SIM_NODE_DEAD && !sim_node_start(node))
            cluster_sim_violation(cluster, "node %u cannot restart", i + 1);
    }
}

// --- the writers

static void on_liveness_reply(void *context, const struct reply *reply)
{
    struct probe *writer = context;
    struct liveness_run *run = writer->run;
    writer->is_waiting = false;
    if (writer->node->state != SIM_NODE_RUNS || writer->node->host == NULL)
        return;
    if (reply->error == ERR_OK)
        run->succeeded_us = liveness_now_us(run);
    bool is_refusal = reply->error == ERR_CUT_OFF && !sim_node_status(writer->node).serving;
    if ((reply->error == ERR_OK || is_refusal) &&
        liveness_now_us(run) <= writer->sent_us + WRITE_US_MAX)
        return;
    cluster_sim_trace(run->script.cluster, "a write at node %u took %" PRIu64 " ms: %s",
                      writer->node->index + 1, (liveness_now_us(run) - writer->sent_us) / 1000,
                      err_name(reply->error));
    // For a failed write, count the disruption only until the write was sent. A write to an
    // unreachable primary fails only after a timeout, but it does not delay the node's other
    // writes.
    uint64_t us = reply->error == ERR_OK ? liveness_now_us(run) : writer->sent_us;
    run->disturbed_us = us > run->disturbed_us ? us : run->disturbed_us;
}

static void send_liveness_write(struct probe *writer, enum request_kind kind, uint64_t number)
{
    char key[32];
    snprintf(key, sizeof key, "probe-%" PRIu64, number);
    struct request request = {.kind = kind, .key = slice_of_text(key)};
    writer->is_waiting = true;
    writer->sent_us = liveness_now_us(writer->run);
    cluster_sim_request(writer->node, &request, on_liveness_reply, writer);
}

// A write through a node with slow links is slow whatever the cluster does.
static void liveness_write_everywhere(struct liveness_run *run)
{
    for (unsigned i = 0; i < run->script.cluster->node_count; i++) {
        struct probe *writer = &run->writers[i];
        if (!writer->is_waiting && writer->node != run->slow_node &&
            writer->node->state == SIM_NODE_RUNS)
            send_liveness_write(writer, REQUEST_PUT, rng_below(&run->script.rng, LIVENESS_KEYS));
    }
}

// Deletes the keys that this file's clients wrote, because the final checks expect the stores to
// contain only the keys of the main workload.
static void delete_written_keys(struct liveness_run *run)
{
    for (unsigned i = 0; i < run->script.cluster->node_count; i++)
        while (run->writers[i].is_waiting)
            liveness_step(run);
    for (unsigned number = 0; number < LIVENESS_KEYS; number++) {
        send_liveness_write(&run->writers[0], REQUEST_DELETE, number);
        while (run->writers[0].is_waiting)
            liveness_step(run);
    }
}

static void write_during_fault(struct liveness_run *run)
{
    struct cluster_sim *cluster = run->script.cluster;
    uint64_t settled_us = run->fault_us + LIVENESS_FAULTS[run->fault].pause_us_max;
    node_set live = 0;
    while (liveness_now_us(run) < run->fault_us + FAULT_US && cluster->violation == NULL) {
        liveness_write_everywhere(run);
        liveness_step(run);
        if (liveness_now_us(run) <= settled_us)
            live = cluster_map_live(cluster_sim_map(cluster));
        else if (live != cluster_map_live(cluster_sim_map(cluster)))
            cluster_sim_violation(cluster, "the set of live nodes keeps changing");
        else if (run->disturbed_us > settled_us ||
                 liveness_now_us(run) > run->succeeded_us + SECOND_US)
            cluster_sim_violation(cluster, "writes are still slow or fail after %" PRIu64 " ms",
                                  (liveness_now_us(run) - run->fault_us) / 1000);
    }
}

static void liveness_play(void *state)
{
    struct liveness_run *run = state;
    struct scripted_run *script = &run->script;
    run->fault = (enum persistent_fault)script->variant;
    for (unsigned i = 0; i < script->node_count; i++)
        run->writers[i] = (struct probe){.run = run, .node = &script->cluster->nodes[i]};
    workloads_schedule(script->workloads, LIVENESS_OPERATIONS, FAULT_US / 1000);
    begin_liveness_fault(run);
    write_during_fault(run);
    snprintf(script->outcome, sizeof script->outcome, "with %s, writes paused for %" PRIu64 " ms",
             script->fault, (run->disturbed_us - run->fault_us) / 1000);
    end_fault(run);
    scripted_run_repair(script);
    delete_written_keys(run);
}

const struct script liveness_script = {CHOICE_LIVENESS, sizeof(struct liveness_run),
                                       liveness_prepare, liveness_play};
