// This node's role in each slot according to the newest cluster map, and the reads that it can
// serve locally.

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

uint64_t strong_expiry(const struct strong *strong, uint32_t keyspace, uint16_t slot,
                       struct slice key, const struct flight *flight)
{
    struct record record;
    if (flight != NULL)
        return flight->record.expiry_ms;
    if (!expiries_has(&strong->expiries, keyspace) ||
        record_store_get(strong->data, keyspace, slot, key, &record) != ERR_OK)
        return 0;
    return record.expiry_ms;
}

void strong_write(struct strong *strong, struct effects *effects, struct flight *flight,
                  uint64_t former_ms, const struct record *record)
{
    flight_write(&strong->flights, effects, flight, record);
    expiries_move(&strong->expiries, effects, flight->keyspace, flight->slot, flight_key(flight),
                  former_ms, record->expiry_ms);
}

void strong_answer(struct strong *strong, struct effects *effects, struct pending *pending,
                   const struct reply *reply)
{
    strong->answer(strong->answer_context, effects, pending->handle, reply);
    strong_end_turn(strong, effects, pending->handle);
    pendings_remove(&strong->pendings, pending);
}

void strong_look_at_waiting(struct strong *strong, struct effects *effects)
{
    if (list_empty(&strong->turn.waiting))
        return;
    list_move_all(&strong->parked, &strong->turn.waiting);
    strong->look_at_parked = true;
    effects_wake(effects, effects->now_us);
}

void strong_end_turn(struct strong *strong, struct effects *effects, uint64_t handle)
{
    if (turn_end(&strong->turn, handle))
        strong_look_at_waiting(strong, effects);
}

void strong_answer_error(struct strong *strong, struct effects *effects, struct pending *pending,
                         enum err error)
{
    strong_answer(strong, effects, pending, &(struct reply){.error = error});
}

void strong_add_watermark(const struct strong *strong, const struct request *request,
                          struct reply *reply)
{
    if (request->condition != CONDITION_ABSENT || reply->error != ERR_NOT_FOUND)
        return;
    uint64_t epoch_start = stamp_make(strong_epoch(strong), 0, strong->self).counter;
    uint64_t deleted = slot_pasts_key_deleted(&strong->pasts, request->keyspace, request->key);
    if (reply->stamp.counter > deleted)
        deleted = reply->stamp.counter;
    reply->stamp = (struct stamp){.counter = deleted > epoch_start ? deleted : epoch_start};
}

static void read_here(const struct strong *strong, const struct request *request, uint16_t slot,
                      struct reply *reply)
{
    struct record record;
    *reply = (struct reply){
        .error = record_store_get(strong->data, request->keyspace, slot, request->key, &record)};
    if (reply->error == ERR_OK && record.dead)
        reply->error = ERR_NOT_FOUND;
    else if (reply->error == ERR_OK)
        *reply = strong_reply_of(&record);
}

bool strong_read_now(const struct strong *strong, const struct request *request,
                     struct reply *reply)
{
    if (request->kind != REQUEST_READ)
        return false;
    uint16_t slot = slot_of_key(request->key);
    if (request->consistency == CONSISTENCY_STRONG) {
        if (!strong_serves(strong, request->keyspace, slot))
            return false;
        struct flight *flight = flights_find(&strong->flights, request->keyspace, request->key);
        if (flight != NULL && !flight->kept)
            return false;
    }
    read_here(strong, request, slot, reply);
    strong_add_watermark(strong, request, reply);
    if (!strong_is_due(strong, reply->expiry_ms))
        return true;
    // A local read treats a record as absent once it has expired by this node's clock.
    *reply = (struct reply){.error = ERR_NOT_FOUND};
    return request->consistency == CONSISTENCY_LOCAL;
}

bool strong_leaves_read(const struct strong *strong, const struct request *request)
{
    uint16_t slot = slot_of_key(request->key);
    const struct replica_set *set = strong_slot(strong, request->keyspace, slot);
    if (request->kind != REQUEST_READ || !expiries_has(&strong->expiries, request->keyspace) ||
        set == NULL || strong_is_primary(strong, set))
        return false;
    const struct flight *flight = flights_find(&strong->flights, request->keyspace, request->key);
    return (flight == NULL || flight->kept) &&
           strong_is_due(strong,
                         strong_expiry(strong, request->keyspace, slot, request->key, NULL));
}
