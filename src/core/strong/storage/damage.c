#include "core/strong/storage/damage.h"

#include "base/check.h"
#include "base/rule.h"

// Adds the slot's state to the reported numbers if `sign` is 1, and subtracts it if it is -1.
static void count_slot(struct storage *storage, const struct digests *digests, unsigned slot,
                       int sign)
{
    if (!slot_set_has(&digests->health.damaged, slot) ||
        !local_is_in_sync(storage->local, digests->keyspace, slot))
        return;
    storage->integrity.damaged_slots += (unsigned)sign;
    if (slot_health_of(&digests->health, slot) == SLOT_STALLED)
        storage->integrity.stalled_slots += (unsigned)sign;
}

bool damage_read_former(const struct storage *storage, const struct tail_entry *entry,
                        struct txn_write *write)
{
    struct record record;
    enum err error = tail_read(&storage->tail, entry, write->name, &record);
    bool is_damaged = error == ERR_CORRUPT ||
                      (error == ERR_OK && stamp_compare(record.stamp, lost_version(0)) == 0);
    if (!is_damaged || !RULE(SENT_FORMER)) {
        write->former =
            error == ERR_OK ? txn_former_of(&record) : (struct txn_former){.exists = false};
        return true;
    }
    // A takeover also sends writes that this replica has already committed.
    if (write->record.stamp.id == storage->local->self || !write->former.exists)
        write->former = txn_former_of(&write->record);
    return false;
}

void damage_count(struct storage *storage)
{
    storage->integrity.damaged_slots = storage->integrity.stalled_slots = 0;
    for (struct digests *digests = NULL; (digests = digests_next(storage, digests)) != NULL;)
        for (unsigned slot = 0; slot_set_find(&digests->health.damaged, &slot); slot++)
            count_slot(storage, digests, slot, 1);
}

void damage_move(struct storage *storage, struct digests *digests, unsigned slot,
                 enum slot_health to)
{
    enum slot_health from = slot_health_of(&digests->health, slot);
    // A copy that is not in sync has no say in what is lost (rule 74).
    CHECK((to != SLOT_STALLED && to != SLOT_ACCEPTING) ||
          local_is_in_sync(storage->local, digests->keyspace, slot));
    if (to == SLOT_REPAIRING && (from == SLOT_INTACT || from == SLOT_RECOUNTING))
        integrity_report(&storage->integrity, INTEGRITY_DAMAGED, digests->keyspace, slot);
    if (to == SLOT_STALLED && from != SLOT_STALLED)
        integrity_report(&storage->integrity, INTEGRITY_STALLED, digests->keyspace, slot);
    // A repair compares only the stored records, which may differ from the cached ones.
    collection_cache_clear(&storage->cache);
    count_slot(storage, digests, slot, -1);
    slot_health_move(&digests->health, slot, to);
    count_slot(storage, digests, slot, 1);
    digests_touch(digests, slot);
    storage->needs_tick = true;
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
    const struct tail_entry *entry = tail_find(&storage->tail, name);
    // A write that has not reached the store yet will replace the pair.
    if (entry != NULL && (entry->token > storage->durable_token || !RULE(REWRITE_TAIL)))
        return;
    damage_note(storage, name);
    if (storage->damaged_pairs.length < DAMAGED_PAIRS_BYTES)
        buf_append_counted(&storage->damaged_pairs, name);
    storage->needs_tick = true;
}

static bool is_being_repaired(const struct storage *storage, const struct digests *digests,
                              unsigned slot)
{
    return slot_set_has(&digests->health.damaged, slot) &&
           slot_health_of(&digests->health, slot) != SLOT_STALLED &&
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
    if (slot_health_of(&digests->health, slot) != SLOT_STALLED ||
        slot_set_has(&digests->health.isolated, slot))
        return ERR_OK;
    const struct replica_set *set = local_slot(storage->local, digests->keyspace, (uint16_t)slot);
    node_set live = cluster_map_live(&storage->local->agreement->map);
    // Without placeholders, a missing record would read as absent. That is accepted only after
    // another replica's records have been merged (invariant 3).
    bool is_merged = set != NULL && node_set_count(set->in_sync & live) > 1;
    return is_merged ? ERR_OK : ERR_CORRUPT;
}

bool damage_blocks_scans(const struct storage *storage, uint32_t keyspace)
{
    const struct digests *digests =
        storage->integrity.damaged_slots > 0 ? digests_find(storage, keyspace) : NULL;
    for (unsigned slot = 0; digests != NULL && slot_set_find(&digests->health.damaged, &slot);
         slot++)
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
    struct slot_set repairable = digests->health.damaged;
    const struct slot_set stalled = slot_health_select(&digests->health, SLOT_STALLED);
    slot_set_subtract(&repairable, &stalled);
    return slot_set_overlaps(&repairable, slots) || damage_awaits_check(storage, digests, slots);
}
