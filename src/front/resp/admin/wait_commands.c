#include "front/resp/admin/wait_commands.h"

#include "base/check.h"
#include "base/integer.h"
#include "front/resp/pubsub/broker.h"

#include <stdlib.h>

enum {
    ITEM_BYTES_MAX = 16,
    // Further queries wait for the retry timer.
    IMMEDIATE_QUERIES = 2,
    // Each query waits this much longer than the one before, so that distant nodes get counted.
    QUERY_TIMEOUT_STEP_US = 20 * 1000
};

// The copies that every slot of a database has.
struct copies {
    bool has_primary;
    unsigned replicas;
};

static const struct map_keyspace *keyspace_of(const struct client *client)
{
    return cluster_map_keyspace(host_map(client->resp->host), client_keyspace_id(client));
}

// An optimistic write may get no second copy in time, so only this node is known to have it.
static node_set nodes_with_writes(const struct client *client)
{
    const struct map_keyspace *keyspace = keyspace_of(client);
    const struct map_node *self = resp_own_member(client->resp);
    node_set nodes = keyspace == NULL && self != NULL ? node_bit(self->id) : 0;
    for (unsigned i = 0; keyspace != NULL && i < keyspace->set_count; i++)
        nodes |= keyspace->sets[i].in_sync;
    return nodes & cluster_map_live(host_map(client->resp->host));
}

// `nodes` is a subset of nodes_with_writes.
static struct copies count_copies(const struct client *client, node_set nodes)
{
    const struct map_keyspace *keyspace = keyspace_of(client);
    struct copies least = {.has_primary = nodes != 0, .replicas = keyspace == NULL ? 0 : NODES_MAX};
    for (unsigned i = 0; keyspace != NULL && i < keyspace->set_count; i++) {
        const struct replica_set *set = &keyspace->sets[i];
        unsigned count = node_set_count(set->in_sync & nodes & ~node_bit(set->primary));
        least.has_primary &= node_set_has(nodes, set->primary);
        least.replicas = count < least.replicas ? count : least.replicas;
    }
    return least;
}

static bool wait_refuse(struct client *client, const char *reason)
{
    writer_error(&client->out, "ERR %s", reason);
    return false;
}

// The timeout is the last argument.
static bool read_timeout(struct client *client, int64_t *timeout_ms)
{
    if (!integer_read(client_argument(client, client_argument_count(client) - 1), timeout_ms))
        return wait_refuse(client, "timeout is not an integer or out of range");
    return *timeout_ms >= 0 || wait_refuse(client, "timeout is negative");
}

static void handle_wait(struct client *client)
{
    uint32_t keyspace = 0;
    int64_t number = 0;
    if (!integer_read(client_argument(client, 1), &number))
        client_fail(client, ERR_NOT_INTEGER);
    else if (read_timeout(client, &number) && client_keyspace(client, &keyspace))
        writer_integer(&client->out, count_copies(client, nodes_with_writes(client)).replicas);
}

// --- WAITAOF

struct sync_wait {
    int64_t wanted_local;
    int64_t wanted_replicas;
    int64_t timeout_ms; // 0 for none
    uint64_t began_us;
    uint64_t query_count;
    uint64_t query_deadline_us;
    // The remaining fields hold for this epoch only, because a node may restart or catch up.
    uint64_t epoch;
    node_set started;
    node_set synced;
    uint64_t barriers[NODES_MAX + 1]; // by node id, for those in `started`
};

void wait_answer_sync(struct resp *resp, struct slice item, struct buf *answer)
{
    const struct map_node *self = resp_own_member(resp);
    struct cursor in = cursor_of(item);
    if (self == NULL || !host_is_serving(resp->host))
        return;
    bool starts = node_set_has(cursor_varint(&in), self->id);
    buf_append_varint(answer, self->id);
    buf_append_varint(answer, host_map(resp->host)->epoch);
    buf_append_varint(answer, starts ? host_request_sync(resp->host) : 0);
    buf_append_varint(answer, host_durable_token(resp->host));
}

static void read_answers(struct sync_wait *wait, struct slice answers)
{
    for (struct cursor in = cursor_of(answers); !in.failed && cursor_left(&in) > 0;) {
        node_id id = (node_id)cursor_varint_max(&in, NODES_MAX);
        uint64_t epoch = cursor_varint(&in);
        uint64_t barrier = cursor_varint(&in);
        uint64_t durable = cursor_varint(&in);
        if (in.failed || epoch != wait->epoch)
            continue;
        if (barrier != 0) {
            wait->barriers[id] = barrier;
            wait->started |= node_bit(id);
        }
        if (durable >= wait->barriers[id])
            wait->synced |= wait->started & node_bit(id);
    }
}

static bool has_timed_out(const struct client *client, const struct sync_wait *wait)
{
    uint64_t waited_ms = (resp_now_us(client->resp) - wait->began_us) / 1000;
    return wait->timeout_ms > 0 && waited_ms >= (uint64_t)wait->timeout_ms;
}

// Like WAIT, the command does not wait for more replicas than are in sync.
static bool is_over(const struct client *client, const struct sync_wait *wait, struct copies copies)
{
    return (copies.has_primary >= wait->wanted_local && copies.replicas >= wait->wanted_replicas) ||
           wait->synced == nodes_with_writes(client) || has_timed_out(client, wait);
}

static void continue_wait(struct client *client);

static void finish_query(struct client *client, const struct query *query)
{
    struct sync_wait *wait = client->task.work;
    node_set before = wait->synced;
    read_answers(wait, buf_slice(&query->text));
    client_then(client, continue_wait);
    if (++wait->query_count >= IMMEDIATE_QUERIES && wait->synced == before)
        client_delay(client);
}

// Ends the query early if a node is silent, because the answers of the others may be enough.
static void await_answers(struct client *client)
{
    const struct sync_wait *wait = client->task.work;
    if (resp_now_us(client->resp) >= wait->query_deadline_us || has_timed_out(client, wait)) {
        finish_query(client, client->query);
        query_end(client);
    } else {
        query_continue(client);
    }
    if (client->query != NULL)
        client_then(client, await_answers);
}

static void ask_nodes(struct client *client, node_set starting)
{
    struct sync_wait *wait = client->task.work;
    struct buf item;
    wait->query_deadline_us =
        resp_now_us(client->resp) + (wait->query_count + 1) * QUERY_TIMEOUT_STEP_US;
    client_then(client, await_answers);
    buf_init(&item, ITEM_BYTES_MAX);
    buf_append_varint(&item, starting);
    query_begin(client, QUERY_SYNC, finish_query);
    client->query->is_local = keyspace_of(client) == NULL;
    query_add_name(client->query, buf_slice(&item));
    buf_release(&item);
}

static void continue_wait(struct client *client)
{
    struct sync_wait *wait = client->task.work;
    uint64_t epoch = host_map(client->resp->host)->epoch;
    if (wait->epoch != epoch)
        wait->started = wait->synced = 0;
    wait->epoch = epoch;
    struct copies copies = count_copies(client, wait->synced);
    if (is_over(client, wait, copies)) {
        writer_array(&client->out, 2);
        writer_integer(&client->out, copies.has_primary);
        writer_integer(&client->out, copies.replicas);
    } else if (resp_is_cut_off(client->resp)) {
        client_fail(client, ERR_CUT_OFF);
    } else {
        ask_nodes(client, nodes_with_writes(client) & ~wait->started);
    }
}

static bool read_wait(struct client *client, struct sync_wait *wait)
{
    if (!integer_read(client_argument(client, 1), &wait->wanted_local))
        return wait_refuse(client, "value is not an integer or out of range");
    if (wait->wanted_local < 0 || wait->wanted_local > 1)
        return wait_refuse(client, "value is out of range, value must between 0 and 1");
    if (!integer_read(client_argument(client, 2), &wait->wanted_replicas) ||
        wait->wanted_replicas < 0)
        return wait_refuse(client, "value is out of range, must be positive");
    return read_timeout(client, &wait->timeout_ms);
}

static void handle_waitaof(struct client *client)
{
    struct sync_wait *wait = memory_zeroed(1, sizeof *wait);
    uint32_t keyspace = 0;
    wait->began_us = resp_now_us(client->resp);
    client->task.work = wait;
    client->task.end_work = free;
    if (!read_wait(client, wait) || !client_keyspace(client, &keyspace))
        return;
    continue_wait(client);
}

const struct command wait_commands[] = {
    {"wait", NULL, 3, 0, .serve = handle_wait, .syntax = "count timeout",
     .summary = "Return the number of other replicas that store every acknowledged write"},
    {"waitaof", NULL, 4, 0, .serve = handle_waitaof, .syntax = "numlocal numreplicas timeout",
     .summary = "Sync all acknowledged writes to the disks of the primary and its replicas"},
    {0},
};
