#include "sim/cluster/lag_check.h"

#include "base/check.h"
#include "core/strong/storage/lag_note.h"
#include "sim/cluster/cluster_sim.h"

struct slice lag_check_note(const struct sim_node *node)
{
    const struct pair *pair =
        pairs_find(store_sim_synced(node->data, STORE_META), slice_of_text(NOTE_LAG));
    return pair != NULL ? pair->value : slice_of(NULL, 0);
}

bool lag_check_is_suspect(const struct sim_node *node)
{
    const struct map_node *member =
        cluster_map_node_of_store(&node->cluster->newest, node->store_id);
    return member != NULL && lag_check_note(node).length > 0 &&
           (node->state == SIM_NODE_DEAD ||
            sim_node_status(node).incarnation != member->incarnation);
}

static bool can_resume_keyspace(const struct cluster_sim *cluster, const struct cluster_map *map,
                                const struct map_keyspace *keyspace, node_set present)
{
    struct slot_set waiting;
    struct slot_set decided;
    slot_set_clear(&waiting);
    slot_set_clear(&decided);
    for (const struct sim_node *node = cluster->nodes; node < cluster->nodes + cluster->node_count;
         node++) {
        const struct map_node *member = cluster_map_node_of_store(map, node->store_id);
        uint8_t limits[SLOTS] = {0};
        if (member == NULL || !node_set_has(present, member->id))
            continue;
        if (lag_check_is_suspect(node))
            CHECK(lag_note_decode(lag_check_note(node), keyspace->keyspace.id, limits));
        for (unsigned slot = 0; slot < SLOTS; slot++) {
            node_set in_sync = map_keyspace_slot(keyspace, (uint16_t)slot)->in_sync;
            if (node_set_has(in_sync, member->id))
                slot_set_add(node_set_count(in_sync & present) > limits[slot] ? &decided : &waiting,
                             slot);
        }
    }
    slot_set_subtract(&waiting, &decided);
    return slot_set_is_empty(&waiting);
}

bool lag_check_can_resume(const struct cluster_sim *cluster, const struct cluster_map *map,
                          node_set present)
{
    bool has_suspects = false;
    for (unsigned i = 0; i < cluster->node_count; i++)
        has_suspects |= lag_check_is_suspect(&cluster->nodes[i]);
    for (unsigned i = 0; has_suspects && i < map->keyspace_count; i++)
        if (!can_resume_keyspace(cluster, map, &map->keyspaces[i], present))
            return false;
    return true;
}
