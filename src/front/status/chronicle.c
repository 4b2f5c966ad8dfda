#include "front/status/chronicle.h"

#include <stdarg.h>
#include <stdio.h>

// One look.
struct look {
    struct chronicle *chronicle;
    const struct cluster_map *map;
    uint64_t wall_ms;
};

const char *chronicle_kind_name(enum chronicle_kind kind)
{
    static const char *const names[CHRONICLE_KIND_COUNT] = {
        [CHRONICLE_STARTED] = "started",
        [CHRONICLE_JOINED] = "joined",
        [CHRONICLE_LEAVING] = "leaving",
        [CHRONICLE_REMOVED] = "removed",
        [CHRONICLE_DOWN] = "down",
        [CHRONICLE_REPLACED] = "replaced",
        [CHRONICLE_UP] = "up",
        [CHRONICLE_FAILED] = "failed",
        [CHRONICLE_RECOVERED] = "recovered",
        [CHRONICLE_IN_SYNC] = "in_sync",
        [CHRONICLE_KEYSPACE_MADE] = "keyspace_made",
        [CHRONICLE_KEYSPACE_CHANGED] = "keyspace_changed",
        [CHRONICLE_KEYSPACE_DELETED] = "keyspace_deleted",
        [CHRONICLE_LEASE_CHANGED] = "lease_changed",
    };
    return names[kind];
}

const struct chronicle_event *chronicle_event(const struct chronicle *chronicle, uint64_t number)
{
    if (number == 0 || number > chronicle->last || chronicle->last - number >= CHRONICLE_MAX)
        return NULL;
    return &chronicle->events[number % CHRONICLE_MAX];
}

__attribute__((format(printf, 4, 5))) static void
tell(const struct look *look, enum chronicle_kind kind, node_id node, const char *format, ...)
{
    struct chronicle *chronicle = look->chronicle;
    uint64_t number = ++chronicle->last;
    struct chronicle_event *event = &chronicle->events[number % CHRONICLE_MAX];
    *event = (struct chronicle_event){
        .number = number, .time_ms = look->wall_ms, .kind = kind, .node = node};
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(event->text, sizeof event->text, format, arguments);
    va_end(arguments);
}

static void tell_state(const struct look *look, node_id id, enum node_state before,
                       const struct map_node *node)
{
    if (node->state == NODE_FAILED)
        tell(look, CHRONICLE_FAILED, id, "Node %u is in a drill: its replicas are offline.", id);
    else if (node->state == NODE_DOWN)
        tell(look, CHRONICLE_DOWN, id, "Node %u is down: it has stopped or is unreachable.", id);
    else if (before == NODE_FAILED)
        tell(look, CHRONICLE_RECOVERED, id, "Node %u recovered from a drill.", id);
    else
        tell(look, CHRONICLE_UP, id, "Node %u is up again.", id);
}

static struct chronicle_node describe(const struct map_node *node, uint64_t wall_ms)
{
    return (struct chronicle_node){.store_id = node->store_id,
                                   .state = node->state,
                                   .leaving = node->leaving,
                                   .replaced = node->replaced,
                                   .since_ms = wall_ms};
}

static void look_at_node(const struct look *look, node_id id)
{
    struct chronicle_node *seen = &look->chronicle->nodes[id];
    const struct map_node *node = cluster_map_node(look->map, id);
    struct chronicle_node before = *seen;
    struct chronicle_node none = {0};
    struct chronicle_node now = node != NULL ? describe(node, look->wall_ms) : none;
    if (before.store_id != 0 && now.store_id != before.store_id)
        tell(look, CHRONICLE_REMOVED, id, "Node %u was removed from the cluster.", id);
    if (now.store_id == 0) {
        *seen = none;
        return;
    }
    if (now.store_id != before.store_id) {
        tell(look, CHRONICLE_JOINED, id, "Node %u joined the cluster.", id);
        before = (struct chronicle_node){.store_id = now.store_id};
    }
    if (now.state != before.state)
        tell_state(look, id, before.state, node);
    else if (before.since_ms != 0)
        now.since_ms = before.since_ms;
    if (now.leaving && !before.leaving)
        tell(look, CHRONICLE_LEAVING, id,
             "Node %u is being removed: other nodes are taking over its data.", id);
    if (now.replaced && !before.replaced)
        tell(look, CHRONICLE_REPLACED, id,
             "Node %u has been down too long: other nodes are taking over its replicas.", id);
    *seen = now;
}

static const struct keyspace *seen_keyspace(const struct chronicle *chronicle, uint32_t id)
{
    for (unsigned i = 0; i < chronicle->keyspace_count; i++) {
        if (chronicle->keyspaces[i].id == id)
            return &chronicle->keyspaces[i];
    }
    return NULL;
}

static void look_at_keyspace(const struct look *look, const struct keyspace *now)
{
    const struct keyspace *before = seen_keyspace(look->chronicle, now->id);
    if (now->id >= look->chronicle->next_keyspace_id)
        tell(look, CHRONICLE_KEYSPACE_MADE, NODE_NONE, "Keyspace \"%s\" was created.", now->name);
    else if (before != NULL && (now->strategy != before->strategy ||
                                now->replication_factor != before->replication_factor)) {
        if (now->strategy == STRATEGY_FULL)
            tell(look, CHRONICLE_KEYSPACE_CHANGED, NODE_NONE,
                 "Keyspace \"%s\" now places every key on every node.", now->name);
        else
            tell(look, CHRONICLE_KEYSPACE_CHANGED, NODE_NONE,
                 "Keyspace \"%s\" now has a replication factor of %u.", now->name,
                 now->replication_factor);
    } else if (before != NULL && now->min_in_sync != before->min_in_sync) {
        tell(look, CHRONICLE_KEYSPACE_CHANGED, NODE_NONE,
             "The min-in-sync setting of keyspace \"%s\" is now %u.", now->name, now->min_in_sync);
    } else if (before != NULL && now->primaries != before->primaries) {
        tell(look, CHRONICLE_KEYSPACE_CHANGED, NODE_NONE,
             now->primaries == PRIMARIES_ONE
                 ? "Keyspace \"%s\" now has one primary for all slots."
                 : "Keyspace \"%s\" now spreads its primaries over all nodes.",
             now->name);
    }
}

static void look_for_deleted(const struct look *look)
{
    static const char sentence[] = "Keyspace \"%s\" was deleted.";
    const struct chronicle *chronicle = look->chronicle;
    for (unsigned i = 0; i < chronicle->keyspace_count; i++)
        if (cluster_map_keyspace(look->map, chronicle->keyspaces[i].id) == NULL)
            tell(look, CHRONICLE_KEYSPACE_DELETED, NODE_NONE, sentence,
                 chronicle->keyspaces[i].name);
    for (unsigned i = 0; i < chronicle->optimistic_count; i++)
        if (cluster_map_optimistic(look->map, chronicle->optimistic[i].id) == NULL)
            tell(look, CHRONICLE_KEYSPACE_DELETED, NODE_NONE, sentence,
                 chronicle->optimistic[i].name);
}

static void look_at_keyspaces(const struct look *look)
{
    struct chronicle *chronicle = look->chronicle;
    const struct cluster_map *map = look->map;
    look_for_deleted(look);
    for (unsigned i = 0; i < map->keyspace_count; i++)
        look_at_keyspace(look, &map->keyspaces[i].keyspace);
    for (unsigned i = 0; i < map->optimistic_count; i++) {
        if (map->optimistic[i].id >= chronicle->next_keyspace_id)
            tell(look, CHRONICLE_KEYSPACE_MADE, NODE_NONE, "Keyspace \"%s\" was created.",
                 map->optimistic[i].name);
    }
}

static void remember_keyspaces(struct chronicle *chronicle, const struct cluster_map *map)
{
    for (unsigned i = 0; i < map->keyspace_count; i++)
        chronicle->keyspaces[i] = map->keyspaces[i].keyspace;
    chronicle->keyspace_count = map->keyspace_count;
    memcpy(chronicle->optimistic, map->optimistic, sizeof chronicle->optimistic);
    chronicle->optimistic_count = map->optimistic_count;
    chronicle->next_keyspace_id = map->next_keyspace_id;
    chronicle->lease_ms = map->lease_ms;
}

static void look_at_moves(const struct look *look)
{
    struct chronicle *chronicle = look->chronicle;
    uint64_t before = chronicle->moves_left;
    shares_count(&chronicle->shares, look->map);
    uint64_t left = shares_awaited_by(&chronicle->shares, cluster_map_live(look->map));
    if (left == 0 && before > 0)
        tell(look, CHRONICLE_IN_SYNC, NODE_NONE, "All nodes that are up are in sync.");
    chronicle->moves_left = left;
    chronicle->moves_most = left > chronicle->moves_most ? left : chronicle->moves_most;
    if (left == 0)
        chronicle->moves_most = 0;
}

static void begin(const struct look *look, node_id self)
{
    for (unsigned i = 0; i < look->map->node_count; i++) {
        const struct map_node *node = &look->map->nodes[i];
        look->chronicle->nodes[node->id] = describe(node, look->wall_ms);
    }
    if (self != NODE_NONE)
        tell(look, CHRONICLE_STARTED, self, "Node %u started. Its event log begins here.", self);
}

void chronicle_look(struct chronicle *chronicle, const struct cluster_map *map, node_id self,
                    uint64_t wall_ms)
{
    struct look look = {.chronicle = chronicle, .map = map, .wall_ms = wall_ms};
    if (map->epoch == chronicle->epoch)
        return;
    if (chronicle->epoch == 0) {
        begin(&look, self);
    } else {
        for (node_id id = 1; id <= NODES_MAX; id++)
            look_at_node(&look, id);
        look_at_keyspaces(&look);
        if (map->lease_ms != chronicle->lease_ms)
            tell(&look, CHRONICLE_LEASE_CHANGED, NODE_NONE, "The lease length is now %u ms.",
                 map->lease_ms);
    }
    look_at_moves(&look);
    remember_keyspaces(chronicle, map);
    chronicle->epoch = map->epoch;
}
