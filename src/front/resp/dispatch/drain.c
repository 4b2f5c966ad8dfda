#include "front/resp/dispatch/drain.h"

#include "base/rule.h"
#include "core/map/next_members.h"
#include "front/resp/admin/saves.h"
#include "front/resp/keys/batch.h"
#include "front/resp/keys/pop_tracker.h"

enum { DRAIN_US_MAX = PENDING_POP_TIMEOUT_MS * 1000 };

// --- the node's own clients

static void hold_batches(struct resp *resp, enum batch_hold hold)
{
    bool is_stricter = hold > resp->hold;
    resp->hold = hold;
    for (struct list *at = resp->clients.next; is_stricter && at != &resp->clients; at = at->next)
        if (batch_is_held(LIST_ITEM(at, struct client, link)))
            batch_cancel(LIST_ITEM(at, struct client, link));
}

// Returns whether the held commands have no request in flight, and all pops are confirmed.
static bool are_clients_drained(const struct resp *resp)
{
    for (struct list *at = resp->clients.next; at != &resp->clients; at = at->next) {
        const struct client *client = LIST_ITEM(at, struct client, link);
        if (client->task.asked > 0 && batch_is_held(client))
            return false;
    }
    return pop_tracker_is_idle(resp->pop_tracker);
}

// --- the stops of other members

static bool redelivers(const struct map_keyspace *keyspace)
{
    return keyspace->keyspace.options.pops == POPS_REDELIVER;
}

static bool stops_need_permits(const struct cluster_map *map)
{
    for (unsigned i = 0; i < map->keyspace_count; i++)
        if (redelivers(&map->keyspaces[i]))
            return true;
    return false;
}

// A member that has exited stays in this set until the map names its next process.
static node_set other_stopping_members(const struct resp *resp, node_id self)
{
    const struct cluster_map *map = host_map(resp->host);
    const struct health *health = host_health(resp->host);
    node_set nodes = 0;
    for (unsigned i = 0; i < map->node_count; i++)
        if (health->members[map->nodes[i].id].status.gateway.is_stopping)
            nodes |= node_bit(map->nodes[i].id);
    return nodes & ~node_bit(self);
}

// Returns whether confirmations will no longer commit once these members have stopped.
static bool pops_depend_on(const struct resp *resp, node_set stopping)
{
    const struct cluster_map *map = host_map(resp->host);
    node_set live = cluster_map_live(map);
    node_set staying = host_health(resp->host)->reporting & ~stopping;
    if (!cluster_map_is_quorum(map, staying))
        return true;
    for (unsigned i = 0; i < map->keyspace_count; i++) {
        const struct map_keyspace *keyspace = &map->keyspaces[i];
        for (unsigned j = 0; j < keyspace->set_count && redelivers(keyspace); j++) {
            node_set replicas = keyspace->sets[j].in_sync & live;
            if ((replicas & stopping) != 0 &&
                node_set_count(replicas & staying) <
                    cluster_map_min_in_sync(map, &keyspace->keyspace, keyspace->sets[j].in_sync))
                return true;
        }
    }
    return false;
}

// --- this node's stop or removal

static bool is_stop_permitted(const struct resp *resp)
{
    const struct map_node *self = resp_own_member(resp);
    if (self == NULL || !stops_need_permits(host_map(resp->host)) || !RULE(AWAIT_PERMITS))
        return true;
    const struct health *health = host_health(resp->host);
    // The last report of a member that has stopped stays current for a lease.
    node_set others =
        health_gateways(health) & cluster_map_live(host_map(resp->host)) & ~node_bit(self->id);
    for (node_id id = node_set_first(others); id != NODE_NONE; id = node_set_after(others, id))
        if (!node_set_has(health->members[id].status.gateway.permitted_stops, self->id))
            return false;
    return true;
}

static void continue_stop(struct drain *drain, struct resp *resp)
{
    bool is_overdue = resp->run_us >= drain->stop_us;
    bool can_wait = !is_overdue && !resp_is_cut_off(resp) && host_failure(resp->host) == ERR_OK;
    if (can_wait && !(are_clients_drained(resp) && is_stop_permitted(resp)) && RULE(DRAIN_POPS))
        return;
    if (saves_delay_stop(resp, is_overdue))
        return;
    drain->stop_us = 0;
    host_stop(resp->host);
}

// Returns whether only this node's clients delay its removal.
static bool is_removal_due(const struct resp *resp, const struct map_node *self)
{
    const struct cluster_map *map = host_map(resp->host);
    return next_members_is_removable(map, self) &&
           !health_delays_removals(host_health(resp->host), map);
}

static void update_member(struct drain *drain, struct resp *resp, const struct map_node *self)
{
    if (!is_removal_due(resp, self))
        drain->removal_us = 0;
    else if (drain->removal_us == 0)
        drain->removal_us = resp->run_us + DRAIN_US_MAX;
    node_set stopping = other_stopping_members(resp, self->id);
    // A node that is cut off can finish nothing, and its clients must learn of the outage.
    bool can_hold = !resp_is_cut_off(resp);
    // A broken link to the coordinator can postpone a removal for as long as it lasts.
    bool is_leaving =
        can_hold && drain->removal_us != 0 && resp->run_us < drain->removal_us + DRAIN_US_MAX;
    bool needs_stopping = can_hold && stopping != 0 && pops_depend_on(resp, stopping);
    if (is_leaving)
        hold_batches(resp, HOLD_WRITES);
    else
        hold_batches(resp, resp->is_stopping || needs_stopping ? HOLD_POPS : HOLD_NOTHING);
    bool is_draining = (is_leaving || needs_stopping) && !are_clients_drained(resp);
    const struct gateway_report report = {
        .serves_clients =
            drain->removal_us == 0 || (is_draining && resp->run_us < drain->removal_us),
        .is_stopping = resp->is_stopping && stops_need_permits(host_map(resp->host)),
        .permitted_stops = needs_stopping && is_draining ? 0 : stopping};
    host_report_gateway(resp->host, report);
}

void drain_update(struct drain *drain, struct resp *resp)
{
    const struct map_node *self = resp_own_member(resp);
    if (self != NULL)
        update_member(drain, resp, self);
    if (drain->stop_us != 0)
        continue_stop(drain, resp);
}

void drain_begin_stop(struct drain *drain, struct resp *resp)
{
    resp->is_stopping = true;
    drain->stop_us = resp_now_us(resp) + DRAIN_US_MAX;
    if (resp->hold == HOLD_NOTHING)
        hold_batches(resp, HOLD_POPS);
    drain_update(drain, resp);
}
