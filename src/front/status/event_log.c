#include "front/status/event_log.h"

#include <stdarg.h>
#include <stdio.h>

// The arguments of one call to event_log_update.
struct update {
    struct event_log *event_log;
    const struct cluster_map *map;
    uint64_t wall_ms;
    bool is_late;
};

const char *cluster_event_kind_name(enum cluster_event_kind kind)
{
    static const char *const names[CLUSTER_EVENT_KIND_COUNT] = {
        [CLUSTER_EVENT_STARTED] = "started",
        [CLUSTER_EVENT_JOINED] = "joined",
        [CLUSTER_EVENT_LEAVING] = "leaving",
        [CLUSTER_EVENT_REMOVED] = "removed",
        [CLUSTER_EVENT_DOWN] = "down",
        [CLUSTER_EVENT_REPLACED] = "replaced",
        [CLUSTER_EVENT_UP] = "up",
        [CLUSTER_EVENT_FAILED] = "failed",
        [CLUSTER_EVENT_RECOVERED] = "recovered",
        [CLUSTER_EVENT_IN_SYNC] = "in_sync",
        [CLUSTER_EVENT_KEYSPACE_CREATED] = "keyspace_made",
        [CLUSTER_EVENT_KEYSPACE_CHANGED] = "keyspace_changed",
        [CLUSTER_EVENT_KEYSPACE_DELETED] = "keyspace_deleted",
        [CLUSTER_EVENT_LEASE_CHANGED] = "lease_changed",
        [CLUSTER_EVENT_TIME_LIMIT_CHANGED] = "time_limit_changed",
        [CLUSTER_EVENT_RESTARTED] = "restarted",
        [CLUSTER_EVENT_VOTERS_CHANGED] = "voters_changed",
        [CLUSTER_EVENT_ZONE_CHANGED] = "zone_changed",
        [CLUSTER_EVENT_PRIMARY_CHANGED] = "primary_changed",
    };
    return names[kind];
}

const char *down_reason_text(enum down_reason reason)
{
    static const char *const texts[DOWN_REASON_COUNT] = {
        [DOWN_UNKNOWN] = "it has stopped or is unreachable",
        [DOWN_SILENT] = "it has stopped or is unreachable, and its lease expired",
        [DOWN_STOPPED] = "it was shut down",
        [DOWN_STUCK] = "it did not acknowledge writes in time",
        [DOWN_BROKEN_LINK] = "its network link to another node is broken",
        [DOWN_SLOW_DISK] = "its disk is slow",
        [DOWN_SLOW_LINK] = "its network link to another node has become slow",
        [DOWN_CANNOT_REPLICATE] = "its writes did not reach a majority of the replicas",
    };
    return texts[reason];
}

const struct cluster_event *event_log_get(const struct event_log *event_log, uint64_t number)
{
    if (number == 0 || number > event_log->last || event_log->last - number >= EVENT_LOG_MAX)
        return NULL;
    return &event_log->events[number % EVENT_LOG_MAX];
}

__attribute__((format(printf, 4, 5))) static void record(const struct update *update,
                                                         enum cluster_event_kind kind, node_id node,
                                                         const char *format, ...)
{
    struct event_log *event_log = update->event_log;
    uint64_t number = ++event_log->last;
    struct cluster_event *event = &event_log->events[number % EVENT_LOG_MAX];
    *event = (struct cluster_event){.number = number,
                                    .time_ms = update->wall_ms,
                                    .is_late = update->is_late,
                                    .kind = kind,
                                    .node = node};
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(event->text, sizeof event->text, format, arguments);
    va_end(arguments);
}

static void record_state(const struct update *update, node_id id, enum node_state before,
                         const struct map_node *node)
{
    if (node->state == NODE_FAILED)
        record(update, CLUSTER_EVENT_FAILED, id, "Node %u is in a drill: its replicas are offline.",
               id);
    else if (node->state == NODE_DOWN)
        record(update, CLUSTER_EVENT_DOWN, id, "Node %u is down: %s.", id,
               down_reason_text(node->down_reason));
    else if (before == NODE_FAILED)
        record(update, CLUSTER_EVENT_RECOVERED, id, "Node %u recovered from a drill.", id);
    else
        record(update, CLUSTER_EVENT_UP, id, "Node %u is up again.", id);
}

static struct event_log_node describe(const struct map_node *node, uint64_t wall_ms)
{
    struct event_log_node described = {.store_id = node->store_id,
                                       .incarnation = node->incarnation,
                                       .state = node->state,
                                       .leaving = node->leaving,
                                       .replaced = node->replaced,
                                       .since_ms = wall_ms};
    memcpy(described.zone, node->zone, sizeof described.zone);
    return described;
}

static void compare_node(const struct update *update, node_id id)
{
    struct event_log_node *seen = &update->event_log->nodes[id];
    const struct map_node *node = cluster_map_node(update->map, id);
    struct event_log_node before = *seen;
    struct event_log_node none = {0};
    struct event_log_node now = node != NULL ? describe(node, update->wall_ms) : none;
    if (before.store_id != 0 && now.store_id != before.store_id)
        record(update, CLUSTER_EVENT_REMOVED, id, "Node %u was removed from the cluster.", id);
    if (now.store_id == 0) {
        *seen = none;
        return;
    }
    if (now.store_id != before.store_id) {
        record(update, CLUSTER_EVENT_JOINED, id, "Node %u joined the cluster.", id);
        before = (struct event_log_node){.store_id = now.store_id};
    } else if (now.incarnation != before.incarnation && now.state == before.state) {
        record(update, CLUSTER_EVENT_RESTARTED, id, "Node %u was restarted.", id);
    }
    if (now.zone[0] != '\0' && strcmp(now.zone, before.zone) != 0)
        record(update, CLUSTER_EVENT_ZONE_CHANGED, id, "Node %u is in zone \"%s\".", id, now.zone);
    else if (strcmp(now.zone, before.zone) != 0)
        record(update, CLUSTER_EVENT_ZONE_CHANGED, id, "Node %u no longer has a zone.", id);
    if (now.state != before.state)
        record_state(update, id, before.state, node);
    else if (before.since_ms != 0)
        now.since_ms = before.since_ms;
    if (now.leaving && !before.leaving)
        record(update, CLUSTER_EVENT_LEAVING, id,
               "Node %u is being removed: other nodes are taking over its data.", id);
    if (now.replaced && !before.replaced)
        record(update, CLUSTER_EVENT_REPLACED, id,
               "Node %u has been down too long: other nodes are taking over its replicas.", id);
    *seen = now;
}

static const char *reason_for_losing_vote(const struct map_node *node)
{
    if (node == NULL || node->leaving)
        return "it is being removed";
    if (node->state == NODE_DOWN)
        return "it is down";
    return "the voters were rebalanced";
}

static void compare_voters(const struct update *update)
{
    node_set changed = update->event_log->voters ^ update->map->voters;
    for (node_id id = node_set_first(changed); id != NODE_NONE; id = node_set_after(changed, id)) {
        if (node_set_has(update->map->voters, id))
            record(update, CLUSTER_EVENT_VOTERS_CHANGED, id, "Node %u is now a voter.", id);
        else
            record(update, CLUSTER_EVENT_VOTERS_CHANGED, id, "Node %u is no longer a voter: %s.",
                   id, reason_for_losing_vote(cluster_map_node(update->map, id)));
    }
}

static const struct keyspace *previous_keyspace(const struct event_log *event_log, uint32_t id)
{
    for (unsigned i = 0; i < event_log->keyspace_count; i++) {
        if (event_log->keyspaces[i].id == id)
            return &event_log->keyspaces[i];
    }
    return NULL;
}

static void compare_keyspace(const struct update *update, const struct keyspace *now)
{
    const struct keyspace *before = previous_keyspace(update->event_log, now->id);
    if (now->id >= update->event_log->next_keyspace_id)
        record(update, CLUSTER_EVENT_KEYSPACE_CREATED, NODE_NONE, "Keyspace \"%s\" was created.",
               now->name);
    else if (before != NULL && (now->strategy != before->strategy ||
                                now->replication_factor != before->replication_factor)) {
        if (now->strategy == STRATEGY_FULL)
            record(update, CLUSTER_EVENT_KEYSPACE_CHANGED, NODE_NONE,
                   "Keyspace \"%s\" now places every key on every node.", now->name);
        else
            record(update, CLUSTER_EVENT_KEYSPACE_CHANGED, NODE_NONE,
                   "Keyspace \"%s\" now has a replication factor of %u.", now->name,
                   now->replication_factor);
    } else if (before != NULL && now->min_in_sync != before->min_in_sync) {
        record(update, CLUSTER_EVENT_KEYSPACE_CHANGED, NODE_NONE,
               now->has_auto_minimum ? "The automatic min-in-sync of keyspace \"%s\" is now %u."
                                     : "The min-in-sync setting of keyspace \"%s\" is now %u.",
               now->name, now->min_in_sync);
    } else if (before != NULL && now->primaries != before->primaries) {
        record(update, CLUSTER_EVENT_KEYSPACE_CHANGED, NODE_NONE,
               now->primaries == PRIMARIES_ONE
                   ? "Keyspace \"%s\" now has one primary for all slots."
                   : "Keyspace \"%s\" now spreads its primaries over all nodes.",
               now->name);
    } else if (before != NULL &&
               keyspace_options_differences(&now->options, &before->options) != 0) {
        record(update, CLUSTER_EVENT_KEYSPACE_CHANGED, NODE_NONE,
               "The options of keyspace \"%s\" were changed.", now->name);
    }
}

static node_set previous_primaries(const struct event_log *event_log, uint32_t id)
{
    const struct keyspace *before = previous_keyspace(event_log, id);
    return before == NULL ? 0 : event_log->primaries[before - event_log->keyspaces];
}

// A keyspace that has no primary keeps its last ones, with which the next ones are compared.
static node_set current_primaries(const struct event_log *event_log,
                                  const struct map_keyspace *keyspace)
{
    node_set primaries = 0;
    for (unsigned i = 0; i < keyspace->set_count; i++)
        primaries |= node_bit(keyspace->sets[i].primary);
    return primaries != 0 ? primaries : previous_primaries(event_log, keyspace->keyspace.id);
}

static void compare_primaries(const struct update *update, const struct map_keyspace *keyspace)
{
    const char *name = keyspace->keyspace.name;
    node_set before = previous_primaries(update->event_log, keyspace->keyspace.id);
    node_set now = current_primaries(update->event_log, keyspace);
    node_id first = node_set_first(now);
    if (before == 0 || now == before)
        return;
    if (node_set_count(now) == 1)
        record(update, CLUSTER_EVENT_PRIMARY_CHANGED, first,
               "Node %u is now the primary of keyspace \"%s\".", first, name);
    else
        record(update, CLUSTER_EVENT_PRIMARY_CHANGED, NODE_NONE,
               "The primaries of keyspace \"%s\" are now on %u nodes.", name, node_set_count(now));
}

static void record_deleted_keyspaces(const struct update *update)
{
    static const char sentence[] = "Keyspace \"%s\" was deleted.";
    const struct event_log *event_log = update->event_log;
    for (unsigned i = 0; i < event_log->keyspace_count; i++)
        if (cluster_map_keyspace(update->map, event_log->keyspaces[i].id) == NULL)
            record(update, CLUSTER_EVENT_KEYSPACE_DELETED, NODE_NONE, sentence,
                   event_log->keyspaces[i].name);
    for (unsigned i = 0; i < event_log->optimistic_count; i++)
        if (cluster_map_optimistic(update->map, event_log->optimistic[i].id) == NULL)
            record(update, CLUSTER_EVENT_KEYSPACE_DELETED, NODE_NONE, sentence,
                   event_log->optimistic[i].name);
}

static void compare_keyspaces(const struct update *update)
{
    struct event_log *event_log = update->event_log;
    const struct cluster_map *map = update->map;
    record_deleted_keyspaces(update);
    for (unsigned i = 0; i < map->keyspace_count; i++) {
        if (keyspace_is_reserved(map->keyspaces[i].keyspace.name))
            continue;
        compare_keyspace(update, &map->keyspaces[i].keyspace);
        compare_primaries(update, &map->keyspaces[i]);
    }
    for (unsigned i = 0; i < map->optimistic_count; i++) {
        if (map->optimistic[i].id >= event_log->next_keyspace_id && !map->optimistic[i].has_owner)
            record(update, CLUSTER_EVENT_KEYSPACE_CREATED, NODE_NONE,
                   "Keyspace \"%s\" was created.", map->optimistic[i].name);
    }
}

static void remember_keyspaces(struct event_log *event_log, const struct cluster_map *map)
{
    node_set primaries[KEYSPACES_MAX] = {0};
    for (unsigned i = 0; i < map->keyspace_count; i++)
        primaries[i] = current_primaries(event_log, &map->keyspaces[i]);
    memcpy(event_log->primaries, primaries, sizeof primaries);
    for (unsigned i = 0; i < map->keyspace_count; i++)
        event_log->keyspaces[i] = map->keyspaces[i].keyspace;
    event_log->keyspace_count = map->keyspace_count;
    memcpy(event_log->optimistic, map->optimistic, sizeof event_log->optimistic);
    event_log->optimistic_count = map->optimistic_count;
    event_log->next_keyspace_id = map->next_keyspace_id;
    event_log->lease_ms = map->lease_ms;
    event_log->time_limit_ms = cluster_map_time_limit_ms(map);
}

static void update_moves(const struct update *update)
{
    struct event_log *event_log = update->event_log;
    uint64_t before = event_log->moves_left;
    shares_count(&event_log->shares, update->map);
    uint64_t left = shares_awaited_by(&event_log->shares, cluster_map_live(update->map));
    if (left == 0 && before > 0)
        record(update, CLUSTER_EVENT_IN_SYNC, NODE_NONE, "All nodes that are up are in sync.");
    event_log->moves_left = left;
    event_log->moves_most = left > event_log->moves_most ? left : event_log->moves_most;
    if (left == 0)
        event_log->moves_most = 0;
}

static void begin(const struct update *update, node_id self)
{
    for (unsigned i = 0; i < update->map->node_count; i++) {
        const struct map_node *node = &update->map->nodes[i];
        update->event_log->nodes[node->id] = describe(node, update->wall_ms);
    }
    if (self != NODE_NONE)
        record(update, CLUSTER_EVENT_STARTED, self, "Node %u started. Its event log begins here.",
               self);
}

void event_log_update(struct event_log *event_log, const struct cluster_map *map, node_id self,
                      bool has_lease, uint64_t wall_ms)
{
    struct update update = {.event_log = event_log, .map = map, .wall_ms = wall_ms};
    if (map->epoch == event_log->epoch)
        return;
    if (event_log->epoch == 0) {
        begin(&update, self);
    } else {
        update.is_late = !has_lease && (!event_log->had_lease ||
                                        node_set_has(cluster_map_in_state(map, NODE_DOWN), self));
        for (node_id id = 1; id <= NODES_MAX; id++)
            compare_node(&update, id);
        compare_voters(&update);
        compare_keyspaces(&update);
        if (map->lease_ms != event_log->lease_ms)
            record(&update, CLUSTER_EVENT_LEASE_CHANGED, NODE_NONE,
                   "The lease length is now %u ms.", map->lease_ms);
        if (cluster_map_time_limit_ms(map) != event_log->time_limit_ms)
            record(&update, CLUSTER_EVENT_TIME_LIMIT_CHANGED, NODE_NONE,
                   "The time limit of commands is now %u ms.", cluster_map_time_limit_ms(map));
    }
    update_moves(&update);
    remember_keyspaces(event_log, map);
    event_log->voters = map->voters;
    event_log->had_lease |= has_lease;
    event_log->epoch = map->epoch;
}
