#include "core/map/auto_minimum.h"

#include "base/rule.h"

enum { COPIES = 2 };

// Returns whether every shard is meant to have two copies on the members that count.
static bool is_replicated(const struct cluster_map *map, const struct map_keyspace *keyspace)
{
    node_set counted = cluster_map_counted_members(map);
    bool is_full = keyspace->keyspace.strategy == STRATEGY_FULL;
    // All voters must compute the same value, or each of them would keep proposing its own.
    if (!cluster_map_speaks(map, LEVEL_0_8))
        return is_full && node_set_count(counted) >= 3;
    if (node_set_count(counted) < COPIES)
        return false;
    if (is_full)
        return true;
    if (keyspace->keyspace.replication_factor < COPIES)
        return false;
    node_set drilled = cluster_map_in_state(map, NODE_FAILED);
    for (unsigned i = 0; i < keyspace->set_count; i++) {
        const struct replica_set *set = &keyspace->sets[i];
        node_set home = (set->target & ~set->stand_ins) | set->replaced;
        // Without a drill, a home is this small only until a new member has announced its zone.
        if ((home & drilled) != 0 && node_set_count(home & ~drilled) < COPIES)
            return false;
    }
    return true;
}

static bool has_copies(const struct map_keyspace *keyspace, node_set live)
{
    for (unsigned i = 0; i < keyspace->set_count; i++)
        if (node_set_count(keyspace->sets[i].in_sync & live) < COPIES)
            return false;
    return true;
}

void auto_minimum_set(const struct cluster_map *map, struct keyspace *keyspace, uint8_t setting)
{
    keyspace_set_minimum(keyspace, setting);
    if (keyspace->has_auto_minimum && cluster_map_speaks(map, LEVEL_0_8))
        keyspace->min_in_sync = COPIES;
}

bool auto_minimum_update(struct cluster_map *map)
{
    bool has_changed = false;
    for (unsigned i = 0; i < map->keyspace_count; i++) {
        struct keyspace *keyspace = &map->keyspaces[i].keyspace;
        if (!keyspace->has_auto_minimum || map->keyspaces[i].set_count == 0)
            continue;
        // The value rises only when it can be met, so adding nodes never stops the writes.
        bool can_be_met = keyspace->min_in_sync == COPIES ||
                          has_copies(&map->keyspaces[i], cluster_map_live(map));
        bool needs_two = can_be_met && is_replicated(map, &map->keyspaces[i]) && RULE(AUTO_MINIMUM);
        uint8_t minimum = needs_two ? COPIES : 1;
        has_changed |= keyspace->min_in_sync != minimum;
        keyspace->min_in_sync = minimum;
    }
    return has_changed;
}
