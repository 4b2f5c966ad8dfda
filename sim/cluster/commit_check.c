#include "sim/cluster/commit_check.h"

#include "core/strong/strong_state.h"

#include <inttypes.h>

static node_set counted_members(const struct cluster_map *map)
{
    node_set nodes = 0;
    for (unsigned i = 0; i < map->node_count; i++)
        if (map->nodes[i].state != NODE_FAILED && !map->nodes[i].leaving)
            nodes |= node_bit(map->nodes[i].id);
    return nodes;
}

// Returns whether the setting `auto` promises two copies in the shards that are meant to have them.
static bool promises_two_copies(const struct cluster_map *map, const struct keyspace *keyspace)
{
    unsigned members = node_set_count(counted_members(map));
    if (!keyspace->has_auto_minimum)
        return false;
    if (!cluster_map_speaks(map, LEVEL_0_8))
        return keyspace->strategy == STRATEGY_FULL && members >= 3;
    return members >= 2 &&
           (keyspace->strategy == STRATEGY_FULL || keyspace->replication_factor >= 2);
}

// A drill can leave some shards of a sharded keyspace with one copy.
static bool is_drill_of_shards(const struct cluster_map *map, const struct keyspace *keyspace)
{
    return keyspace->strategy == STRATEGY_CONSISTENT && cluster_map_in_state(map, NODE_FAILED) != 0;
}

// No failure may let a shard that has two copies outside the drill take writes on a single one.
static void check_shrinks(struct cluster_sim *cluster, const struct cluster_map *next,
                          const struct map_keyspace *after)
{
    const struct map_keyspace *before = cluster_map_keyspace(&cluster->newest, after->keyspace.id);
    node_set down = cluster_map_in_state(next, NODE_DOWN) & counted_members(next);
    for (uint16_t slot = 0; before != NULL && down != 0 && slot < SLOTS; slot++) {
        node_set previous = map_keyspace_slot(before, slot)->in_sync;
        node_set remaining = map_keyspace_slot(after, slot)->in_sync;
        if (node_set_count(remaining) == 1 && (remaining & previous & counted_members(next)) != 0 &&
            (previous & ~remaining & down) != 0) {
            cluster_sim_violation(cluster, "slot %u of the keyspace %s continues on one copy", slot,
                                  after->keyspace.name);
            return;
        }
    }
}

static bool needs_two_copies(const struct cluster_sim *cluster, uint32_t keyspace)
{
    for (unsigned i = 0; i < cluster->two_copies.count; i++)
        if (cluster->two_copies.keyspaces[i] == keyspace)
            return true;
    return false;
}

static bool has_two_live_copies(const struct cluster_map *map, const struct map_keyspace *keyspace)
{
    for (unsigned i = 0; i < keyspace->set_count; i++)
        if (node_set_count(keyspace->sets[i].in_sync & cluster_map_live(map)) < 2)
            return false;
    return true;
}

static bool has_shard_with_minimum_of_one(const struct cluster_map *map,
                                          const struct map_keyspace *keyspace)
{
    for (unsigned i = 0; i < keyspace->set_count; i++)
        if (cluster_map_min_in_sync(map, &keyspace->keyspace, keyspace->sets[i].in_sync) < 2)
            return true;
    return false;
}

void commit_check_map(struct cluster_sim *cluster, const struct cluster_map *next)
{
    struct keyspace_ids bound = {0};
    for (unsigned i = 0; i < next->keyspace_count; i++) {
        const struct keyspace *keyspace = &next->keyspaces[i].keyspace;
        if (!promises_two_copies(next, keyspace))
            continue;
        if (is_drill_of_shards(next, keyspace)) {
            if (keyspace->min_in_sync < 2)
                check_shrinks(cluster, next, &next->keyspaces[i]);
            continue;
        }
        if (!needs_two_copies(cluster, keyspace->id) &&
            !has_two_live_copies(next, &next->keyspaces[i]))
            continue;
        bound.keyspaces[bound.count++] = keyspace->id;
        // The map itself is checked too, because most keyspaces get few writes or none.
        if (has_shard_with_minimum_of_one(next, &next->keyspaces[i]))
            cluster_sim_violation(cluster, "the keyspace %s accepts writes on one copy",
                                  keyspace->name);
    }
    cluster->two_copies = bound;
}

static bool has_synced_commits(const struct sim_node *primary, const struct shard *shard)
{
    if (list_empty(&shard->unsynced))
        return true;
    struct watermark stored = disks_watermark(*store_sim_durable(primary->data, STORE_META));
    return stored.incarnation == sim_node_status(primary).incarnation &&
           stored.token >= LIST_ITEM(shard->unsynced.previous, struct shard_batch, link)->token;
}

// Expired keys are deleted on any number of copies, so only the writes of clients count.
static bool has_committed_request(const struct shard *shard)
{
    for (const struct list *link = shard->receipts.next; link != &shard->receipts;
         link = link->next) {
        uint64_t batch = LIST_ITEM(link, struct receipt, link)->batch;
        if (batch > 1 && batch <= shard->committed)
            return true;
    }
    return false;
}

static void check_shard(const struct sim_node *primary, const struct shard *shard)
{
    struct cluster_sim *cluster = primary->cluster;
    node_set followers = shard->followers & shard->set->in_sync;
    unsigned copies = 1 + node_set_count(followers);
    unsigned synced = has_synced_commits(primary, shard);
    for (node_id id = node_set_first(followers); id != NODE_NONE;
         id = node_set_after(followers, id))
        synced += shard->progress[id].acknowledged >= shard->committed;
    if (synced < majority_of(copies))
        cluster_sim_violation(cluster,
                              "node %u commits batch %" PRIu64 ", which %u of %u disks have synced",
                              primary->index + 1, shard->committed, synced, copies);
    if (copies == 1 && needs_two_copies(cluster, shard->keyspace) &&
        primary->epoch_seen == cluster->newest.epoch && has_committed_request(shard))
        cluster_sim_violation(cluster, "node %u commits a write on one copy", primary->index + 1);
}

void commit_check_step(const struct sim_node *node)
{
    const struct list *active = &host_strong(node->host)->replication.shards.active;
    for (const struct list *link = active->next; link != active; link = link->next) {
        const struct shard *shard = LIST_ITEM(link, struct shard, active_link);
        // Batch 1 has only writes of earlier epochs, and needs no acknowledgment if it is empty.
        if (shard->is_primary && shard->committed > 1)
            check_shard(node, shard);
    }
}
