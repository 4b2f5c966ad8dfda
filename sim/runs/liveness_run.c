#include "sim/runs/liveness_run.h"

#include "sim/runs/end_checks.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

enum {
    SECOND_US = 1000 * 1000,
    STEP_US = 100 * 1000,
    FAULT_US = 30 * SECOND_US,
    RECOVERY_US_MAX = 60 * SECOND_US,
    WRITE_US_MAX = 300 * 1000,
    // Shorter than the fault, so that the cluster re-replicates the affected node's data.
    REPAIR_DELAY_MS = 20 * 1000,
    SLOW_SYNC_US = 500 * 1000,
    SLOW_LINK_US = 200 * 1000, // in each direction
    ZONES = 3,
    KEYS = 8,
    CLIENTS = 2,
    OPERATIONS = 200
};

enum lasting_fault {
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
} FAULTS[LASTING_FAULT_COUNT] = {[ONE_LINK] = {"one broken link", 5 * SECOND_US},
                                 [SEVERAL_LINKS] = {"several broken links", 15 * SECOND_US},
                                 [SLOW_DISK] = {"one slow disk", 5 * SECOND_US},
                                 [ZONE_LOSS] = {"the loss of a zone", 5 * SECOND_US},
                                 [SLOW_LINKS] = {"slow links to one node", 18 * SECOND_US}};

struct run;

// A client that writes through one node, one request at a time.
struct writer {
    struct run *run;
    struct sim_node *node;
    bool is_waiting;
    uint64_t sent_us;
};

struct run {
    struct cluster_sim cluster;
    struct workload_sim workload;
    struct writer writers[CLUSTER_SIM_NODES_MAX];
    struct rng rng;
    enum lasting_fault fault;
    const struct sim_node *slow_node; // whose links are slow, or NULL
    uint64_t fault_us;                // when the fault began
    uint64_t disturbed_us;            // the end of the last write that was slow or failed
    uint64_t succeeded_us;            // the end of the last write that succeeded
};

static uint64_t now_us(const struct run *run)
{
    return timeline_now_us(run->cluster.timeline);
}

static void step(struct run *run)
{
    timeline_run_until(run->cluster.timeline, now_us(run) + STEP_US);
}

static void await_whole_cluster(struct run *run, const char *violation)
{
    struct cluster_sim *cluster = &run->cluster;
    uint64_t end_us = now_us(run) + RECOVERY_US_MAX;
    while (!end_checks_is_whole(cluster_sim_map(cluster), cluster->node_count) ||
           !end_checks_at_rest(cluster) || !workload_ended(&run->workload)) {
        if (now_us(run) >= end_us) {
            cluster_sim_violation(cluster, "%s", violation);
            return;
        }
        step(run);
    }
}

static void form_cluster(struct run *run)
{
    struct cluster_sim *cluster = &run->cluster;
    unsigned nodes = 3 + (unsigned)rng_below(&run->rng, 3);
    cluster->repair_delay_ms = REPAIR_DELAY_MS;
    cluster->replication_factor = REPLICATION_FACTOR_DEFAULT;
    cluster->primaries = rng_one_in(&run->rng, 2) ? PRIMARIES_ONE : PRIMARIES_SPREAD;
    // Several broken links could make all replicas of a key unreachable, so with that fault every
    // node stores every key.
    bool is_full = run->fault == SEVERAL_LINKS || rng_one_in(&run->rng, 2);
    cluster->strategy = is_full ? STRATEGY_FULL : STRATEGY_CONSISTENT;
    if (run->fault == ZONE_LOSS) {
        nodes = ZONES + (unsigned)rng_below(&run->rng, 2 * ZONES + 1);
        cluster->strategy = STRATEGY_CONSISTENT;
        cluster->zone_count = ZONES;
    }
    while (cluster->node_count < nodes) {
        struct sim_node *node = cluster_sim_add_node(cluster);
        run->writers[node->index] = (struct writer){.run = run, .node = node};
    }
    await_whole_cluster(run, "the cluster did not form");
    for (uint64_t end_us = now_us(run) + 3 * SECOND_US; now_us(run) < end_us;)
        step(run); // give the new members time to become voters
}

// --- the fault

static void break_link(struct run *run, unsigned from, unsigned to)
{
    struct cluster_sim *cluster = &run->cluster;
    bool is_two_way = !rng_one_in(&run->rng, 3);
    cluster_sim_trace(cluster, "the link from node %u to node %u breaks%s", from + 1, to + 1,
                      is_two_way ? " in both directions" : "");
    net_sim_block(cluster->net, cluster->nodes[from].store_id, cluster->nodes[to].store_id, true);
    if (is_two_way)
        net_sim_block(cluster->net, cluster->nodes[to].store_id, cluster->nodes[from].store_id,
                      true);
}

// Breaks random links, but keeps the first voter at or after the node index `hub` connected to a
// quorum, because only a voter can propose a cluster map.
static void break_several_links(struct run *run, unsigned hub)
{
    struct cluster_sim *cluster = &run->cluster;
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
            if (from != to && !is_kept && rng_one_in(&run->rng, 4))
                break_link(run, from, to);
        }
    }
}

static void set_sync(struct sim_node *node, const struct delay *sync)
{
    store_sim_set_sync(node->data, sync);
    store_sim_set_sync(node->voter, sync);
}

static void delay_links(struct cluster_sim *cluster, const struct sim_node *node, uint64_t extra_us)
{
    for (unsigned i = 0; i < cluster->node_count; i++) {
        if (i == node->index)
            continue;
        net_sim_delay(cluster->net, node->store_id, cluster->nodes[i].store_id, extra_us);
        net_sim_delay(cluster->net, cluster->nodes[i].store_id, node->store_id, extra_us);
    }
}

static void begin_fault(struct run *run)
{
    struct cluster_sim *cluster = &run->cluster;
    unsigned count = cluster->node_count;
    unsigned victim = (unsigned)rng_below(&run->rng, count);
    cluster_sim_trace(cluster, "the fault begins at node %u: %s", victim + 1,
                      FAULTS[run->fault].name);
    run->fault_us = run->disturbed_us = now_us(run);
    if (run->fault == ONE_LINK) {
        break_link(run, victim, (victim + 1 + (unsigned)rng_below(&run->rng, count - 1)) % count);
    } else if (run->fault == SEVERAL_LINKS) {
        break_several_links(run, victim);
    } else if (run->fault == SLOW_LINKS) {
        run->slow_node = &cluster->nodes[victim];
        delay_links(cluster, run->slow_node, SLOW_LINK_US);
    } else if (run->fault == SLOW_DISK) {
        set_sync(&cluster->nodes[victim],
                 &(struct delay){.us_min = SLOW_SYNC_US, .us_max = SLOW_SYNC_US});
    } else {
        for (unsigned i = victim % ZONES; i < count; i += ZONES)
            sim_node_crash(&cluster->nodes[i]);
    }
}

static void end_fault(struct run *run)
{
    struct cluster_sim *cluster = &run->cluster;
    cluster_sim_trace(cluster, "the fault ends");
    for (unsigned i = 0; i < cluster->node_count; i++) {
        struct sim_node *node = &cluster->nodes[i];
        set_sync(node, &cluster->sync);
        delay_links(cluster, node, 0);
        for (unsigned to = 0; to < cluster->node_count; to++)
            net_sim_block(cluster->net, node->store_id, cluster->nodes[to].store_id, false);
        if (node->state == SIM_NODE_DEAD && !sim_node_start(node))
            cluster_sim_violation(cluster, "node %u cannot restart", i + 1);
    }
}

// --- the writers

static void on_reply(void *context, const struct reply *reply)
{
    struct writer *writer = context;
    struct run *run = writer->run;
    writer->is_waiting = false;
    if (writer->node->state != SIM_NODE_RUNS || writer->node->host == NULL)
        return;
    if (reply->error == ERR_OK)
        run->succeeded_us = now_us(run);
    bool is_refusal = reply->error == ERR_CUT_OFF && !sim_node_status(writer->node).serving;
    if ((reply->error == ERR_OK || is_refusal) && now_us(run) <= writer->sent_us + WRITE_US_MAX)
        return;
    cluster_sim_trace(&run->cluster, "a write at node %u took %" PRIu64 " ms: %s",
                      writer->node->index + 1, (now_us(run) - writer->sent_us) / 1000,
                      err_name(reply->error));
    // For a failed write, count the disruption only until the write was sent. A write to an
    // unreachable primary fails only after a timeout, but it does not delay the node's other
    // writes.
    uint64_t us = reply->error == ERR_OK ? now_us(run) : writer->sent_us;
    run->disturbed_us = us > run->disturbed_us ? us : run->disturbed_us;
}

static void send_write(struct writer *writer, enum request_kind kind, uint64_t number)
{
    char key[32];
    snprintf(key, sizeof key, "probe-%" PRIu64, number);
    struct request request = {.kind = kind, .key = slice_of_text(key)};
    writer->is_waiting = true;
    writer->sent_us = now_us(writer->run);
    cluster_sim_request(writer->node, &request, on_reply, writer);
}

// A write through a node with slow links is slow whatever the cluster does.
static void write_everywhere(struct run *run)
{
    for (unsigned i = 0; i < run->cluster.node_count; i++) {
        struct writer *writer = &run->writers[i];
        if (!writer->is_waiting && writer->node != run->slow_node &&
            writer->node->state == SIM_NODE_RUNS)
            send_write(writer, REQUEST_PUT, rng_below(&run->rng, KEYS));
    }
}

// Deletes the keys that this file's clients wrote, because the final checks expect the stores to
// contain only the keys of the main workload.
static void delete_written_keys(struct run *run)
{
    for (unsigned i = 0; i < run->cluster.node_count; i++)
        while (run->writers[i].is_waiting)
            step(run);
    for (unsigned number = 0; number < KEYS; number++) {
        send_write(&run->writers[0], REQUEST_DELETE, number);
        while (run->writers[0].is_waiting)
            step(run);
    }
}

static void write_during_fault(struct run *run)
{
    struct cluster_sim *cluster = &run->cluster;
    uint64_t settled_us = run->fault_us + FAULTS[run->fault].pause_us_max;
    node_set live = 0;
    while (now_us(run) < run->fault_us + FAULT_US && cluster->violation == NULL) {
        write_everywhere(run);
        step(run);
        if (now_us(run) <= settled_us)
            live = cluster_map_live(cluster_sim_map(cluster));
        else if (live != cluster_map_live(cluster_sim_map(cluster)))
            cluster_sim_violation(cluster, "the set of live nodes keeps changing");
        else if (run->disturbed_us > settled_us || now_us(run) > run->succeeded_us + SECOND_US)
            cluster_sim_violation(cluster, "writes are still slow or fail after %" PRIu64 " ms",
                                  (now_us(run) - run->fault_us) / 1000);
    }
}

void liveness_run(uint64_t seed, bool traces, struct liveness_result *out)
{
    static const struct net_sim_faults network = {.delay = {.us_min = 50, .us_max = 2000}};
    static const enum lasting_fault by_seed[] = {ONE_LINK, SEVERAL_LINKS, SLOW_LINKS, ZONE_LOSS,
                                                 ONE_LINK, SEVERAL_LINKS, SLOW_DISK,  ZONE_LOSS};
    struct run *run = memory_zeroed(1, sizeof *run);
    struct cluster_sim *cluster = &run->cluster;
    rng_init(&run->rng, seed);
    run->fault = by_seed[seed % (sizeof by_seed / sizeof *by_seed)];
    cluster_sim_init(cluster, rng_u64(&run->rng), &network);
    cluster->tracing = traces;
    workload_init(&run->workload, cluster, rng_u64(&run->rng), KEYS, CLIENTS, 0);
    form_cluster(run);
    run->workload.operations_left = OPERATIONS;
    run->workload.think_us_max = 2 * CLIENTS * (uint64_t)FAULT_US / OPERATIONS;
    workload_start(&run->workload);
    begin_fault(run);
    write_during_fault(run);
    *out = (struct liveness_result){.fault = FAULTS[run->fault].name,
                                    .pause_us = run->disturbed_us - run->fault_us};
    end_fault(run);
    workload_stop(&run->workload);
    await_whole_cluster(run, "the cluster did not recover after the fault");
    delete_written_keys(run);
    end_checks(&run->workload);
    workload_check(&run->workload, traces ? stdout : NULL);
    if (cluster->violation != NULL)
        snprintf(out->violation, sizeof out->violation, "%s", cluster->violation);
    cluster_sim_release(cluster);
    workload_release(&run->workload);
    free(run);
}
