#include "core/map/prefixes.h"

#include "base/check.h"
#include <stdlib.h>

enum { ASK_AGAIN_US = 300 * 1000 };

static void forget(struct prefixes *prefixes, node_id id)
{
    struct prefix_source *source = &prefixes->sources[id];
    for (unsigned i = 0; source->keyspaces != NULL && i < prefixes->keyspace_count; i++)
        prefix_runs_release(&source->keyspaces[i]);
    free(source->keyspaces);
    *source = (struct prefix_source){0};
    prefixes->asked &= ~node_bit(id);
    prefixes->told &= ~node_bit(id);
}

void prefixes_release(struct prefixes *prefixes)
{
    for (node_id id = 1; id <= NODES_MAX; id++)
        forget(prefixes, id);
    prefixes->keyspace_count = 0;
}

static bool is_needed(const struct cluster_map *map, node_id id, const struct prefix_source *source)
{
    const struct map_node *node = cluster_map_node(map, id);
    return node != NULL && node->store_id == source->store_id &&
           (node->incarnation < source->incarnation ||
            (node->incarnation == source->incarnation &&
             node_set_has(cluster_map_set_aside(map), id)));
}

static bool has_keyspaces_of(const struct prefixes *prefixes, const struct cluster_map *map)
{
    bool same = prefixes->keyspace_count == map->keyspace_count;
    for (unsigned i = 0; same && i < map->keyspace_count; i++)
        same = prefixes->keyspace_ids[i] == map->keyspaces[i].keyspace.id;
    return same;
}

void prefixes_on_map(struct prefixes *prefixes, const struct cluster_map *map)
{
    if (!has_keyspaces_of(prefixes, map))
        prefixes_release(prefixes);
    for (node_id id = 1; id <= NODES_MAX; id++)
        if (prefixes->sources[id].store_id != 0 && !is_needed(map, id, &prefixes->sources[id]))
            forget(prefixes, id);
    prefixes->keyspace_count = map->keyspace_count;
    for (unsigned i = 0; i < map->keyspace_count; i++)
        prefixes->keyspace_ids[i] = map->keyspaces[i].keyspace.id;
}

static bool has_answer(const struct prefix_source *source, unsigned index)
{
    return prefix_runs_end(&source->keyspaces[index]) == SLOTS;
}

static void ask(const struct prefixes *prefixes, struct effects *effects,
                const struct prefix_source *source, unsigned index)
{
    struct message message = {.kind = MESSAGE_PREFIX_WANT,
                              .prefix_want.keyspace = prefixes->keyspace_ids[index]};
    effects_send(effects, source->store_id, source->incarnation, &message);
}

// A large answer may take longer than ASK_AGAIN_US on a slow link.
static uint64_t ask_again_us(const struct prefix_source *source, const struct effects *effects)
{
    uint64_t piece_us =
        effects->parcels != NULL ? parcels_heard_us(effects->parcels, source->store_id) : 0;
    return (piece_us > source->active_us ? piece_us : source->active_us) + ASK_AGAIN_US;
}

void prefixes_pull(struct prefixes *prefixes, struct effects *effects,
                   const struct cluster_map *map, node_id node, uint64_t incarnation)
{
    uint64_t store_id = cluster_map_node(map, node)->store_id;
    struct prefix_source *source = &prefixes->sources[node];
    if (map->keyspace_count == 0)
        return;
    if (!has_keyspaces_of(prefixes, map))
        prefixes_on_map(prefixes, map);
    if (source->store_id != store_id || source->incarnation != incarnation) {
        forget(prefixes, node);
        *source = (struct prefix_source){
            .store_id = store_id,
            .incarnation = incarnation,
            .first_asked_us = effects->now_us,
            .keyspaces = memory_zeroed(map->keyspace_count, sizeof *source->keyspaces)};
        prefixes->asked |= node_bit(node);
    } else if (node_set_has(prefixes->told, node) ||
               effects->now_us < ask_again_us(source, effects)) {
        return;
    }
    for (unsigned i = 0; i < prefixes->keyspace_count; i++)
        if (!has_answer(source, i))
            ask(prefixes, effects, source, i);
    source->active_us = effects->now_us;
    effects_wake(effects, effects->now_us + ASK_AGAIN_US);
}

static node_id source_of(const struct prefixes *prefixes, uint64_t peer, uint64_t incarnation)
{
    for (node_id id = 1; id <= NODES_MAX && peer != 0; id++)
        if (prefixes->sources[id].store_id == peer &&
            prefixes->sources[id].incarnation == incarnation)
            return id;
    return NODE_NONE;
}

// Returns `keyspace_count` if there is none.
static unsigned index_of(const struct prefixes *prefixes, uint64_t keyspace)
{
    unsigned index = 0;
    while (index < prefixes->keyspace_count && prefixes->keyspace_ids[index] != keyspace)
        index++;
    return index;
}

bool prefixes_on_told(struct prefixes *prefixes, struct effects *effects, uint64_t peer,
                      const struct message *message)
{
    node_id node = source_of(prefixes, peer, message->from_incarnation);
    struct prefix_source *source = &prefixes->sources[node];
    unsigned index = index_of(prefixes, message->slot_prefixes.keyspace);
    if (node == NODE_NONE || index == prefixes->keyspace_count || has_answer(source, index) ||
        prefix_runs_decode(message->slot_prefixes.runs, &source->keyspaces[index]) != ERR_OK)
        return false;
    source->active_us = effects->now_us;
    for (unsigned i = 0; i < prefixes->keyspace_count; i++)
        if (!has_answer(source, i))
            return false;
    prefixes->told |= node_bit(node);
    return true;
}

bool prefixes_has_told(const struct prefixes *prefixes, node_id node, uint64_t incarnation)
{
    return node_set_has(prefixes->told, node) && prefixes->sources[node].incarnation == incarnation;
}

node_set prefixes_pending(const struct prefixes *prefixes, uint64_t since_us)
{
    node_set nodes = 0;
    node_set silent = prefixes->asked & ~prefixes->told;
    for (node_id id = node_set_first(silent); id != NODE_NONE; id = node_set_after(silent, id))
        if (prefixes->sources[id].first_asked_us > since_us)
            nodes |= node_bit(id);
    return nodes;
}

const struct prefix_runs *prefixes_find(const struct prefixes *prefixes, node_id node,
                                        uint32_t keyspace)
{
    unsigned index = index_of(prefixes, keyspace);
    const struct prefix_source *source = &prefixes->sources[node];
    return source->keyspaces != NULL && index < prefixes->keyspace_count ? &source->keyspaces[index]
                                                                         : NULL;
}
