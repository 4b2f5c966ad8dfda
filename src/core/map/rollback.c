#include "core/map/rollback.h"

#include "base/check.h"
#include "base/rule.h"
#include "core/map/next_slots.h"
#include "core/map/recovery.h"
#include "core/map/suspects.h"
#include "core/map/voter_store.h"
#include "model/stamp.h"

#include <stdlib.h>

// Returns whether the cluster continues from the node's stores: the next map does if the node is
// the only voter, and a shard may if it has too few of these `holders`.
static bool is_relied_on(const struct cluster_map *map, node_id id, node_set holders)
{
    if (map->voters == node_bit(id) && RULE(VOTER_ORIGIN))
        return true;
    for (unsigned i = 0; i < map->keyspace_count; i++) {
        for (unsigned j = 0; j < map->keyspaces[i].set_count; j++) {
            const struct replica_set *set = &map->keyspaces[i].sets[j];
            if (node_set_has(set->in_sync | set->aside, id) &&
                suspects_are_needed(&map->keyspaces[i].keyspace, set->in_sync & holders))
                return true;
        }
    }
    return false;
}

void rollback_note_restart(const struct cluster_map *map, struct map_node *node,
                           const struct want_admit *admit, node_set holders)
{
    // The cluster relies on this store only after a comparison or a catch-up.
    if (!claim_is_intact(admit->claim) ||
        !is_relied_on(map, node->id, admit->claim == CLAIM_SYNCED ? holders : 0)) {
        node->repaired_incarnation = admit->incarnation;
        return;
    }
    // Without an origin, no witness could tell which writes the store lacks.
    if (admit->origin.incarnation == 0)
        return;
    // Whatever the store lacked before its last comparison or catch-up has been restored since.
    struct store_position repaired = {.incarnation = node->repaired_incarnation};
    if (node->restart_count == RESTARTS_MAX) { // the oldest restart is forgotten
        node->restart_count--;
        memmove(node->restarts, node->restarts + 1, node->restart_count * sizeof *node->restarts);
    }
    node->restarts[node->restart_count++] = (struct restart){
        .origin = store_position_is_before(admit->origin, repaired) ? repaired : admit->origin,
        .incarnation = admit->incarnation};
}

bool rollback_has_lost(const struct map_node *node, struct store_position reported)
{
    for (unsigned i = 0; i < node->restart_count; i++) {
        bool precedes_restart = reported.incarnation < node->restarts[i].incarnation;
        bool was_missing = store_position_is_before(node->restarts[i].origin, reported);
        if (precedes_restart && was_missing)
            return true;
    }
    return false;
}

// Returns the members for which `other` lists a later process than `map`, and the latest of those
// processes in `latest`.
static node_set later_in(const struct cluster_map *other, const struct cluster_map *map,
                         uint64_t *latest)
{
    node_set nodes = 0;
    *latest = 0;
    for (unsigned i = 0; i < map->node_count; i++) {
        const struct map_node *node = cluster_map_node_of_store(other, map->nodes[i].store_id);
        if (node == NULL || node->incarnation <= map->nodes[i].incarnation)
            continue;
        nodes |= node_bit(node->id);
        *latest = node->incarnation > *latest ? node->incarnation : *latest;
    }
    return nodes;
}

// Within one history, incarnations never decrease as the epoch grows (rule 1). A map that is at
// least as new as the other and lists an earlier process therefore belongs to another history.
bool rollback_diverges(const struct cluster_map *a, const struct cluster_map *b)
{
    uint64_t latest;
    return (a->epoch >= b->epoch && later_in(b, a, &latest) != 0) ||
           (b->epoch >= a->epoch && later_in(a, b, &latest) != 0);
}

node_set rollback_readmitted(const struct cluster_map *map, const struct cluster_map *other)
{
    uint64_t own_latest;
    uint64_t other_latest;
    (void)later_in(map, other, &own_latest);
    node_set nodes = later_in(other, map, &other_latest);
    // Incarnations follow the wall clock (rule 2), so those of different members can be compared.
    return other_latest >= own_latest ? nodes : 0;
}

// Any two replicas may differ, so only one can stay in sync.
static node_id choose_replica(const struct rollback_choice *choice, node_set in_sync)
{
    const node_set preferences[] = {node_bit(choice->kept), choice->running & ~choice->rolled_back,
                                    choice->running};
    for (size_t i = 0; i < sizeof preferences / sizeof *preferences; i++)
        if ((in_sync & preferences[i]) != 0)
            return node_set_first(in_sync & preferences[i]);
    return node_set_first(in_sync);
}

static void resolve_keyspace(const struct rollback_choice *choice, const struct cluster_map *map,
                             struct map_keyspace *keyspace)
{
    struct replica_set *slots = memory_new(SLOTS * sizeof *slots);
    map_keyspace_expand(keyspace, slots);
    for (unsigned slot = 0; slot < SLOTS; slot++) {
        slots[slot].in_sync = node_bit(choose_replica(choice, slots[slot].in_sync));
        slots[slot].aside = 0;
        slots[slot].aside_lag_limit = 0;
        slots[slot].joining = 0;
        slots[slot].join_epoch = 0;
    }
    next_slots_choose_primaries(map, &keyspace->keyspace, slots);
    map_keyspace_intern(keyspace, slots);
    free(slots);
}

enum err rollback_resolve(const struct cluster_map *map, const struct rollback_choice *choice,
                          struct cluster_map *out)
{
    uint64_t epoch = choice->epoch > map->epoch ? choice->epoch : map->epoch;
    if (epoch > STAMP_EPOCH_MAX - RECOVERY_EPOCH_JUMP - NODES_MAX)
        return ERR_TOO_LARGE;
    cluster_map_copy(out, map);
    out->generation++;
    // If two nodes are chosen at once, their maps get different epochs, and the greater one wins.
    out->epoch = epoch + RECOVERY_EPOCH_JUMP + choice->kept;
    if (choice->next_keyspace_id > out->next_keyspace_id)
        out->next_keyspace_id = choice->next_keyspace_id;
    for (unsigned i = 0; i < out->node_count; i++) {
        struct map_node *node = &out->nodes[i];
        uint64_t running = choice->incarnations[node->id];
        // The choice settles the earlier restarts, so they must not halt the cluster again.
        node->restart_count = 0;
        node->repaired_incarnation = running > node->incarnation ? running : node->incarnation;
    }
    for (unsigned i = 0; i < out->keyspace_count; i++)
        resolve_keyspace(choice, out, &out->keyspaces[i]);
    CHECK(cluster_map_check(out) == ERR_OK);
    if (voter_store_can_hold(out))
        return ERR_OK;
    cluster_map_release(out);
    return ERR_TOO_LARGE;
}
