// Records of the keyspace `default` that begin to fail their checksums.
#include "sim/faults/fault_parts.h"

// Unless the plan is unguarded, another in-sync replica has an intact copy.
static bool damage_record(struct faults *faults, const struct sim_node *node,
                          const struct pair *pair)
{
    struct store_key name;
    if (store_key_keyspace(pair->key) != 0 || disks_is_unreadable(pair) ||
        (!faults->plan->is_unguarded && !ledger_has_other_record(node, pair)))
        return false;
    ledger_on_bit_rot(node, pair);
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
            if (disks_is_unreadable(records->items[i]) &&
                !ledger_excuses_damage(&cluster->ledger, *slot) &&
                !ledger_excuses_placeholder(node, records->items[i]))
                return node;
        }
    }
    return NULL;
}
