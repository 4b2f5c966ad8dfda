#include "core/map/primary_handover.h"

#include "core/map/primary_placement.h"

const char *primary_handover_obstacle(const struct cluster_map *map,
                                      const struct map_keyspace *keyspace, node_id node)
{
    if (!keyspace_has_one_primary(&keyspace->keyspace))
        return "it has several primaries; set its preferred node or zone instead";
    if (!keyspace->keyspace.together)
        return "its slots are still moving to one primary; try again when they are in sync";
    // The slots of such a keyspace form one shard.
    const struct replica_set *set = &keyspace->sets[0];
    node_set nodes = set->target & cluster_map_settlers(map);
    node_set preferred =
        primary_preference_narrow(primary_preference_of(map, &keyspace->keyspace), nodes);
    // If the preference excludes some candidates, the next map would undo a handover to one of
    // them.
    if (preferred != nodes && !node_set_has(preferred, node))
        return "its preferred node or zone does not allow that; change the preference instead";
    if (!node_set_has(nodes & set->in_sync & cluster_map_live(map), node))
        return "the new primary must be up, in sync and not leaving; see 'brusio nodes'";
    return NULL;
}

node_id primary_handover_successor(const struct cluster_map *map,
                                   const struct map_keyspace *keyspace, node_set nodes)
{
    node_id id = keyspace->sets[0].primary;
    for (unsigned tried = 0; tried < NODES_MAX - 1; tried++) {
        id = (node_id)(id % NODES_MAX + 1); // the IDs wrap around from NODES_MAX to 1
        if (node_set_has(nodes, id) && primary_handover_obstacle(map, keyspace, id) == NULL)
            return id;
    }
    return NODE_NONE;
}

enum err primary_handover_check(const struct cluster_map *map, const struct change *change)
{
    const struct map_keyspace *keyspace = cluster_map_keyspace(map, change->keyspace);
    if (keyspace == NULL)
        return ERR_NOT_FOUND;
    return primary_handover_obstacle(map, keyspace, change->node) == NULL ? ERR_OK : ERR_ILLEGAL;
}

bool primary_handover_is_done(const struct map_keyspace *keyspace, node_id node)
{
    return keyspace->keyspace.together && keyspace->sets[0].primary == node &&
           keyspace->sets[0].target_primary == node;
}
