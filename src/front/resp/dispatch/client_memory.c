#include "front/resp/dispatch/client_memory.h"

#include "front/resp/connection/client_socket.h"
#include "front/resp/keys/batch.h"
#include "front/resp/keys/transaction.h"
#include "front/resp/pubsub/broker.h"
#include "front/resp/pubsub/topics.h"

enum {
    STALLED_US = 3 * 1000 * 1000,
    LONG_RUN_US = STALLED_US / 2,
    FULL_US_MAX = 20 * 1000 * 1000,
    // The replies to commands that were already submitted can exceed the limit by this factor.
    EXCESS_FACTOR_MAX = 8,
    // A client that holds less than this part of the limit is not worth disconnecting early.
    SMALL_SHARE_DIVISOR = 1024
};

void client_memory_count(struct client *client)
{
    size_t held = client->stream.in.capacity + client->out.bytes.capacity +
                  client->stream.news.capacity + client->profile.name.capacity +
                  client->profile.library.capacity + client->profile.library_version.capacity +
                  client->subscriber->bytes + command_reader_held(&client->reader) +
                  client_socket_held(client) + transaction_held(client) +
                  batch_held(client->batch) +
                  (client->query != NULL ? client->query->body.capacity : 0);
    client->resp->held_bytes += held - client->profile.held;
    client->profile.held = held;
}

// Returns whether the client holds much memory that only the client itself can release.
static bool is_stalled(const struct client *client)
{
    const struct resp *resp = client->resp;
    bool has_unread_replies =
        client->stream.sent < client->out.bytes.length && !client->stream.writable;
    bool waits_for_node = client->task.asked > 0 || !list_empty(&client->turn);
    return client->profile.held >= resp->held_bytes_max / SMALL_SHARE_DIVISOR &&
           (has_unread_replies || !waits_for_node) &&
           resp->run_us >= client->stream.moved_us + STALLED_US &&
           resp->run_us >= resp->long_run_end_us + STALLED_US;
}

static struct client *find_largest(struct resp *resp, bool only_stalled)
{
    struct client *largest = NULL;
    for (struct list *at = resp->clients.next; at != &resp->clients; at = at->next) {
        struct client *client = LIST_ITEM(at, struct client, link);
        if ((largest == NULL || client->profile.held > largest->profile.held) &&
            (!only_stalled || is_stalled(client)))
            largest = client;
    }
    return largest;
}

struct client *client_memory_find_excess(struct resp *resp)
{
    if (!client_memory_is_full(resp)) {
        resp->full_us = 0;
        return NULL;
    }
    if (resp->full_us == 0)
        resp->full_us = resp->run_us;
    // I/O threads get the replies only at the end of a run, so no client could read them earlier.
    uint64_t now_us = resp_now_us(resp);
    if (now_us >= resp->run_us + LONG_RUN_US)
        resp->long_run_end_us = now_us;
    bool is_urgent = resp->run_us - resp->full_us >= FULL_US_MAX ||
                     resp->held_bytes / EXCESS_FACTOR_MAX > resp->held_bytes_max;
    // After a long turn, all clients look stalled.
    struct client *client =
        is_urgent || !host_was_long_busy(resp->host) ? find_largest(resp, !is_urgent) : NULL;
    if (client != NULL)
        incidents_note_disconnection(
            client, is_urgent
                        ? "the clients' buffers are full, and its own are the largest"
                        : "the clients' buffers are full, and it has stopped reading or sending");
    return client;
}
