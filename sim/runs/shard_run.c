#include "sim/runs/shard_run.h"

#include "base/check.h"
#include "sim/runs/end_checks.h"

#include <stdio.h>
#include <stdlib.h>

enum {
    CLIENTS_PER_NODE = 32,
    SHARD_STEP_MS = 100,
    FORMING_STEPS_MAX = 600,
    SETTLE_MS = 2500, // enough to detect a failure and to choose voters
    MEASURED_MS = 200
};

// A client that writes one key, one request at a time.
struct shard_client {
    struct shard_trial *run;
    struct sim_node *node;
    char key[24];
    bool is_waiting;
};

struct shard_trial {
    struct cluster_sim cluster;
    struct shard_client clients[NODES_MAX][CLIENTS_PER_NODE];
    bool repeats; // a client sends its next write as soon as it has a reply
    uint64_t writes;
};

static void send_shard_write(void *context, void *argument);

static void on_shard_reply(void *context, const struct reply *reply)
{
    struct shard_client *client = context;
    struct shard_trial *run = client->run;
    client->is_waiting = false;
    run->writes++;
    if (reply->error != ERR_OK)
        cluster_sim_violation(&run->cluster, "a write failed: %s", err_name(reply->error));
    else if (run->repeats)
        timeline_add(run->cluster.timeline, timeline_now_us(run->cluster.timeline),
                     send_shard_write, client, NULL);
}

static void send_shard_write(void *context, void *argument)
{
    struct shard_client *client = context;
    const struct request request = {
        .kind = REQUEST_PUT, .key = slice_of_text(client->key), .value = slice_of_text("value")};
    (void)argument;
    client->is_waiting = true;
    cluster_sim_request(client->node, &request, on_shard_reply, client);
}

static void pass_time(struct shard_trial *run, uint64_t time_ms)
{
    struct timeline *timeline = run->cluster.timeline;
    timeline_run_until(timeline, timeline_now_us(timeline) + time_ms * 1000);
}

static bool form(struct shard_trial *run, unsigned nodes)
{
    struct cluster_sim *cluster = &run->cluster;
    cluster->strategy = STRATEGY_CONSISTENT;
    cluster->replication_factor = REPLICATION_FACTOR_DEFAULT;
    while (cluster->node_count < nodes)
        cluster_sim_add_node(cluster);
    pass_time(run, SETTLE_MS);
    for (unsigned i = 0; i < FORMING_STEPS_MAX; i++) {
        if (end_checks_is_whole(cluster_sim_map(cluster), nodes) && end_checks_at_rest(cluster))
            return true;
        pass_time(run, SHARD_STEP_MS);
    }
    cluster_sim_violation(cluster, "the cluster did not form");
    return false;
}

static void start_clients(struct shard_trial *run, struct sim_node *node)
{
    const struct map_keyspace *keyspace = &cluster_sim_map(node->cluster)->keyspaces[0];
    node_id id = sim_node_status(node).self;
    for (unsigned number = 0, count = 0; count < CLIENTS_PER_NODE; number++) {
        struct shard_client *client = &run->clients[node->index][count];
        *client = (struct shard_client){.run = run, .node = node};
        snprintf(client->key, sizeof client->key, "key-%u", number);
        if (map_keyspace_slot(keyspace, slot_of_key(slice_of_text(client->key)))->primary == id) {
            send_shard_write(client, NULL);
            count++;
        }
    }
}

static uint64_t count_syncs(const struct cluster_sim *cluster)
{
    uint64_t syncs = 0;
    for (unsigned i = 0; i < cluster->node_count; i++)
        syncs += store_sim_syncs(cluster->nodes[i].data);
    return syncs;
}

static void measure_writes(struct shard_trial *run, struct shard_result *out)
{
    struct cluster_sim *cluster = &run->cluster;
    uint64_t packets = net_sim_packets_sent(cluster->net);
    uint64_t syncs = count_syncs(cluster);
    run->repeats = true;
    for (unsigned i = 0; i < cluster->node_count; i++)
        start_clients(run, &cluster->nodes[i]);
    pass_time(run, MEASURED_MS);
    out->shards = cluster_sim_map(cluster)->keyspaces[0].set_count;
    out->writes = run->writes;
    out->packets = net_sim_packets_sent(cluster->net) - packets;
    out->syncs = count_syncs(cluster) - syncs;
    run->repeats = false;
    pass_time(run, SHARD_STEP_MS);
}

// The shards are written one after another, so that no two share a map for their shrinks.
static void measure_failure(struct shard_trial *run, struct shard_result *out)
{
    struct cluster_sim *cluster = &run->cluster;
    const struct cluster_map *map = cluster_sim_map(cluster);
    uint64_t epoch = map->epoch;
    sim_node_crash(&cluster->nodes[0]); // the coordinator
    run->clients[0][0].node = &cluster->nodes[1];
    pass_time(run, SETTLE_MS);
    for (unsigned i = 0; i < cluster->node_count; i++) {
        send_shard_write(&run->clients[i][0], NULL);
        while (run->clients[i][0].is_waiting)
            pass_time(run, 1);
    }
    pass_time(run, SETTLE_MS);
    map = cluster_sim_map(cluster);
    out->maps = map->epoch - epoch;
    for (unsigned i = 0; i < map->keyspaces[0].set_count; i++)
        out->paused_shards += cluster_map_shard_epoch(map, &map->keyspaces[0].sets[i]) > epoch;
}

void shard_run(uint64_t seed, unsigned nodes, struct shard_result *out)
{
    struct shard_trial *run = memory_zeroed(1, sizeof *run);
    static const struct net_sim_faults network = {.delay = {.us_min = 50, .us_max = 2000}};
    *out = (struct shard_result){.shards = 0};
    cluster_sim_init(&run->cluster, seed, &network);
    if (form(run, nodes)) {
        measure_writes(run, out);
        measure_failure(run, out);
    }
    snprintf(out->violation, sizeof out->violation, "%s", run->cluster.violation_text);
    cluster_sim_release(&run->cluster);
    free(run);
}
