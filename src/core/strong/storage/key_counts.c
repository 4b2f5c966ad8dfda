#include "core/strong/storage/key_counts.h"

#include "base/check.h"
#include "core/txn/flush.h"

#include <stdlib.h>

enum {
    NOTES_MAX = 256, // limit of stored counter updates per keyspace; the first has all slots
    NOTE_PREFIX_BYTES = sizeof NOTE_COUNTS - 1,
    STEP_RECORDS = 8192,
    STEP_BYTES = 16 << 20,
    STEP_INTERVAL_US = 2000
};

struct slot_count {
    uint32_t keys;
    uint32_t expiring;
};

struct keyspace_counts {
    struct list link;
    uint32_t keyspace;
    struct stamp flushed;  // version of the last FLUSHDB; older keys are not counted
    struct store_key next; // where the counting scan continues; empty when it is finished
    uint64_t scan_token;   // the scan starts once the write with this sequence number is durable
    // A replica that is catching up receives records and FLUSHDB markers in any order, so it must
    // count its keys again afterwards.
    bool needs_recount;
    unsigned note_count; // the number of counter updates in the store
    bool is_changed;
    bool needs_full_note;
    struct slot_set changed;
    struct slot_count slots[SLOTS];
};

static struct keyspace_counts *find(const struct storage *storage, uint32_t keyspace)
{
    const struct list *all = &storage->key_counts;
    for (struct list *link = all->next; link != all; link = link->next)
        if (LIST_ITEM(link, struct keyspace_counts, link)->keyspace == keyspace)
            return LIST_ITEM(link, struct keyspace_counts, link);
    return NULL;
}

static struct keyspace_counts *add(struct storage *storage, uint32_t keyspace)
{
    struct keyspace_counts *counts = memory_zeroed(1, sizeof *counts);
    counts->keyspace = keyspace;
    list_append(&storage->key_counts, &counts->link);
    return counts;
}

void key_counts_release(struct storage *storage)
{
    struct list *link;
    while ((link = list_take_first(&storage->key_counts)) != NULL)
        free(LIST_ITEM(link, struct keyspace_counts, link));
}

// --- counting

// Adds `step`, which is 1 or -1, to the counters of the key's slot. Ignores flushed keys.
static void count(struct keyspace_counts *counts, struct slice name, struct stamp stamp,
                  uint64_t expiry_ms, int step)
{
    if (stamp.counter < counts->flushed.counter)
        return;
    uint16_t slot = store_key_slot(name);
    counts->slots[slot].keys += (uint32_t)step;
    counts->slots[slot].expiring += expiry_ms != 0 ? (uint32_t)step : 0;
    slot_set_add(&counts->changed, slot);
    counts->is_changed = true;
}

static bool is_covered(const struct keyspace_counts *counts, struct slice name)
{
    return store_key_keyspace(name) == counts->keyspace && store_key_kind(name) == RECORD_KEY &&
           (counts->next.length == 0 || slice_compare(name, store_key_slice(&counts->next)) < 0);
}

static void reset(struct keyspace_counts *counts, struct stamp flushed)
{
    memset(counts->slots, 0, sizeof counts->slots);
    counts->flushed = flushed;
    counts->is_changed = counts->needs_full_note = true;
}

// Resets the counters after a FLUSHDB, and counts the keys that were written after the flush but
// stored before its marker. Such keys are in the flush's batch, so they are still in `tail`.
static void apply_flush(const struct tail *tail, struct keyspace_counts *counts,
                        struct stamp flushed)
{
    reset(counts, flushed);
    for (struct table_node *node = table_first(&tail->entries); node != NULL;
         node = table_next(&tail->entries, node)) {
        const struct tail_entry *entry = LIST_ITEM(node, struct tail_entry, node);
        const struct txn_write *write = &entry->write;
        if (is_covered(counts, write->name) && entry->token != UINT64_MAX && !write->record.dead)
            count(counts, write->name, write->record.stamp, write->record.expiry_ms, 1);
    }
}

// Returns whether the keyspace has a single primary, which FLUSHDB requires, and this node is not
// one of its in-sync replicas.
static bool is_learner(const struct storage *storage, uint32_t keyspace)
{
    const struct map_keyspace *placement =
        cluster_map_keyspace(&storage->local->agreement->map, keyspace);
    return placement != NULL && placement->keyspace.together &&
           !node_set_has(placement->sets[0].in_sync, storage->local->self);
}

void key_counts_on_write(struct storage *storage, const struct txn_write *write)
{
    struct keyspace_counts *counts = find(storage, store_key_keyspace(write->name));
    const struct record *record = &write->record;
    if (counts == NULL)
        return;
    if (flush_is_name(write->name)) {
        counts->needs_recount |= is_learner(storage, counts->keyspace);
        if (stamp_compare(flush_decode(record), counts->flushed) > 0)
            apply_flush(&storage->tail, counts, flush_decode(record));
        counts->is_changed = true;
    }
    bool changes_nothing = write->former.exists && !record->dead &&
                           write->former.stamp.counter >= counts->flushed.counter &&
                           record->stamp.counter >= counts->flushed.counter &&
                           (write->former.expiry_ms != 0) == (record->expiry_ms != 0);
    if (changes_nothing || !is_covered(counts, write->name))
        return;
    if (write->former.exists)
        count(counts, write->name, write->former.stamp, write->former.expiry_ms, -1);
    if (!record->dead)
        count(counts, write->name, record->stamp, record->expiry_ms, 1);
}

bool key_counts_sum(const struct storage *storage, uint32_t keyspace, const struct slot_set *slots,
                    struct key_count *out)
{
    const struct keyspace_counts *counts = find(storage, keyspace);
    *out = (struct key_count){0};
    if (counts == NULL || counts->next.length > 0 || counts->needs_recount)
        return false;
    for (unsigned slot = 0; slot < SLOTS; slot++) {
        if (slots != NULL && !slot_set_has(slots, slot))
            continue;
        out->keys += counts->slots[slot].keys;
        out->expiring += counts->slots[slot].expiring;
    }
    return true;
}

// --- the background scan

static void begin_scan(const struct storage *storage, struct effects *effects,
                       struct keyspace_counts *counts, bool may_have_flush)
{
    struct store_key name;
    struct record record;
    flush_name(&name, counts->keyspace);
    struct slice flush = store_key_slice(&name);
    bool exists = may_have_flush && tail_read(&storage->tail, tail_find(&storage->tail, flush),
                                              flush, &record) == ERR_OK;
    reset(counts, exists ? flush_decode(&record) : (struct stamp){0});
    store_key_make(&counts->next, counts->keyspace, 0, slice_of(NULL, 0));
    counts->needs_recount = false;
    counts->scan_token = effects_token(effects, EFFECT_DATA);
    effects_wake(effects, effects->now_us + STEP_INTERVAL_US);
}

void key_counts_on_map(struct storage *storage, struct effects *effects)
{
    const struct cluster_map *map = &storage->local->agreement->map;
    struct list *next;
    for (struct list *link = storage->key_counts.next; link != &storage->key_counts; link = next) {
        struct keyspace_counts *counts = LIST_ITEM(link, struct keyspace_counts, link);
        next = link->next;
        const struct map_keyspace *placement = cluster_map_keyspace(map, counts->keyspace);
        bool has_flush = !stamp_is_zero(counts->flushed);
        if (placement == NULL) {
            list_remove(link);
            free(counts);
        } else if (is_learner(storage, counts->keyspace)) {
            counts->needs_recount |= has_flush;
            counts->is_changed |= has_flush;
        } else if (counts->needs_recount || (has_flush && !placement->keyspace.together)) {
            begin_scan(storage, effects, counts, placement->keyspace.together);
        }
    }
    for (unsigned i = 0; i < map->keyspace_count; i++)
        if (find(storage, map->keyspaces[i].keyspace.id) == NULL)
            begin_scan(storage, effects, add(storage, map->keyspaces[i].keyspace.id), true);
}

struct step {
    struct keyspace_counts *counts;
    unsigned records;
    size_t bytes;
    struct store_key next;
};

static bool visit(void *context, struct slice name, const struct record *record)
{
    struct step *step = context;
    if (step->records++ == STEP_RECORDS || step->bytes >= STEP_BYTES) {
        store_key_copy(&step->next, name);
        return false;
    }
    step->bytes += record->value.length;
    count(step->counts, name, record->stamp, record->expiry_ms, 1);
    return true;
}

bool key_counts_find_scan(const struct storage *storage, uint32_t *keyspace)
{
    const struct list *all = &storage->key_counts;
    for (struct list *link = all->next; storage->local->live && link != all; link = link->next) {
        const struct keyspace_counts *counts = LIST_ITEM(link, struct keyspace_counts, link);
        *keyspace = counts->keyspace;
        if (counts->next.length > 0)
            return true;
    }
    return false;
}

void key_counts_scan(struct storage *storage, struct effects *effects, uint32_t keyspace)
{
    struct keyspace_counts *counts = find(storage, keyspace);
    struct step step = {.counts = counts};
    struct store_key end;
    CHECK(counts != NULL);
    effects_wake(effects, effects->now_us + STEP_INTERVAL_US);
    if (storage->durable_token < counts->scan_token)
        return;
    store_key_make(&end, keyspace, SLOTS, slice_of(NULL, 0));
    if (tail_scan(&storage->tail, store_key_slice(&counts->next), store_key_slice(&end), visit,
                  &step) == ERR_OK)
        counts->next = step.next;
    counts->is_changed = true;
    (void)effects_token(effects, EFFECT_DATA);
}

// --- storing and loading the counters

struct note_name {
    uint8_t bytes[NOTE_PREFIX_BYTES + 5];
};

static struct slice note_name_make(struct note_name *out, uint32_t keyspace, unsigned number)
{
    memcpy(out->bytes, NOTE_COUNTS, NOTE_PREFIX_BYTES);
    put_be(out->bytes + NOTE_PREFIX_BYTES, 4, keyspace);
    out->bytes[NOTE_PREFIX_BYTES + 4] = (uint8_t)number;
    return slice_of(out->bytes, sizeof out->bytes);
}

static void append_slot(struct buf *out, const struct keyspace_counts *counts, unsigned slot)
{
    buf_append_varint(out, slot);
    buf_append_varint(out, counts->slots[slot].keys);
    buf_append_varint(out, counts->slots[slot].expiring);
}

static void save(struct storage *storage, struct effects *effects, struct keyspace_counts *counts)
{
    struct buf *note = &storage->note;
    struct note_name name;
    bool is_full = counts->needs_full_note || counts->note_count == NOTES_MAX;
    buf_clear(note);
    stamp_encode(note, counts->flushed);
    buf_append_u8(note, counts->needs_recount);
    buf_append_counted(note, store_key_slice(&counts->next));
    for (unsigned slot = 0; is_full && slot < SLOTS; slot++)
        if (counts->slots[slot].keys != 0)
            append_slot(note, counts, slot);
    for (unsigned slot = slot_set_next(&counts->changed, 0); !is_full && slot < SLOTS;
         slot = slot_set_next(&counts->changed, slot + 1))
        append_slot(note, counts, slot);
    while (is_full && counts->note_count > 0)
        effects_remove(effects, EFFECT_DATA, STORE_META,
                       note_name_make(&name, counts->keyspace, --counts->note_count));
    effects_put(effects, EFFECT_DATA, STORE_META,
                note_name_make(&name, counts->keyspace, counts->note_count++), buf_slice(note));
    slot_set_clear(&counts->changed);
    counts->is_changed = counts->needs_full_note = false;
}

void key_counts_save(struct storage *storage, struct effects *effects)
{
    struct list *all = &storage->key_counts;
    for (struct list *link = all->next; link != all; link = link->next)
        if (LIST_ITEM(link, struct keyspace_counts, link)->is_changed)
            save(storage, effects, LIST_ITEM(link, struct keyspace_counts, link));
}

struct loader {
    struct storage *storage;
    bool is_damaged;
};

static bool load_note(void *context, struct slice name, struct slice value)
{
    struct loader *loader = context;
    struct cursor key = cursor_of(name);
    struct cursor in = cursor_of(value);
    (void)cursor_bytes(&key, NOTE_PREFIX_BYTES);
    uint32_t keyspace = cursor_u32_be(&key);
    struct keyspace_counts *counts = find(loader->storage, keyspace);
    counts = counts != NULL ? counts : add(loader->storage, keyspace);
    counts->flushed = stamp_decode(&in);
    counts->needs_recount = cursor_u8(&in) != 0;
    struct slice next = cursor_counted(&in);
    in.failed |=
        cursor_u8(&key) != counts->note_count++ || next.length >= sizeof counts->next.bytes;
    if (!in.failed)
        store_key_copy(&counts->next, next);
    while (cursor_left(&in) > 0) {
        struct slot_count *slot = &counts->slots[cursor_varint_max(&in, SLOTS - 1)];
        slot->keys = (uint32_t)cursor_varint_max(&in, UINT32_MAX);
        slot->expiring = (uint32_t)cursor_varint_max(&in, UINT32_MAX);
    }
    loader->is_damaged = in.failed;
    return !in.failed;
}

enum err key_counts_load(struct storage *storage)
{
    struct loader loader = {.storage = storage};
    struct note_name first;
    struct note_name end;
    enum err error =
        storage->data->ops->scan(storage->data->self, STORE_META, note_name_make(&first, 0, 0),
                                 note_name_make(&end, UINT32_MAX, 0), load_note, &loader);
    return error == ERR_OK && loader.is_damaged ? ERR_CORRUPT : error;
}
