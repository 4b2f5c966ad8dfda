#include "core/strong/storage/tally.h"

#include "base/check.h"
#include "base/hash.h"
#include "core/strong/storage/slot_sizes.h"

void tally_begin(struct tally *tally, uint32_t keyspace, const struct slot_set *slots,
                 unsigned first, struct stamp flushed)
{
    CHECK(first < SLOTS);
    memset(tally, 0, sizeof *tally);
    tally->is_running = true;
    tally->keyspace = keyspace;
    tally->flushed = flushed;
    // A tally has room for one aligned window of TALLY_SLOTS slots.
    for (unsigned slot = first; slot / TALLY_SLOTS == first / TALLY_SLOTS; slot++)
        slot_set_add(&tally->slots, slot);
    if (slots != NULL)
        slot_set_intersect(&tally->slots, slots);
}

void tally_count(struct tally *tally, struct slice name, const struct txn_former *version, int sign)
{
    struct slot_tally *slot = &tally->of[store_key_slot(name) % TALLY_SLOTS];
    if (!version->exists)
        return;
    slot->sum += (uint64_t)sign * digest_term(hash64(name, 0), version->stamp);
    slot->size += sign * size_of_record(name, version);
    slot->lost += version_is_lost(version->stamp) ? (uint32_t)sign : 0;
    // The digest covers all records, but the key counts only the user keys that no flush hides.
    if (store_key_kind(name) != RECORD_KEY || version->stamp.counter < tally->flushed.counter)
        return;
    slot->keys += (uint32_t)sign;
    slot->expiring += version->expiry_ms != 0 ? (uint32_t)sign : 0;
}

static bool has_slot_of(const struct tally *tally, struct slice name)
{
    return tally->is_running && store_key_keyspace(name) == tally->keyspace &&
           slot_set_has(&tally->slots, store_key_slot(name));
}

void tally_on_write(struct tally *tally, const struct txn_write *write)
{
    // The scan will see a write that lies ahead of it, so applying that here would count it twice.
    if (!has_slot_of(tally, write->name) || !record_scan_has_passed(&tally->scan, write->name))
        return;
    const struct txn_former next = txn_former_of(&write->record);
    tally_count(tally, write->name, &write->former, -1);
    tally_count(tally, write->name, &next, 1);
}

void tally_drop(struct tally *tally, struct slice name)
{
    if (has_slot_of(tally, name))
        slot_set_remove(&tally->slots, store_key_slot(name));
}
