// Records of the keyspace `default` that begin to fail their checksums. All decisions depend only
// on the cluster map and the contents of the disks.
#include "sim/faults/fault_parts.h"

bool fault_has_bit_rot(const struct sim_node *node)
{
    const struct pairs *records = store_sim_durable(node->data, STORE_RECORDS);
    for (size_t i = 0; node->cluster->has_bit_rot && i < records->count; i++)
        if (ledger_is_unreadable(records->items[i]))
            return true;
    return false;
}

// Returns the members other than `node` whose disks have the same record. A node that is asked to
// leave, or whose disk is being replaced, is about to lose it.
static node_set find_copies(const struct sim_node *node, const struct pair *pair)
{
    const struct cluster_sim *cluster = node->cluster;
    node_set copies = 0;
    for (unsigned i = 0; i < cluster->node_count; i++) {
        const struct sim_node *other = &cluster->nodes[i];
        const struct map_node *member =
            cluster_map_node_of_store(cluster_sim_map(cluster), other->store_id);
        const struct pair *copy =
            pairs_find(store_sim_durable(other->data, STORE_RECORDS), pair->key);
        if (other != node && member != NULL && !other->leaves && !other->removed && copy != NULL &&
            slice_equal(copy->value, pair->value))
            copies |= node_bit(member->id);
    }
    return copies;
}

// Unless the plan is unguarded, another in-sync replica has an intact copy.
static bool damage_record(struct faults *faults, const struct sim_node *node,
                          const struct pair *pair)
{
    struct cluster_sim *cluster = faults->cluster;
    const struct cluster_map *map = cluster_sim_map(cluster);
    struct store_key name;
    uint16_t slot = store_key_slot(pair->key);
    const struct replica_set *set = map_keyspace_slot(&map->keyspaces[0], slot);
    node_set copies = find_copies(node, pair);
    if (store_key_keyspace(pair->key) != 0 || ledger_is_unreadable(pair) ||
        (!faults->plan->is_unguarded && (copies & set->in_sync) == 0))
        return false;
    // A running node to which the slot is not assigned may already be deleting it.
    copies &= set->in_sync | set->joining | set->target | ~cluster_map_live(map);
    if (copies == 0)
        ledger_on_last_copy(&cluster->ledger, slot);
    cluster_sim_trace(cluster, "node %u: a record of kind %d in slot %u rots; its copies are %llx",
                      node->index + 1, (int)store_key_kind(pair->key), slot,
                      (unsigned long long)copies);
    store_key_copy(&name, pair->key);
    store_sim_corrupt(node->data, STORE_RECORDS, store_key_slice(&name));
    return true;
}

bool fault_bit_rot(struct faults *faults, const struct fault *fault, struct rng *rng)
{
    enum { RECORDS_MAX = 3 };
    const struct sim_node *node = fault_node(faults, fault, rng);
    const struct pairs *records = store_sim_durable(node->data, STORE_RECORDS);
    bool has_damaged = false;
    for (uint64_t left = 1 + rng_below(rng, RECORDS_MAX); left > 0 && records->count > 0; left--)
        has_damaged |= damage_record(faults, node, records->items[rng_below(rng, records->count)]);
    faults->cluster->has_bit_rot |= has_damaged;
    return has_damaged;
}

const struct sim_node *faults_find_unrepaired(const struct faults *faults, unsigned *slot)
{
    struct cluster_sim *cluster = faults->cluster;
    for (const struct sim_node *node = cluster->nodes; node < cluster->nodes + cluster->node_count;
         node++) {
        const struct pairs *records = store_sim_durable(node->data, STORE_RECORDS);
        for (size_t i = 0; i < records->count; i++) {
            *slot = store_key_slot(records->items[i]->key);
            if (ledger_is_unreadable(records->items[i]) &&
                !ledger_excuses_damage(&cluster->ledger, *slot))
                return node;
        }
    }
    return NULL;
}
