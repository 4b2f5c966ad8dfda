#include "front/resp/withdrawal.h"

#include "base/log.h"
#include "front/resp/client.h"

enum {
    // For the default lease. The router starts to fail requests slightly later.
    PATIENCE_US = 300 * 1000,
    // How long a client may take to read its last replies.
    CLOSING_US = 500 * 1000
};

// --- the decision

static bool is_quorum(const struct cluster_map *map, node_set nodes)
{
    return 2 * node_set_count(nodes & map->voters) > node_set_count(map->voters);
}

// If the whole cluster is down, an error that says so is more useful than a refused connection.
static bool others_may_serve(const struct resp *resp)
{
    const struct cluster_map *map = host_map(resp->host);
    const struct map_node *self = resp_own_member(resp);
    if (self == NULL)
        return false;
    const struct health *health = host_health(resp->host);
    node_set running = resp_possibly_running(resp);
    if (self->state != NODE_UP)
        return is_quorum(map, running);
    return is_quorum(map, running & (health_unheard(health, map, self->id, resp->run_us) |
                                     health_unreachable(health, self->id)));
}

static bool must_withdraw(struct resp *resp)
{
    struct withdrawal *withdrawal = &resp->withdrawal;
    const struct cluster_map *map = host_map(resp->host);
    if (map == NULL || host_is_serving(resp->host)) {
        withdrawal->stalled_us = 0;
        return false;
    }
    if (withdrawal->stalled_us == 0)
        withdrawal->stalled_us = resp->run_us;
    return resp->run_us - withdrawal->stalled_us >= cluster_map_paced_us(map, PATIENCE_US) &&
           others_may_serve(resp);
}

static bool stores_optimistic_database(const struct resp *resp)
{
    const struct cluster_map *map = host_map(resp->host);
    struct database database;
    for (uint32_t i = 0; i < database_count(map); i++)
        if (database_find(resp->host, i, &database) && database.is_here &&
            keyspace_mode(map, database.keyspace) == MODE_OPTIMISTIC)
            return true;
    return false;
}

// --- the clients

// A client that has connected to the withdrawn node may still select an optimistic database.
static bool must_leave(const struct client *client, bool is_new_withdrawal)
{
    const struct resp *resp = client->resp;
    if (resp->withdrawal.refuses_connections || !list_empty(&client->subscriptions) ||
        client->tracking != NULL)
        return true;
    return is_new_withdrawal &&
           keyspace_mode(host_map(resp->host), client_keyspace_id(client)) != MODE_OPTIMISTIC;
}

static void dismiss(struct client *client)
{
    client->dismissed_us = client->resp->run_us;
    client->ends_when_idle = true;
    batch_abandon(client);
    client_schedule(client);
}

static void dismiss_clients(struct resp *resp, bool is_new_withdrawal)
{
    for (struct list *at = resp->clients.next; at != &resp->clients; at = at->next) {
        struct client *client = LIST_ITEM(at, struct client, link);
        if (client->dismissed_us == 0 && must_leave(client, is_new_withdrawal))
            dismiss(client);
        else if (client->dismissed_us != 0 && resp->run_us - client->dismissed_us >= CLOSING_US)
            client_disconnect(client);
    }
}

void withdrawal_update(struct resp *resp)
{
    struct withdrawal *withdrawal = &resp->withdrawal;
    bool was_active = withdrawal->is_active;
    withdrawal->is_active = must_withdraw(resp);
    withdrawal->refuses_connections = withdrawal->is_active && !stores_optimistic_database(resp);
    if (withdrawal->is_active && !was_active)
        log_line(LOG_WARNING, "disconnecting Redis clients, so that they use another node: this "
                              "node is cut off from the cluster or marked as down");
    else if (was_active && !withdrawal->is_active)
        log_line(LOG_INFO, "accepting Redis clients again");
    if (withdrawal->is_active)
        dismiss_clients(resp, !was_active);
}
