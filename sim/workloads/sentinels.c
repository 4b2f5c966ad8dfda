// Clients ask any node for the master, as through Redis Sentinel, and write there. Once the cluster
// has healed, all nodes name the same master, and it accepts writes.

#include "base/check.h"
#include "front/resp/topology/sentinel.h"
#include "sim/cluster/environment.h"
#include "sim/workloads/workload.h"
#include <stdlib.h>
#include <string.h>

enum { SENTINELS_POLL_US = 500 * 1000, SENTINELS_POLLS_MAX = 20, ROUND_US_MAX = 5 * 1000 * 1000 };

struct sentinels {
    uint32_t named; // one bit for each node index
    unsigned writes;
};

static void on_sentinel_written(const struct pipeline *pipeline, struct cursor replies)
{
    struct sentinels *sentinels = pipeline->workload->state;
    sentinels->writes += redis_reply_error(redis_reply_next(&replies)) == ERR_OK;
}

static void write_at(struct workload *workload, unsigned index)
{
    struct redis_client *client = workload_open_pipeline(workload, on_sentinel_written)->client;
    client->node = &workload->cluster->nodes[index];
    redis_client_add(client, "set sentinel 1 px 100");
    redis_client_send(client);
}

static void on_named(const struct pipeline *pipeline, struct cursor replies)
{
    struct sentinels *sentinels = pipeline->workload->state;
    struct slice reply = redis_reply_next(&replies);
    const char *host =
        reply.length > 0 ? memmem(reply.bytes, reply.length, "node-", strlen("node-")) : NULL;
    if (host == NULL)
        return;
    unsigned index = (unsigned)strtoul(host + strlen("node-"), NULL, 10) - 1;
    CHECK(index < pipeline->workload->cluster->node_count);
    sentinels->named |= UINT32_C(1) << index;
    workload_after(pipeline->workload, 0, write_at, index);
}

static void discover_at(struct workload *workload, struct sim_node *node)
{
    struct redis_client *client = workload_open_pipeline(workload, on_named)->client;
    client->node = node;
    redis_client_add(client, "sentinel get-master-addr-by-name " SENTINEL_NAME_DEFAULT);
    redis_client_send(client);
}

static void sentinels_act(struct workload *workload)
{
    discover_at(workload, workload_any_node(workload));
}

static void sentinels_check(struct workload *workload)
{
    struct cluster_sim *cluster = workload->cluster;
    struct sentinels *sentinels = workload->state;
    for (unsigned poll = 0; poll < SENTINELS_POLLS_MAX; poll++) {
        *sentinels = (struct sentinels){0};
        for (unsigned i = 0; i < cluster->node_count; i++)
            discover_at(workload, &cluster->nodes[i]);
        // On slow disks, the writes of one round would otherwise queue behind those of the last.
        uint64_t end_us = workload_now_us(workload) + environment_scaled_us(cluster, ROUND_US_MAX);
        do
            workload_wait(workload, SENTINELS_POLL_US);
        while (workload->pending > 0 && workload_now_us(workload) < end_us);
        if (sentinels->writes == cluster->node_count && __builtin_popcount(sentinels->named) == 1)
            return;
    }
    cluster_sim_violation(cluster,
                          "the Sentinels name the masters in mask %x, and %u writes succeed",
                          sentinels->named, sentinels->writes);
}

const struct workload_kind sentinel_workload = {.choice = CHOICE_SENTINELS,
                                                .state_bytes = sizeof(struct sentinels),
                                                .act = sentinels_act,
                                                .check = sentinels_check};
