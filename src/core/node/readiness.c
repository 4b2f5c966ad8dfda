#include "core/node/readiness.h"

#include "core/map/voters.h"

static bool awaits_slots(const struct cluster_map *map, node_id self)
{
    for (unsigned i = 0; i < map->keyspace_count; i++) {
        for (unsigned j = 0; j < map->keyspaces[i].set_count; j++) {
            const struct replica_set *set = &map->keyspaces[i].sets[j];
            // A stand-in that lacks space may never copy its slots (rule 77).
            node_set dropped = set->primary != NODE_NONE ? set->stand_ins & ~set->joining : 0;
            if (node_set_has(set->target & ~set->in_sync & ~dropped, self))
                return true;
        }
    }
    return false;
}

// Returns whether this node is due to become a voter but is not one yet. A new member becomes a
// voter only after one lease length (rule 30). Until then, the member that it replaces still counts
// as a voter, so stopping another node could leave the voters without a quorum.
static bool awaits_vote(const struct cluster_map *map, node_id self)
{
    node_set able = cluster_map_settlers(map) & ~cluster_map_in_state(map, NODE_DOWN);
    return node_set_has(voters_choose(map, able) & ~map->voters, self);
}

bool readiness_is_catching_up(const struct cluster_map *map, node_id self, bool was_catching_up)
{
    if (self == NODE_NONE || !node_set_has(cluster_map_live(map), self))
        return true;
    return was_catching_up && (cluster_map_node(map, self)->awaits_zone ||
                               awaits_slots(map, self) || awaits_vote(map, self));
}
