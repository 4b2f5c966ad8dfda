#include "core/map/tolerance.h"

// Returns the voters that are not down. A node that an operator has marked as failed for a drill
// still votes.
static node_set voting(const struct cluster_map *map)
{
    return map->voters & ~cluster_map_in_state(map, NODE_DOWN);
}

void tolerance_of(const struct cluster_map *map, const struct map_keyspace *keyspace,
                  struct tolerance *out)
{
    node_set live = cluster_map_live(map);
    *out = (struct tolerance){.copies = NODES_MAX,
                              .wanted = NODES_MAX,
                              .needed = keyspace->keyspace.min_in_sync,
                              .votes = node_set_count(voting(map)),
                              .voters = node_set_count(map->voters)};
    for (unsigned i = 0; i < keyspace->set_count; i++) {
        const struct replica_set *set = &keyspace->sets[i];
        unsigned copies = node_set_count(set->in_sync & live);
        unsigned wanted = node_set_count(set->target);
        out->copies = copies < out->copies ? copies : out->copies;
        out->wanted = wanted < out->wanted ? wanted : out->wanted;
        out->has_single_copy |= copies == 1 &&
                                cluster_map_has_min_in_sync(map, &keyspace->keyspace, set) &&
                                map->node_count > 1;
        // A shard without a live replica can continue only from one of its in-sync replicas.
        if (copies == 0 && out->awaited == 0)
            out->awaited = set->in_sync;
    }
    if (out->votes < majority_of(out->voters)) // without a quorum, no write is acknowledged
        out->has_single_copy = false;
}

static unsigned needed(const struct tolerance *tolerance)
{
    return tolerance->needed > 0 ? tolerance->needed : 1;
}

bool tolerance_is_served(const struct tolerance *tolerance)
{
    return tolerance->copies >= needed(tolerance) &&
           tolerance->votes >= majority_of(tolerance->voters);
}

unsigned tolerance_by_copies(const struct tolerance *tolerance)
{
    return tolerance->copies > needed(tolerance) ? tolerance->copies - needed(tolerance) : 0;
}

unsigned tolerance_by_votes(const struct tolerance *tolerance)
{
    unsigned majority = majority_of(tolerance->voters);
    return tolerance->votes > majority ? tolerance->votes - majority : 0;
}

unsigned tolerance_nodes(const struct tolerance *tolerance)
{
    unsigned copies = tolerance_by_copies(tolerance);
    unsigned votes = tolerance_by_votes(tolerance);
    return copies < votes ? copies : votes;
}
