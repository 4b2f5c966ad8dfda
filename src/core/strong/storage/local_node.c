#include "core/strong/storage/local_node.h"

uint64_t local_epoch(const struct local_node *local)
{
    return local->agreement->map.epoch;
}

uint64_t local_peer_store(const struct local_node *local, node_id id)
{
    const struct map_node *node = cluster_map_node(&local->agreement->map, id);
    return node != NULL ? node->store_id : PEER_SEED;
}

const struct replica_set *local_slot(const struct local_node *local, uint32_t keyspace,
                                     uint16_t slot)
{
    const struct map_keyspace *map = cluster_map_keyspace(&local->agreement->map, keyspace);
    return map != NULL ? map_keyspace_slot(map, slot) : NULL;
}

bool local_is_primary(const struct local_node *local, const struct replica_set *set)
{
    return local->live && set->primary == local->self;
}

bool local_is_in_sync(const struct local_node *local, uint32_t keyspace, unsigned slot)
{
    const struct replica_set *set = local_slot(local, keyspace, (uint16_t)slot);
    return set != NULL && node_set_has(set->in_sync, local->self);
}

bool local_holds(const struct local_node *local, uint32_t keyspace, unsigned slot)
{
    const struct replica_set *set = local_slot(local, keyspace, (uint16_t)slot);
    return set != NULL && node_set_has(set->in_sync | set->joining | set->target, local->self);
}

bool local_serves(const struct local_node *local, uint32_t keyspace, uint16_t slot)
{
    const struct replica_set *set = local_slot(local, keyspace, slot);
    // Every commit needs all in-sync replicas, and no map removes a node from the set while it has
    // a lease (rules 8 and 17). Such a node thus has every acknowledged write, unless it has
    // restarted and not yet seen the takeover that returns the writes of a rollback (rule 32).
    return local->live && agreement_serves(local->agreement) && set != NULL &&
           node_set_has(set->in_sync, local->self) &&
           !node_set_has(local->awaited_primaries, set->primary);
}

node_set local_learners(const struct local_node *local)
{
    const struct cluster_map *map = &local->agreement->map;
    node_set learners = 0;
    for (unsigned i = 0; i < map->keyspace_count; i++)
        for (unsigned j = 0; j < map->keyspaces[i].set_count; j++)
            learners |= map->keyspaces[i].sets[j].joining;
    return learners;
}

struct gateway local_gateway(const struct local_node *local)
{
    const struct identity *identity = &local->agreement->identity;
    return (struct gateway){.store_id = identity->store_id, .incarnation = identity->incarnation};
}

bool local_has_all(const struct local_node *local, uint32_t id)
{
    const struct map_keyspace *keyspace = cluster_map_keyspace(&local->agreement->map, id);
    if (keyspace == NULL || !local->live)
        return false;
    for (unsigned i = 0; i < keyspace->set_count; i++)
        if (!node_set_has(keyspace->sets[i].in_sync, local->self))
            return false;
    return true;
}

bool local_is_learner(const struct local_node *local, const struct map_keyspace *keyspace)
{
    for (unsigned i = 0; i < keyspace->set_count; i++)
        if (node_set_has(keyspace->sets[i].joining, local->self))
            return true;
    return false;
}
