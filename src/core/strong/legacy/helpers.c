// Helper functions that the files of the legacy (per-key) replication protocol share.

#include "core/strong/legacy/legacy_parts.h"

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

bool legacy_leaves_read(const struct strong *strong, const struct request *request)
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
