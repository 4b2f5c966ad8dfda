#include "core/map/shares.h"

static void add_slots(uint32_t *counts, node_set nodes, uint32_t slots)
{
    for (node_id id = node_set_first(nodes); id != NODE_NONE; id = node_set_after(nodes, id))
        counts[id] += slots;
}

static void count_set(struct shares *shares, const struct replica_set *set, uint32_t slots)
{
    node_set awaited = set->target & ~set->in_sync;
    add_slots(shares->in_sync, set->in_sync, slots);
    add_slots(shares->joining, set->joining, slots);
    add_slots(shares->target, set->target, slots);
    add_slots(shares->awaited, awaited, slots);
    shares->moves_left += (uint64_t)node_set_count(awaited) * slots;
    if (set->primary <= NODES_MAX)
        shares->primary[set->primary] += slots;
}

void shares_count(struct shares *shares, const struct cluster_map *map)
{
    *shares = (struct shares){0};
    for (unsigned i = 0; i < map->keyspace_count; i++) {
        const struct map_keyspace *keyspace = &map->keyspaces[i];
        uint32_t slots[SLOTS] = {0}; // the number of slots in each replica set
        for (unsigned slot = 0; slot < SLOTS; slot++)
            slots[keyspace->set_of_slot[slot]]++;
        for (unsigned set = 0; set < keyspace->set_count; set++)
            count_set(shares, &keyspace->sets[set], slots[set]);
    }
}

uint64_t shares_awaited_by(const struct shares *shares, node_set nodes)
{
    uint64_t awaited = 0;
    for (node_id id = node_set_first(nodes); id != NODE_NONE; id = node_set_after(nodes, id))
        awaited += shares->awaited[id];
    return awaited;
}

uint64_t shares_count_awaited(const struct cluster_map *map)
{
    struct shares shares;
    shares_count(&shares, map);
    return shares_awaited_by(&shares, cluster_map_live(map));
}
