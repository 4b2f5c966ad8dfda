// This node's role in each slot according to the newest cluster map, and the reads that it can
// serve locally.

#include "base/rule.h"
#include "core/strong/legacy/legacy.h"
#include "core/strong/strong_parts.h"

uint64_t strong_epoch(const struct strong *strong)
{
    return strong->agreement->map.epoch;
}

uint64_t strong_store(const struct strong *strong, node_id id)
{
    const struct map_node *node = cluster_map_node(&strong->agreement->map, id);
    return node != NULL ? node->store_id : PEER_SEED;
}

const struct replica_set *strong_slot(const struct strong *strong, uint32_t keyspace, uint16_t slot)
{
    const struct map_keyspace *map = cluster_map_keyspace(&strong->agreement->map, keyspace);
    return map != NULL ? map_keyspace_slot(map, slot) : NULL;
}

bool strong_is_primary(const struct strong *strong, const struct replica_set *set)
{
    return strong->live && set->primary == strong->self;
}

bool strong_serves(const struct strong *strong, uint32_t keyspace, uint16_t slot)
{
    const struct replica_set *set = strong_slot(strong, keyspace, slot);
    return strong->live && agreement_serves(strong->agreement) && set != NULL &&
           node_set_has(set->in_sync, strong->self);
}

bool strong_is_full(const struct strong *strong)
{
    return strong->data->ops->room(strong->data->self) != STORE_ROOM_PLENTY;
}

node_set strong_peers(const struct strong *strong)
{
    const struct cluster_map *map = &strong->agreement->map;
    node_set peers = 0;
    for (unsigned i = 0; i < map->keyspace_count; i++)
        for (unsigned j = 0; j < map->keyspaces[i].set_count; j++) {
            const struct replica_set *set = &map->keyspaces[i].sets[j];
            if (strong_is_primary(strong, set))
                peers |= set->in_sync | set->joining;
        }
    return peers & cluster_map_live(map) & ~node_bit(strong->self);
}

node_set strong_learners(const struct strong *strong)
{
    const struct cluster_map *map = &strong->agreement->map;
    node_set learners = 0;
    for (unsigned i = 0; i < map->keyspace_count; i++)
        for (unsigned j = 0; j < map->keyspaces[i].set_count; j++)
            learners |= map->keyspaces[i].sets[j].joining;
    return learners;
}

struct gateway strong_gateway(const struct strong *strong)
{
    const struct identity *identity = &strong->agreement->identity;
    return (struct gateway){.store_id = identity->store_id, .incarnation = identity->incarnation};
}

struct buf *strong_scratch(struct strong *strong)
{
    buf_clear(&strong->scratch);
    return &strong->scratch;
}

const struct shard *shard_find(const struct strong *strong, uint32_t keyspace, unsigned slot)
{
    const struct cluster_map *map = &strong->agreement->map;
    const struct map_keyspace *placement = cluster_map_keyspace(map, keyspace);
    if (placement == NULL)
        return NULL;
    struct shard *const *by_set = strong->shards.by_set[placement - map->keyspaces];
    return by_set != NULL ? by_set[placement->set_of_slot[slot]] : NULL;
}

struct stamp strong_flushed(const struct strong *strong, uint32_t keyspace)
{
    const struct shard *shard = shard_find(strong, keyspace, 0);
    return shard != NULL ? shard->flushed : (struct stamp){0};
}

uint64_t strong_watermark(const struct strong *strong, uint32_t keyspace, struct slice key)
{
    uint64_t epoch_start = stamp_make(strong_epoch(strong), 0, strong->self).counter;
    uint64_t deleted = slot_pasts_key_deleted(&strong->pasts, keyspace, key);
    return deleted > epoch_start ? deleted : epoch_start;
}

void strong_add_watermark(const struct strong *strong, const struct request *request,
                          struct reply *reply)
{
    if (request->condition != CONDITION_ABSENT || reply->error != ERR_NOT_FOUND)
        return;
    uint64_t deleted = strong_watermark(strong, request->keyspace, request->key);
    reply->stamp =
        (struct stamp){.counter = reply->stamp.counter > deleted ? reply->stamp.counter : deleted};
}

// Returns whether a strong read of the key would see nothing that is uncommitted.
static bool is_settled(const struct strong *strong, const struct request *request,
                       const struct shard *shard, const struct tail_entry *entry)
{
    if (!strong->is_sharded)
        return !legacy_is_in_flight(strong, request->keyspace, request->key);
    return (entry == NULL || entry->is_committed || !RULE(HOLD_READS)) &&
           (shard == NULL || shard->flush_batch <= shard->committed);
}

bool strong_read_now(const struct strong *strong, const struct request *request,
                     struct reply *reply)
{
    struct store_key name;
    struct record record;
    if (request->kind != REQUEST_READ || !key_is_valid(request->key))
        return false;
    uint16_t slot = slot_of_key(request->key);
    store_key_make(&name, request->keyspace, slot, request->key);
    const struct shard *shard = shard_find(strong, request->keyspace, slot);
    const struct tail_entry *entry = tail_find(&strong->tail, store_key_slice(&name));
    if (request->consistency == CONSISTENCY_STRONG &&
        (!strong_serves(strong, request->keyspace, slot) ||
         !is_settled(strong, request, shard, entry)))
        return false;
    *reply =
        (struct reply){.error = tail_read(&strong->tail, entry, store_key_slice(&name), &record)};
    if (reply->error == ERR_OK && shard != NULL && record.stamp.counter < shard->flushed.counter)
        return false;
    if (reply->error == ERR_OK)
        *reply = strong_reply_of(&record);
    strong_add_watermark(strong, request, reply);
    if (!strong_is_due(strong, reply->expiry_ms))
        return true;
    // A local read treats a record as absent once it has expired by this node's clock.
    *reply = (struct reply){.error = ERR_NOT_FOUND};
    return request->consistency == CONSISTENCY_LOCAL;
}

bool strong_leaves_read(const struct strong *strong, const struct request *request)
{
    return !strong->is_sharded && legacy_leaves_read(strong, request);
}
