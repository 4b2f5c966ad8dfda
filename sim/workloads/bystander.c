// A healthy client beside slow ones. Slow uploads hold memory during the faults. On the healed
// cluster, slow uploads and readers then fill one node's memory for large requests. The bystander's
// commands must not take much longer than they did without them.

#include "sim/workloads/workload.h"

#include <stdio.h>
#include <stdlib.h>

enum {
    UPLOADERS = 4,
    CLIENTS = UPLOADERS + 6, // the others read
    LARGE_FACTOR = 5,        // the size of the slow clients' values, relative to the medium one
    PIECES_PER_VALUE = 8,
    TICK_US = 100 * 1000,
    FILL_TICKS = LARGE_FACTOR * PIECES_PER_VALUE,
    // This covers stalled fetches, and ends well before the node disconnects the slow clients.
    SLACK_TICKS = 80,
    BASELINE_TICKS_MAX = 600
};

struct slow_client {
    struct client_connection *connection; // NULL while it is not connected
    size_t unsent;                        // of its upload
};

struct bystander {
    struct slow_client slow[CLIENTS];
    struct redis_client client;
    bool has_succeeded;
    size_t value_bytes;
    uint8_t *zeros; // owned; a large value
};

static void prepare(struct workload *workload)
{
    struct bystander *bystander = workload->state;
    bystander->value_bytes = workload->cluster->account_bytes / BYSTANDER_ACCOUNT_FACTOR;
    bystander->zeros = memory_zeroed(LARGE_FACTOR, bystander->value_bytes);
}

static void bystander_release(struct workload *workload)
{
    struct bystander *bystander = workload->state;
    free(bystander->zeros);
}

// --- the slow clients

static void on_slow_bytes(void *context, struct slice bytes)
{
    struct slow_client *client = context;
    if (bytes.length == 0)
        client->connection = NULL;
}

static void connect_slow(struct bystander *bystander, unsigned index, struct sim_node *node)
{
    struct slow_client *client = &bystander->slow[index];
    char command[64] = "GET yl\r\n";
    client->connection = client_net_sim_connect(node->client_net, on_slow_bytes, client);
    if (client->connection == NULL)
        return;
    if (index < UPLOADERS) {
        client->unsent = LARGE_FACTOR * bystander->value_bytes;
        snprintf(command, sizeof command, "*3\r\n$3\r\nSET\r\n$2\r\nyu\r\n$%zu\r\n",
                 client->unsent);
    }
    client_connection_throttle(client->connection);
    client_connection_send(client->connection, slice_of_text("AUTH " SIM_NODE_TOKEN "\r\n"), true);
    client_connection_send(client->connection, slice_of_text(command), true);
}

// An upload never ends. Its last piece is sent byte by byte, so that it does not count as stalled.
static void continue_uploads(struct bystander *bystander)
{
    size_t piece = bystander->value_bytes / PIECES_PER_VALUE;
    for (struct slow_client *each = bystander->slow; each < bystander->slow + UPLOADERS; each++) {
        size_t bytes = each->unsent >= 2 * piece ? piece : 1;
        if (each->connection == NULL || each->unsent == 0)
            continue;
        client_connection_send(each->connection, slice_of(bystander->zeros, bytes), true);
        each->unsent -= bytes;
    }
}

static void disconnect_slow(struct workload *workload)
{
    struct bystander *bystander = workload->state;
    for (struct slow_client *each = bystander->slow; each < bystander->slow + CLIENTS; each++) {
        if (each->connection != NULL)
            client_connection_close(each->connection);
        each->connection = NULL;
    }
}

static void bystander_act(struct workload *workload)
{
    struct bystander *bystander = workload->state;
    unsigned index = workload_draw(workload, UPLOADERS);
    // A script runs before `prepare`.
    if (bystander->zeros != NULL && bystander->slow[index].connection == NULL)
        connect_slow(bystander, index, workload_any_node(workload));
    continue_uploads(bystander);
}

static void tick(struct workload *workload)
{
    continue_uploads(workload->state);
    workload_wait(workload, TICK_US);
}

// --- the bystander

static void on_bystander_replies(void *context, struct cursor replies)
{
    struct bystander *bystander = context;
    enum err large = redis_reply_error(redis_reply_next(&replies));
    enum err medium = redis_reply_error(redis_reply_next(&replies));
    bystander->has_succeeded = large == ERR_OK && medium == ERR_OK &&
                               redis_reply_next(&replies).length > bystander->value_bytes;
}

static void add_set(struct bystander *bystander, const char *key, size_t length)
{
    const struct slice words[] = {slice_of_text("set"), slice_of_text(key),
                                  slice_of(bystander->zeros, length)};
    redis_client_add_arguments(&bystander->client, (struct arguments){words, 3});
}

// Returns how many ticks the commands have taken.
static unsigned expect_served(struct workload *workload, unsigned ticks_max, const char *when)
{
    struct bystander *bystander = workload->state;
    unsigned ticks = 0;
    for (bystander->has_succeeded = false; !bystander->has_succeeded && ticks < ticks_max;
         ticks++) {
        if (bystander->client.awaited == 0) {
            add_set(bystander, "yl", LARGE_FACTOR * bystander->value_bytes);
            add_set(bystander, "ym", bystander->value_bytes);
            redis_client_add(&bystander->client, "get ym");
            redis_client_send(&bystander->client);
        }
        tick(workload);
    }
    if (!bystander->has_succeeded)
        cluster_sim_violation(workload->cluster, "a healthy client of node %u waits for %u ms %s",
                              bystander->client.node->index + 1, ticks * (TICK_US / 1000), when);
    workload->operations++;
    return ticks;
}

static struct sim_node *find_serving_node(struct workload *workload)
{
    struct cluster_sim *cluster = workload->cluster;
    struct sim_node *node = workload_any_node(workload);
    for (unsigned i = 0; i < cluster->node_count && !client_net_sim_accepts(node->client_net); i++)
        node = &cluster->nodes[(node->index + 1) % cluster->node_count];
    return node;
}

static void conclude(struct workload *workload)
{
    struct bystander *bystander = workload->state;
    struct sim_node *crowded = find_serving_node(workload);
    bystander->client = (struct redis_client){
        .node = workload_draw(workload, 2) == 0 ? crowded : find_serving_node(workload),
        .on_replies = on_bystander_replies,
        .context = bystander};
    unsigned baseline = expect_served(workload, BASELINE_TICKS_MAX, "on an idle cluster");
    for (unsigned i = 0; i < CLIENTS; i++)
        connect_slow(bystander, i, crowded);
    for (unsigned i = 0; i < FILL_TICKS; i++)
        tick(workload);
    (void)expect_served(workload, 2 * baseline + SLACK_TICKS, "beside slow clients");
    disconnect_slow(workload);
    redis_client_disconnect(&bystander->client);
}

const struct workload_kind bystander_workload = {.choice = CHOICE_BYSTANDER_KB,
                                                 .state_bytes = sizeof(struct bystander),
                                                 .prepare = prepare,
                                                 .act = bystander_act,
                                                 .check = disconnect_slow,
                                                 .conclude = conclude,
                                                 .release = bystander_release};
