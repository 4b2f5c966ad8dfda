#include "core/map/auto_minimum.h"

#include "base/rule.h"

// With three members, a quorum needs a second running node anyway.
enum { MEMBERS_MIN = 3, COPIES = 2 };

// A member that is down counts, however long it has been down.
static unsigned count_members(const struct cluster_map *map)
{
    unsigned count = 0;
    for (unsigned i = 0; i < map->node_count; i++)
        if (!map->nodes[i].leaving && map->nodes[i].state != NODE_FAILED)
            count++;
    return count;
}

static bool has_copies(const struct map_keyspace *keyspace, node_set live)
{
    for (unsigned i = 0; i < keyspace->set_count; i++)
        if (node_set_count(keyspace->sets[i].in_sync & live) < COPIES)
            return false;
    return true;
}

bool auto_minimum_update(struct cluster_map *map)
{
    bool is_large = count_members(map) >= MEMBERS_MIN && RULE(AUTO_MINIMUM);
    bool has_changed = false;
    for (unsigned i = 0; i < map->keyspace_count; i++) {
        struct keyspace *keyspace = &map->keyspaces[i].keyspace;
        if (!keyspace->has_auto_minimum || map->keyspaces[i].set_count == 0)
            continue;
        // The value rises only when it can be met, so adding nodes never stops the writes.
        bool can_be_met = keyspace->min_in_sync == COPIES ||
                          has_copies(&map->keyspaces[i], cluster_map_live(map));
        bool needs_two = is_large && keyspace->strategy == STRATEGY_FULL && can_be_met;
        uint8_t minimum = needs_two ? COPIES : 1;
        has_changed |= keyspace->min_in_sync != minimum;
        keyspace->min_in_sync = minimum;
    }
    return has_changed;
}
