#include "core/map/shard_epochs.h"

#include "base/check.h"

#include <stdlib.h>

// Returns the nodes that are live in both maps, as the same processes.
static node_set steady_nodes(const struct cluster_map *base, const struct cluster_map *next)
{
    node_set nodes = cluster_map_live(base) & cluster_map_live(next);
    for (node_id id = node_set_first(nodes); id != NODE_NONE; id = node_set_after(nodes, id))
        if (cluster_map_node(base, id)->incarnation != cluster_map_node(next, id)->incarnation)
            nodes &= ~node_bit(id);
    return nodes;
}

// A primary that has not received the new map yet must not commit under outdated settings.
static bool have_same_settings(const struct keyspace *a, const struct keyspace *b)
{
    return a->strategy == b->strategy && a->primaries == b->primaries &&
           a->together == b->together && a->min_in_sync == b->min_in_sync &&
           keyspace_options_differences(&a->options, &b->options) == 0;
}

// Returns the value of `unchanged_since` for each replica set of `after`. The caller frees it.
static uint64_t *find_epochs(const struct cluster_map *base, const struct cluster_map *next,
                             const struct map_keyspace *after)
{
    const struct map_keyspace *before = cluster_map_keyspace(base, after->keyspace.id);
    uint64_t *epochs = memory_zeroed(after->set_count, sizeof *epochs);
    // A new keyspace, cluster version or setting, or a skip of epochs, begins every shard again.
    if (before == NULL || next->level != base->level || next->epoch != base->epoch + 1 ||
        !have_same_settings(&before->keyspace, &after->keyspace))
        return epochs;
    // A shard that gains or loses a slot has changed, even if its replica set is the same.
    bool *has_gained = memory_zeroed(after->set_count, sizeof *has_gained);
    bool *has_lost = memory_zeroed(before->set_count, sizeof *has_lost);
    uint16_t *origins = memory_zeroed(after->set_count, sizeof *origins);
    for (unsigned slot = 0, from = SLOTS, to = SLOTS; slot < SLOTS; slot++) {
        // Only the first slot of each run needs a look. The replica sets of a map are distinct, so
        // a slot whose set is equal in both maps has stayed in its shard.
        if (before->set_of_slot[slot] == from && after->set_of_slot[slot] == to)
            continue;
        from = before->set_of_slot[slot];
        to = after->set_of_slot[slot];
        origins[to] = (uint16_t)from;
        if (!replica_set_equal(&before->sets[from], &after->sets[to]))
            has_lost[from] = has_gained[to] = true;
    }
    node_set steady = steady_nodes(base, next);
    for (unsigned i = 0; i < after->set_count; i++) {
        bool has_same_slots = !has_gained[i] && !has_lost[origins[i]];
        bool has_learner = after->sets[i].joining != 0;
        bool has_steady_replicas = (after->sets[i].in_sync & ~steady) == 0;
        if (has_same_slots && !has_learner && has_steady_replicas)
            epochs[i] = cluster_map_shard_epoch(base, &before->sets[origins[i]]);
    }
    free(origins);
    free(has_lost);
    free(has_gained);
    return epochs;
}

void shard_epochs_assign(const struct cluster_map *base, struct cluster_map *next)
{
    for (unsigned i = 0; i < next->keyspace_count; i++) {
        struct map_keyspace *keyspace = &next->keyspaces[i];
        uint64_t *epochs = find_epochs(base, next, keyspace);
        for (unsigned j = 0; j < keyspace->set_count; j++)
            keyspace->sets[j].unchanged_since = epochs[j];
        free(epochs);
    }
}

bool shard_epochs_are_legal(const struct cluster_map *base, const struct cluster_map *next)
{
    bool are_legal = true;
    for (unsigned i = 0; i < next->keyspace_count; i++) {
        const struct map_keyspace *keyspace = &next->keyspaces[i];
        uint64_t *epochs = find_epochs(base, next, keyspace);
        for (unsigned j = 0; j < keyspace->set_count; j++) {
            uint64_t claimed = keyspace->sets[j].unchanged_since;
            // The value 0 begins the shard again with a takeover, which is always safe.
            are_legal = are_legal && (claimed == 0 || claimed == epochs[j]);
        }
        free(epochs);
    }
    return are_legal;
}
