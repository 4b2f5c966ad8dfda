#include "front/resp/admin/client_timeouts.h"

#include "front/resp/keys/batch.h"
#include "front/resp/pubsub/topics.h"

enum { HANDSHAKE_TIMEOUT_US = 10 * 1000 * 1000 };

static bool has_stalled_handshake(const struct client *client)
{
    const struct resp *resp = client->resp;
    return client_is_encrypted(client) &&
           resp->run_us >= client->profile.since_us + HANDSHAKE_TIMEOUT_US &&
           !resp->net.ops->is_established(client->stream.socket);
}

// Subscribers, monitors and blocked clients are exempt, as in Redis. So is a client whose command
// waits for this node, for example in the socket during a pause of the process.
static bool has_idled_too_long(const struct client *client)
{
    const struct resp *resp = client->resp;
    uint64_t timeout_us = (uint64_t)resp->settings.idle_timeout_s * 1000 * 1000;
    if (timeout_us == 0 || resp->run_us <= client->stream.moved_us + timeout_us ||
        client->port == PORT_SENTINEL)
        return false;
    bool listens =
        !list_empty(&client->subscriber->subscriptions) || !list_empty(&client->monitor_link);
    bool awaits_reply = client->task.under_way || client->task.is_delayed ||
                        client->batch->count > 0 || client->query != NULL;
    return !listens && !awaits_reply && client->stream.ops->unread(client->stream.socket) == 0;
}

void client_timeouts_check(struct resp *resp)
{
    if ((!resp->net.is_encrypted && resp->settings.idle_timeout_s == 0) ||
        host_was_long_busy(resp->host))
        return;
    for (struct list *at = resp->clients.next; at != &resp->clients; at = at->next) {
        struct client *client = LIST_ITEM(at, struct client, link);
        if (client_is_http(client))
            continue;
        if (has_stalled_handshake(client))
            client_evict(client, "it has not completed the TLS handshake in time");
        else if (has_idled_too_long(client))
            client_disconnect(client);
    }
}
