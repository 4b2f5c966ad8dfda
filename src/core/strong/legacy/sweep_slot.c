// Removes the tombstones of a slot, or all of its records (sweep.c).

#include "core/strong/legacy/legacy_parts.h"

struct sweeping {
    struct strong *strong;
    struct effects *effects;
    uint32_t keyspace;
    uint16_t slot;
    bool all;              // remove all records, not only tombstones
    struct stamp greatest; // the greatest version among the removed tombstones
};

static bool sweep_record(void *context, struct slice key, const struct record *record)
{
    struct sweeping *sweeping = context;
    struct flight *flight = flights_find(&sweeping->strong->flights, sweeping->keyspace, key);
    if ((!sweeping->all && !record->dead) || (flight != NULL && !flight->kept))
        return true;
    struct store_key name;
    store_key_make(&name, sweeping->keyspace, sweeping->slot, key);
    effects_remove(sweeping->effects, EFFECT_DATA, STORE_RECORDS, store_key_slice(&name));
    expiries_move(&sweeping->strong->expiries, sweeping->effects, sweeping->keyspace,
                  sweeping->slot, key, record->expiry_ms, 0);
    if (sweeping->all)
        effects_remove(sweeping->effects, EFFECT_DATA, STORE_MARKS, store_key_slice(&name));
    if (record->dead && !sweeping->all)
        repeats_on_retired(sweeping->effects, sweeping->keyspace, sweeping->slot, key, record);
    if (record->dead && stamp_compare(record->stamp, sweeping->greatest) > 0)
        sweeping->greatest = record->stamp;
    return true;
}

bool legacy_sweep_slot(struct strong *strong, struct effects *effects, uint32_t keyspace,
                       uint16_t slot, bool removes_all)
{
    struct sweeping sweeping = {.strong = strong,
                                .effects = effects,
                                .keyspace = keyspace,
                                .slot = slot,
                                .all = removes_all};
    if (record_store_scan(strong->data, keyspace, slot, slice_of(NULL, 0), sweep_record,
                          &sweeping) != ERR_OK)
        return false;
    if (!removes_all)
        prefix_on_swept(strong, effects, keyspace, slot, sweeping.greatest);
    return true;
}
