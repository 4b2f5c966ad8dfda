// Crowds of clients write and read large values at one node, so that they compete for its memory
// account. Every client gets a reply, and no value mixes two writes.

#include "sim/workloads/workload.h"
#include <string.h>

enum { CROWDS_KEYS = 3, CROWDS_CLIENTS_MAX = 10, BYTES_MAX = 80 << 10 };

static void on_crowd_read(const struct pipeline *pipeline, struct cursor replies)
{
    struct slice reply = redis_reply_next(&replies);
    struct cursor value = redis_reply_elements(reply);
    // The value is followed by CRLF.
    if (cursor_left(&value) > 3 && memcmp(value.next, value.next + 1, cursor_left(&value) - 3) != 0)
        cluster_sim_loss(pipeline->workload->cluster, "a large value mixes two writes");
}

static void send_command(struct workload *workload, struct sim_node *node)
{
    bool writes = workload_draw(workload, 3) != 0;
    struct redis_client *client =
        workload_open_pipeline(workload, writes ? NULL : on_crowd_read)->client;
    const char key[] = {'w', (char)('0' + workload_draw(workload, CROWDS_KEYS))};
    size_t length = 1 + workload_draw(workload, BYTES_MAX);
    memset(workload->state, 'a' + (int)workload_draw(workload, 26), length);
    const struct slice words[] = {slice_of_text(writes ? "set" : "get"), slice_of(key, sizeof key),
                                  slice_of(workload->state, length)};
    client->node = node;
    if (writes && workload_draw(workload, 2) == 0) // the batch merges both changes of the record
        redis_client_add(client, "expire %.2s 1000", key);
    client->sends_one_segment = workload_draw(workload, 2) == 0;
    redis_client_add_arguments(client, (struct arguments){words, writes ? 3 : 2});
    if (!writes) // a sliding TTL, which is replicated as a delta
        redis_client_add(client, "expire %.2s 1000", key);
    redis_client_send(client);
}

static void crowds_act(struct workload *workload)
{
    struct sim_node *node = workload_any_node(workload);
    if (workload_draw(workload, 24) != 0)
        return;
    for (unsigned left = 1 + workload_draw(workload, CROWDS_CLIENTS_MAX); left > 0; left--)
        send_command(workload, node);
}

static void crowds_check(struct workload *workload)
{
    (void)workload_ask(workload, "del w0 w1 w2");
}

const struct workload_kind crowd_workload = {
    .choice = CHOICE_CROWDS, .state_bytes = BYTES_MAX, .act = crowds_act, .check = crowds_check};
