// Leftovers: certificates that no joiner needs any more, and data of slots that moved away.
//
// A slot is swept some time after it was named, when the map lets it, and after all that was
// written before the map is durable: a scan does not show what is still queued. A key with a
// flight is never touched: its write may be queued behind what the store shows.

#include "core/strong/cleanup/sweep.h"

#include "base/check.h"
#include "core/strong/cleanup/leftovers.h"
#include "core/strong/storage/prefix.h"

enum { SLOTS_PER_TICK = 64, RECORDS_PER_TICK = 4096, SWEEP_INTERVAL_US = 20 * 1000 };

static void sweep_add(struct cleanup *cleanup, uint32_t keyspace, unsigned slot)
{
    unsigned at = 0;
    while (at < cleanup->sweep_count && cleanup->sweeps[at].keyspace != keyspace)
        at++;
    if (at == KEYSPACES_MAX)
        return;
    if (at == cleanup->sweep_count) {
        cleanup->sweeps[at].keyspace = keyspace;
        slot_set_clear(&cleanup->sweeps[at].slots);
        cleanup->sweep_count++;
    }
    slot_set_add(&cleanup->sweeps[at].slots, slot);
}

// The slots of a keyspace that this node may have data of. Before the first map after a start: all,
// for there may be leftovers that were not swept.
static struct holding *holding_of(struct cleanup *cleanup, uint32_t keyspace)
{
    unsigned at = 0;
    while (at < cleanup->holding_count && cleanup->holdings[at].keyspace != keyspace)
        at++;
    if (at == cleanup->holding_count) {
        CHECK(at < KEYSPACES_MAX);
        cleanup->holdings[at].keyspace = keyspace;
        memset(&cleanup->holdings[at].slots, 0xff, sizeof cleanup->holdings[at].slots);
        cleanup->holding_count++;
    }
    return &cleanup->holdings[at];
}

// Data of slots that this node holds no more, by the newest map, is to be swept.
static void sweep_keyspace_on_map(struct cleanup *cleanup, const struct map_keyspace *keyspace)
{
    struct holding *holding = holding_of(cleanup, keyspace->keyspace.id);
    for (unsigned slot = 0; slot < SLOTS; slot++) {
        const struct replica_set *set = map_keyspace_slot(keyspace, (uint16_t)slot);
        bool holds = node_set_has(set->in_sync | set->joining | set->target, cleanup->local->self);
        bool held = slot_set_has(&holding->slots, slot);
        if (holds == held)
            continue;
        if (holds) {
            slot_set_add(&holding->slots, slot);
        } else {
            sweep_add(cleanup, holding->keyspace, slot);
            slot_set_remove(&holding->slots, slot);
        }
    }
}

void sweep_on_map(struct cleanup *cleanup)
{
    const struct cluster_map *map = &cleanup->local->agreement->map;
    unsigned kept = 0;
    for (unsigned i = 0; i < cleanup->holding_count; i++)
        if (cluster_map_keyspace(map, cleanup->holdings[i].keyspace) != NULL)
            cleanup->holdings[kept++] = cleanup->holdings[i];
    cleanup->holding_count = kept;
    kept = 0;
    for (unsigned i = 0; i < cleanup->sweep_count; i++)
        if (cluster_map_keyspace(map, cleanup->sweeps[i].keyspace) != NULL)
            cleanup->sweeps[kept++] = cleanup->sweeps[i];
    cleanup->sweep_count = kept;
    for (unsigned i = 0; i < map->keyspace_count; i++)
        sweep_keyspace_on_map(cleanup, &map->keyspaces[i]);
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

enum err sweep_load(struct cleanup *cleanup)
{
    struct note_key first;
    struct note_key end;
    return cleanup->storage->data->ops->scan(
        cleanup->storage->data->self, STORE_META, note_key_make(&first, 0, 0),
        note_key_make(&end, UINT32_MAX, SLOTS), load_note, cleanup);
}

// --- sweeping

// True when the slot is done with, false when its time has not come.
static bool sweep_slot(struct cleanup *cleanup, struct effects *effects, uint32_t keyspace,
                       uint16_t slot, unsigned *budget)
{
    const struct replica_set *set = local_slot(cleanup->local, keyspace, slot);
    node_set holders = set != NULL ? set->in_sync | set->joining | set->target : 0;
    bool held = node_set_has(holders, cleanup->local->self);
    if (held && (set->joining != 0 || !node_set_has(set->in_sync, cleanup->local->self)))
        return false;
    if (!leftovers_remove(cleanup, effects, keyspace, slot, !held, budget))
        return false;
    struct note_key note;
    effects_remove(effects, EFFECT_DATA, STORE_META, note_key_make(&note, keyspace, slot));
    if (!held)
        prefix_forget(effects, keyspace, slot);
    return true;
}

static unsigned sweep_some(struct cleanup *cleanup, struct effects *effects, struct sweep *sweep,
                           unsigned most, unsigned *budget)
{
    unsigned done = 0;
    for (unsigned slot = slot_set_next(&sweep->slots, 0);
         *budget > 0 && slot < SLOTS && done < most;
         slot = slot_set_next(&sweep->slots, slot + 1)) {
        if (sweep_slot(cleanup, effects, sweep->keyspace, (uint16_t)slot, budget)) {
            slot_set_remove(&sweep->slots, slot);
            done++;
        }
    }
    return done;
}

void sweep_tick(struct cleanup *cleanup, struct effects *effects)
{
    if (!cleanup->local->live || cleanup->sweep_count == 0 ||
        cleanup->storage->durable_token < cleanup->sweep_token)
        return;
    unsigned done = 0;
    unsigned kept = 0;
    unsigned budget = RECORDS_PER_TICK;
    for (unsigned i = 0; i < cleanup->sweep_count; i++) {
        done += sweep_some(cleanup, effects, &cleanup->sweeps[i], SLOTS_PER_TICK - done, &budget);
        if (slot_set_count(&cleanup->sweeps[i].slots) > 0)
            cleanup->sweeps[kept++] = cleanup->sweeps[i];
    }
    cleanup->sweep_count = kept;
    if ((done > 0 || budget == 0) && kept > 0)
        effects_wake(effects, effects->now_us + SWEEP_INTERVAL_US);
}
