#include "core/strong/storage/damage.h"

#include "base/rule.h"

// Adds the slot's state to the reported numbers if `sign` is 1, and subtracts it if it is -1.
static void count_slot(struct storage *storage, const struct digests *digests, unsigned slot,
                       int sign)
{
    if (!slot_set_has(&digests->damaged, slot) ||
        !local_is_in_sync(storage->local, digests->keyspace, slot))
        return;
    storage->integrity.damaged_slots += (unsigned)sign;
    if (slot_set_has(&digests->stalled, slot))
        storage->integrity.stalled_slots += (unsigned)sign;
}

void damage_count(struct storage *storage)
{
    storage->integrity.damaged_slots = storage->integrity.stalled_slots = 0;
    for (struct digests *digests = NULL; (digests = digests_next(storage, digests)) != NULL;)
        for (unsigned slot = 0; slot_set_find(&digests->damaged, &slot); slot++)
            count_slot(storage, digests, slot, 1);
}

enum slot_state { INTACT, DAMAGED, STALLED };

static void set_state(struct storage *storage, struct digests *digests, unsigned slot,
                      enum slot_state state)
{
    // A repair compares only the stored records, which may differ from the cached ones.
    collection_cache_clear(&storage->cache);
    count_slot(storage, digests, slot, -1);
    slot_set_put(&digests->damaged, slot, state != INTACT);
    slot_set_put(&digests->stalled, slot, state == STALLED);
    count_slot(storage, digests, slot, 1);
    digests_touch(digests, slot);
    storage->needs_tick = true;
}

void damage_mark(struct storage *storage, struct digests *digests, unsigned slot)
{
    if (!slot_set_has(&digests->damaged, slot))
        integrity_report(&storage->integrity, INTEGRITY_DAMAGED, digests->keyspace, slot);
    set_state(storage, digests, slot, DAMAGED);
}

void damage_clear(struct storage *storage, struct digests *digests, unsigned slot)
{
    slot_set_remove(&digests->is_isolated, slot);
    set_state(storage, digests, slot, INTACT);
}

void damage_stall(struct storage *storage, struct digests *digests, unsigned slot)
{
    if (!slot_set_has(&digests->stalled, slot))
        integrity_report(&storage->integrity, INTEGRITY_STALLED, digests->keyspace, slot);
    set_state(storage, digests, slot, STALLED);
}

void damage_note(struct storage *storage, struct slice name)
{
    struct digests *digests =
        store_key_is_valid(name) ? digests_find(storage, store_key_keyspace(name)) : NULL;
    if (digests == NULL)
        return;
    damage_mark(storage, digests, store_key_slot(name));
    slot_set_add(&digests->to_check, store_key_slot(name));
    tally_drop(&storage->check, name);
    tally_drop(&storage->scrub, name);
}

// A pair that does not fit into the list is found again by the check of its slot.
void damage_note_pair(struct storage *storage, struct slice name)
{
    if (tail_find(&storage->tail, name) != NULL)
        return;
    damage_note(storage, name);
    if (storage->damaged_pairs.length < DAMAGED_PAIRS_BYTES)
        buf_append_counted(&storage->damaged_pairs, name);
    storage->needs_tick = true;
}

static bool is_being_repaired(const struct storage *storage, const struct digests *digests,
                              unsigned slot)
{
    return slot_set_has(&digests->damaged, slot) && !slot_set_has(&digests->stalled, slot) &&
           local_is_in_sync(storage->local, digests->keyspace, slot);
}

enum err damage_admit(const struct storage *storage, struct slice name)
{
    if (storage->integrity.damaged_slots == 0 || !RULE(HOLD_DAMAGED))
        return ERR_OK;
    const struct digests *digests = digests_find(storage, store_key_keyspace(name));
    unsigned slot = store_key_slot(name);
    if (digests == NULL)
        return ERR_OK;
    // Slot 0 has the record of the last FLUSHDB, on which every key depends.
    if (is_being_repaired(storage, digests, slot) || is_being_repaired(storage, digests, 0))
        return ERR_BUSY;
    if (!slot_set_has(&digests->stalled, slot) || slot_set_has(&digests->is_isolated, slot))
        return ERR_OK;
    const struct replica_set *set = local_slot(storage->local, digests->keyspace, (uint16_t)slot);
    node_set live = cluster_map_live(&storage->local->agreement->map);
    return set != NULL && node_set_count(set->in_sync & live) > 1 ? ERR_OK : ERR_CORRUPT;
}

bool damage_blocks_scans(const struct storage *storage, uint32_t keyspace)
{
    const struct digests *digests =
        storage->integrity.damaged_slots > 0 ? digests_find(storage, keyspace) : NULL;
    for (unsigned slot = 0; digests != NULL && slot_set_find(&digests->damaged, &slot); slot++)
        if (is_being_repaired(storage, digests, slot))
            return true;
    return storage->damaged_pairs.length > 0;
}

bool damage_awaits_check(const struct storage *storage, const struct digests *digests,
                         const struct slot_set *slots)
{
    const struct tally *check = &storage->check;
    return slot_set_next(slots, digests->built) < SLOTS ||
           slot_set_overlaps(&digests->to_check, slots) ||
           (check->is_running && check->keyspace == digests->keyspace &&
            slot_set_overlaps(&check->slots, slots));
}

bool damage_is_unsettled(const struct storage *storage, const struct digests *digests,
                         const struct slot_set *slots)
{
    struct slot_set repairable = digests->damaged;
    slot_set_subtract(&repairable, &digests->stalled);
    return slot_set_overlaps(&repairable, slots) || damage_awaits_check(storage, digests, slots);
}
