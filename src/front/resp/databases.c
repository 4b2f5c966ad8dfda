#include "front/resp/databases.h"

#include "core/gossip/gossip.h"

enum keyspace_mode keyspace_mode(const struct cluster_map *map, uint32_t keyspace)
{
    const struct map_keyspace *strong = cluster_map_keyspace(map, keyspace);
    if (strong == NULL && cluster_map_optimistic(map, keyspace) != NULL)
        return MODE_OPTIMISTIC;
    if (!cluster_map_speaks(map, LEVEL_SHARDS))
        return MODE_UPGRADING;
    return strong != NULL && keyspace_has_one_primary(&strong->keyspace) ? MODE_ONE_PRIMARY
                                                                         : MODE_SLOTS;
}

uint32_t databases_end(const struct cluster_map *map)
{
    return map->next_keyspace_id;
}

static bool keeps_copy(const struct host *host, uint32_t id)
{
    const struct gossip *gossip = host_gossip(host);
    struct cluster_id cluster = host_map(host)->cluster;
    uint64_t space = space_id_of(cluster.high, cluster.low, id, slice_of_text(""));
    return gossip != NULL && replica_find(gossip, space) != NULL;
}

bool database_find(const struct host *host, uint32_t number, struct database *out)
{
    const struct cluster_map *map = host_map(host);
    const struct map_keyspace *strong = cluster_map_keyspace(map, number);
    const struct optimistic_keyspace *optimistic = cluster_map_optimistic(map, number);
    if (strong == NULL && (optimistic == NULL || optimistic->is_family))
        return false;
    if (strong != NULL && keyspace_is_reserved(strong->keyspace.name))
        return false;
    *out = (struct database){.number = number,
                             .name = strong != NULL ? strong->keyspace.name : optimistic->name,
                             .is_here = strong != NULL || keeps_copy(host, number)};
    return true;
}
