// Leftovers: certificates that no joiner needs any more, and data of slots that moved away.
//
// A slot is swept some time after it was named, when the map lets it, and after all that was
// written before the map is durable: a scan does not show what is still queued. A key with a
// flight is never touched: its write may be queued behind what the store shows.

#include "base/check.h"
#include "core/strong/legacy/legacy.h"
#include "core/strong/strong_parts.h"

enum { SLOTS_PER_TICK = 64, RECORDS_PER_TICK = 4096, SWEEP_INTERVAL_US = 20 * 1000 };

void sweep_add(struct strong *strong, uint32_t keyspace, unsigned slot)
{
    unsigned at = 0;
    while (at < strong->sweep_count && strong->sweeps[at].keyspace != keyspace)
        at++;
    if (at == KEYSPACES_MAX)
        return;
    if (at == strong->sweep_count) {
        strong->sweeps[at].keyspace = keyspace;
        slot_set_clear(&strong->sweeps[at].slots);
        strong->sweep_count++;
    }
    slot_set_add(&strong->sweeps[at].slots, slot);
}

// --- the durable notes of slots that hold tombstones

struct note_key {
    uint8_t bytes[sizeof NOTE_UNSWEPT - 1 + STORE_KEY_PREFIX_BYTES];
};

static struct slice note_key_make(struct note_key *out, uint32_t keyspace, unsigned slot)
{
    struct store_key prefix;
    store_key_make(&prefix, keyspace, slot, slice_of(NULL, 0));
    memcpy(out->bytes, NOTE_UNSWEPT, sizeof NOTE_UNSWEPT - 1);
    memcpy(out->bytes + sizeof NOTE_UNSWEPT - 1, prefix.bytes, STORE_KEY_PREFIX_BYTES);
    return slice_of(out->bytes, sizeof out->bytes);
}

void sweep_add_tombstone(struct strong *strong, struct effects *effects, uint32_t keyspace,
                         uint16_t slot)
{
    struct note_key note;
    effects_put(effects, EFFECT_DATA, STORE_META, note_key_make(&note, keyspace, slot),
                slice_of(NULL, 0));
    sweep_add(strong, keyspace, slot);
}

static bool load_note(void *context, struct slice name, struct slice value)
{
    struct cursor in = cursor_of(name);
    (void)value;
    (void)cursor_bytes(&in, sizeof NOTE_UNSWEPT - 1);
    uint32_t keyspace = cursor_u32_be(&in);
    uint16_t slot = cursor_u16_be(&in);
    if (cursor_finish(&in) == ERR_OK && slot < SLOTS)
        sweep_add(context, keyspace, slot);
    return true;
}

enum err sweep_load(struct strong *strong)
{
    struct note_key first;
    struct note_key end;
    return strong->data->ops->scan(strong->data->self, STORE_META, note_key_make(&first, 0, 0),
                                   note_key_make(&end, UINT32_MAX, SLOTS), load_note, strong);
}

// --- sweeping

// True when the slot is done with, false when its time has not come.
static bool sweep_slot(struct strong *strong, struct effects *effects, uint32_t keyspace,
                       uint16_t slot, unsigned *budget)
{
    const struct replica_set *set = strong_slot(strong, keyspace, slot);
    node_set holders = set != NULL ? set->in_sync | set->joining | set->target : 0;
    bool held = node_set_has(holders, strong->self);
    if (held && (set->joining != 0 || !node_set_has(set->in_sync, strong->self)))
        return false;
    if (!(strong->is_sharded ? leftovers_remove(strong, effects, keyspace, slot, !held, budget)
                             : legacy_sweep_slot(strong, effects, keyspace, slot, !held)))
        return false;
    struct note_key note;
    effects_remove(effects, EFFECT_DATA, STORE_META, note_key_make(&note, keyspace, slot));
    if (!held)
        prefix_forget(effects, keyspace, slot);
    return true;
}

static unsigned sweep_some(struct strong *strong, struct effects *effects, struct sweep *sweep,
                           unsigned most, unsigned *budget)
{
    unsigned done = 0;
    for (unsigned slot = slot_set_next(&sweep->slots, 0);
         *budget > 0 && slot < SLOTS && done < most;
         slot = slot_set_next(&sweep->slots, slot + 1)) {
        if (sweep_slot(strong, effects, sweep->keyspace, (uint16_t)slot, budget)) {
            slot_set_remove(&sweep->slots, slot);
            done++;
        }
    }
    return done;
}

void sweep_tick(struct strong *strong, struct effects *effects)
{
    if (!strong->live || strong->sweep_count == 0 || strong->durable_token < strong->sweep_token)
        return;
    unsigned done = 0;
    unsigned kept = 0;
    unsigned budget = RECORDS_PER_TICK;
    for (unsigned i = 0; i < strong->sweep_count; i++) {
        done += sweep_some(strong, effects, &strong->sweeps[i], SLOTS_PER_TICK - done, &budget);
        if (slot_set_count(&strong->sweeps[i].slots) > 0)
            strong->sweeps[kept++] = strong->sweeps[i];
    }
    strong->sweep_count = kept;
    if ((done > 0 || budget == 0) && kept > 0)
        effects_wake(effects, effects->now_us + SWEEP_INTERVAL_US);
}
