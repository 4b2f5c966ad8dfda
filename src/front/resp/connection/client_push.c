#include "front/resp/connection/client_push.h"

static void evict(struct client *client, const char *reason)
{
    client_evict(client, reason);
    push_queue_clear(&client->stream.pushes_ahead);
    push_queue_clear(&client->stream.pushes_behind);
    client->stream.has_lost_output = true;
}

// The messages may use the memory that replies leave free, and always a quarter of all buffers.
static size_t push_bytes_max(const struct resp *resp)
{
    size_t quarter = resp->held_bytes_max / 4;
    size_t replies = resp->memory->used[USE_REPLIES];
    return replies < 2 * quarter ? 3 * quarter - replies : quarter;
}

// Disconnects the clients whose backlog is at least `bytes_min`, until the messages need only
// `target_bytes`. Returns the largest backlog that remains.
static size_t evict_backlogs(struct resp *resp, size_t bytes_min, size_t target_bytes)
{
    size_t largest = 0;
    for (struct list *at = resp->clients.next; at != &resp->clients; at = at->next) {
        struct client *client = LIST_ITEM(at, struct client, link);
        size_t backlog = client_push_bytes(client);
        if (backlog >= bytes_min && resp->memory->used[USE_PUSHES] > target_bytes)
            evict(client,
                  "the clients' buffers are full, and it reads its push messages too slowly");
        else if (backlog > largest)
            largest = backlog;
    }
    return largest;
}

void clients_limit_pushes(struct resp *resp)
{
    const size_t *used = &resp->memory->used[USE_PUSHES];
    if (*used <= push_bytes_max(resp))
        return;
    size_t target_bytes = push_bytes_max(resp) / 8 * 7;
    for (size_t largest = SIZE_MAX; largest > 0 && *used > target_bytes;)
        largest = evict_backlogs(resp, largest - largest / 8, target_bytes);
}

struct push *clients_new_push(struct resp *resp, struct slice bytes)
{
    clients_limit_pushes(resp);
    return push_new(bytes, &resp->memory->used[USE_PUSHES]);
}

void client_push_shared(struct client *client, struct push *push)
{
    struct client_stream *stream = &client->stream;
    if (client->closing == CLOSE_NOW)
        return;
    bool is_next = client_has_no_reply(client) && stream->pushes_behind.count == 0;
    push_queue_add(is_next ? &stream->pushes_ahead : &stream->pushes_behind, push);
    if (client_push_bytes(client) > CLIENT_NEWS_BYTES_MAX)
        evict(client, "it reads its push messages too slowly");
    client_schedule(client);
}

void client_push(struct client *client, struct slice bytes)
{
    if (bytes.length == 0)
        return;
    struct push *push = clients_new_push(client->resp, bytes);
    client_push_shared(client, push);
    push_release(push);
}

void client_order_pushes(struct client *client)
{
    if (client->stream.pushes_behind.count == 0)
        return;
    push_queue_drain(&client->stream.pushes_behind, &client->out.bytes);
    client->stream.fresh = client->out.bytes.length;
}
