#include "front/resp/dispatch/withdrawal.h"

#include "base/log.h"
#include "base/rule.h"
#include "front/resp/connection/client.h"
#include "front/resp/keys/batch.h"
#include "front/resp/keys/transaction.h"
#include "front/resp/pubsub/keyspace_events.h"
#include "front/resp/pubsub/topics.h"

enum {
    // For the default lease. The router starts to fail requests slightly later.
    PATIENCE_US = 300 * 1000,
    // For a node that was marked as down for its silence, but can reach a quorum again.
    REJOINING_US = 3 * 1000 * 1000,
    // How long a client may take to read its last replies.
    CLOSING_US = 500 * 1000
};

// --- the decision

static bool is_rejoining(const struct map_node *self)
{
    return self->state == NODE_DOWN && self->down_reason != DOWN_BROKEN_LINK &&
           self->down_reason != DOWN_SLOW_DISK && self->down_reason != DOWN_SLOW_LINK &&
           self->down_reason != DOWN_CANNOT_REPLICATE;
}

// If the whole cluster is down, an error that says so is more useful than a refused connection.
static bool others_serve_sooner(const struct resp *resp, uint64_t stall_us)
{
    const struct cluster_map *map = host_map(resp->host);
    const struct map_node *self = resp_own_member(resp);
    if (self == NULL)
        return false;
    node_set running = resp_possibly_running(resp);
    node_set unreachable =
        agreement_silent(host_agreement(resp->host), SILENCE_UNHEARD, resp->run_us) |
        health_unreachable(host_health(resp->host), self->id);
    if (cluster_map_is_quorum(map, running & unreachable))
        return true;
    if (is_rejoining(self) && !resp->is_withdrawn &&
        stall_us < cluster_map_paced_us(map, REJOINING_US))
        return false;
    return self->state != NODE_UP && cluster_map_is_quorum(map, running);
}

static bool must_withdraw(struct resp *resp)
{
    struct withdrawal *withdrawal = resp->withdrawal;
    const struct cluster_map *map = host_map(resp->host);
    if (map == NULL || host_is_serving(resp->host)) {
        resp->stalled_us = 0;
        return false;
    }
    const struct agreement *agreement = host_agreement(resp->host);
    if (agreement->abstains)
        return resp->is_withdrawn || host_has_left(resp->host);
    // After a pause or a long turn, the node needs time to hear from the others again.
    if (resp->stalled_us == 0 || withdrawal->pauses != resp->pauses ||
        agreement->busy.turn_us[agreement_self(agreement)] > resp->stalled_us)
        resp->stalled_us = resp->run_us;
    withdrawal->pauses = resp->pauses;
    uint64_t stall_us = resp->run_us - resp->stalled_us;
    if (!resp->is_withdrawn && stall_us < cluster_map_paced_us(map, PATIENCE_US))
        return false;
    if (others_serve_sooner(resp, stall_us)) {
        withdrawal->needed_us = resp->run_us;
        return true;
    }
    // The node hears from the others again before it has their map and a lease.
    return resp->is_withdrawn && RULE(STAY_WITHDRAWN) &&
           cluster_map_is_quorum(map, resp_possibly_running(resp)) &&
           resp->run_us - withdrawal->needed_us < cluster_map_paced_us(map, REJOINING_US);
}

static bool stores_optimistic_database(const struct resp *resp)
{
    const struct cluster_map *map = host_map(resp->host);
    struct database database;
    for (unsigned i = 0; i < map->optimistic_count; i++)
        if (database_of_keyspace(resp->host, map->optimistic[i].id, &database) && database.is_here)
            return true;
    return false;
}

// --- the clients

static bool is_briefly_absent(const struct resp *resp)
{
    if (host_is_serving(resp->host) || resp->is_withdrawn || resp_own_member(resp) == NULL ||
        resp_has_lasted(resp, resp->stalled_us))
        return false;
    return resp_live_id(resp) == NODE_NONE || (!lease_is_held(&host_agreement(resp->host)->lease) &&
                                               !strong_is_resuming(host_strong(resp->host)));
}

static bool awaits_keyspace_events(const struct client *client, enum topic_kind kind)
{
    for (size_t i = 1; i < client_argument_count(client) && client_has_token(client); i++)
        if (topics_would_notify(client->subscriber->topics, kind, client_argument(client, i)))
            return !keyspace_events_prepare(client->resp);
    return false;
}

// The node disconnects its subscribers once all members are known to send it their messages, and
// once the primaries that it polls have begun to keep their keyspace events.
static bool subscribes_too_early(const struct client *client, uint64_t held_us)
{
    const struct strong *strong = host_strong(client->resp->host);
    if (strong == NULL || client_argument_count(client) == 0 ||
        resp_has_lasted(client->resp, held_us))
        return false;
    bool has_patterns = client_argument_is(client, 0, "psubscribe");
    if (has_patterns || client_argument_is(client, 0, "subscribe"))
        return awaits_keyspace_events(client, has_patterns ? TOPIC_PATTERN : TOPIC_CHANNEL) ||
               strong_may_miss_messages(strong);
    return strong_may_miss_messages(strong) && client_argument_is(client, 0, "ssubscribe");
}

static bool needs_cluster(const struct client *client)
{
    const struct resp *resp = client->resp;
    if (client_argument_count(client) == 0 || client_is_http(client) || !client_has_token(client) ||
        client->port == PORT_SENTINEL)
        return false;
    const struct command *command =
        command_table_find(&resp->commands.table, client_argument(client, 0));
    if (command == NULL || (command->flags & NO_AUTH) != 0)
        return false;
    if (command->serve != NULL && (command->flags & (PUBLISHES | SUBSCRIBER)) != 0)
        return true;
    return ((command->flags & (READS | WRITES | SCRIPTED | IMMEDIATE)) != 0) &&
           keyspace_mode(host_map(resp->host), client_keyspace_id(client)) != MODE_OPTIMISTIC;
}

// Closing instead would hit a client again while it reconnects, which makes a Celery worker exit.
bool withdrawal_holds_command(struct client *client)
{
    const struct resp *resp = client->resp;
    uint64_t held_us = client->task.held_us;
    client->task.held_us = 0;
    if (held_us != 0 && client->stream.hung_up &&
        resp->run_us > held_us + host_map(resp->host)->lease_ms * UINT64_C(1000)) {
        client_dismiss(client); // it may have written through another node since (rule 37)
        return true;
    }
    if (!(resp->holds_commands || is_briefly_absent(resp) ||
          subscribes_too_early(client, held_us)) ||
        !needs_cluster(client))
        return false;
    client->task.held_us = held_us != 0 ? held_us : resp->run_us;
    client_delay(client);
    return true;
}

// A client that has connected to the withdrawn node may still select an optimistic database.
static bool must_leave(const struct client *client, bool is_new_withdrawal)
{
    const struct resp *resp = client->resp;
    if (client_is_http(client))
        return false;
    if (resp->withdrawal->refuses_connections || !list_empty(&client->subscriber->subscriptions) ||
        client->tracking != NULL)
        return true;
    return is_new_withdrawal &&
           keyspace_mode(host_map(resp->host), client_keyspace_id(client)) != MODE_OPTIMISTIC;
}

static void dismiss(struct client *client)
{
    transaction_write_ready(client);
    client_dismiss(client);
    batch_cancel(client);
}

static void dismiss_clients(struct resp *resp, bool is_new_withdrawal)
{
    for (struct list *at = resp->clients.next; at != &resp->clients; at = at->next) {
        struct client *client = LIST_ITEM(at, struct client, link);
        if (!client_is_dismissed(client) && must_leave(client, is_new_withdrawal))
            dismiss(client);
        else if (client_is_dismissed(client) &&
                 resp->run_us - client->stream.dismissed_us >= CLOSING_US)
            client_disconnect(client);
    }
}

// Returns whether some slots have too few live replicas, and collects their live learners.
static bool lacks_replicas(const struct cluster_map *map, node_set *learners)
{
    node_set live = cluster_map_live(map);
    bool lacks = false;
    *learners = 0;
    for (unsigned i = 0; i < map->keyspace_count; i++) {
        const struct map_keyspace *keyspace = &map->keyspaces[i];
        for (unsigned j = 0; j < keyspace->set_count; j++) {
            if (cluster_map_has_min_in_sync(map, &keyspace->keyspace, &keyspace->sets[j]))
                continue;
            lacks = true;
            *learners |= keyspace->sets[j].joining & live;
        }
    }
    return lacks;
}

void withdrawal_on_map(struct resp *resp)
{
    if (!lacks_replicas(host_map(resp->host), &resp->withdrawal->awaited_learners))
        resp->degraded_us = 0;
    else if (resp->degraded_us == 0)
        resp->degraded_us = resp->run_us;
}

// An outage does not count as lasting while the catch-up that will end it makes progress (rule 85).
static void follow_catch_up(struct resp *resp)
{
    struct withdrawal *withdrawal = resp->withdrawal;
    node_set learners = withdrawal->awaited_learners;
    uint64_t bytes = 0;
    for (node_id id = node_set_first(learners); id != NODE_NONE; id = node_set_after(learners, id))
        bytes += host_health(resp->host)->members[id].status.fetched_bytes;
    if (bytes > withdrawal->fetched_bytes)
        resp->degraded_us = resp->run_us;
    withdrawal->fetched_bytes = bytes;
}

void withdrawal_update(struct resp *resp)
{
    struct withdrawal *withdrawal = resp->withdrawal;
    bool was_active = resp->is_withdrawn;
    follow_catch_up(resp);
    resp->is_withdrawn = must_withdraw(resp);
    withdrawal->refuses_connections = resp->is_withdrawn && !stores_optimistic_database(resp);
    bool has_port = resp->ports[PORT_STANDALONE].is_open || resp->ports[PORT_CLUSTER].is_open;
    if (has_port && resp->is_withdrawn && !was_active && !host_agreement(resp->host)->abstains)
        log_line(LOG_WARNING, "disconnecting Redis clients, so that they use another node: this "
                              "node is cut off from the cluster or marked as down");
    else if (has_port && was_active && !resp->is_withdrawn)
        log_line(LOG_INFO, "accepting Redis clients again");
    if (resp->is_withdrawn)
        dismiss_clients(resp, !was_active);
}
