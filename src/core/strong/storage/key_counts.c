#include "core/strong/storage/key_counts.h"

#include "base/check.h"
#include "base/limit.h"
#include "core/txn/flush.h"

#include <stdlib.h>

enum {
    NOTES_MAX = 256, // limit of stored counter updates per keyspace; the first has all slots
    NOTE_PREFIX_BYTES = sizeof NOTE_COUNTS - 1
};

// The flags in a note. Release 0.7.0 takes any of them for COUNTS_NEED_RECOUNT, which is harmless.
enum { COUNTS_NEED_RECOUNT = 1, COUNTS_FLUSHING = 2 };

struct slot_count {
    uint32_t keys;
    uint32_t expiring;
};

struct keyspace_counts {
    struct list link;
    uint32_t keyspace;
    struct stamp flushed; // version of the last FLUSHDB; older keys are not counted
    bool is_flushing;     // that FLUSHDB still has its record, unless the record is damaged
    bool is_counting;
    struct record_scan scan;
    // A replica that is catching up receives records and FLUSHDB markers in any order, so it must
    // count its keys again afterwards.
    bool needs_recount;
    unsigned note_count; // the number of counter updates in the store
    bool is_changed;
    bool needs_full_note;
    struct slot_set changed;
    struct slot_count slots[SLOTS]; // changed only by set_slot_count and reset
    struct key_count total;         // their sum
};

static struct keyspace_counts *find_counts(const struct storage *storage, uint32_t keyspace)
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

static void set_slot_count(struct keyspace_counts *counts, unsigned slot, struct slot_count value)
{
    counts->total.keys += (uint64_t)value.keys - counts->slots[slot].keys;
    counts->total.expiring += (uint64_t)value.expiring - counts->slots[slot].expiring;
    counts->slots[slot] = value;
}

// Adds `step`, which is 1 or -1, to the counters of the key's slot. Ignores flushed keys.
static void count(struct keyspace_counts *counts, struct slice name, struct stamp stamp,
                  uint64_t expiry_ms, int step)
{
    if (stamp.counter < counts->flushed.counter)
        return;
    uint16_t slot = store_key_slot(name);
    struct slot_count value = counts->slots[slot];
    value.keys += (uint32_t)step;
    value.expiring += expiry_ms != 0 ? (uint32_t)step : 0;
    set_slot_count(counts, slot, value);
    slot_set_add(&counts->changed, slot);
    counts->is_changed = true;
}

static bool is_covered(const struct keyspace_counts *counts, struct slice name)
{
    return store_key_keyspace(name) == counts->keyspace && store_key_kind(name) == RECORD_KEY &&
           (!counts->is_counting || record_scan_has_passed(&counts->scan, name));
}

static void reset(struct keyspace_counts *counts, struct stamp flushed)
{
    memset(counts->slots, 0, sizeof counts->slots);
    counts->total = (struct key_count){0};
    counts->flushed = flushed;
    counts->is_flushing = !stamp_is_zero(flushed);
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
        bool is_queued = entry->token != TAIL_TOKEN_UNQUEUED;
        if (is_covered(counts, write->name) && is_queued && !write->record.dead)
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
    struct keyspace_counts *counts = find_counts(storage, store_key_keyspace(write->name));
    const struct record *record = &write->record;
    if (counts == NULL)
        return;
    if (flush_is_name(write->name)) {
        counts->needs_recount |= is_learner(storage, counts->keyspace);
        if (stamp_compare(flush_decode(record), counts->flushed) > 0)
            apply_flush(&storage->tail, counts, flush_decode(record));
        counts->is_flushing = !record->dead;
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

// Returns the version of the FLUSHDB whose keys are still being deleted, or zero.
static struct stamp unfinished_flush(const struct storage *storage, uint32_t keyspace)
{
    struct store_key name;
    struct record record;
    flush_name(&name, keyspace);
    struct slice flush = store_key_slice(&name);
    enum err error = tail_read(&storage->tail, tail_find(&storage->tail, flush), flush, &record);
    return error == ERR_OK ? flush_decode(&record) : (struct stamp){0};
}

// A placeholder's version is below that of any FLUSHDB, but a finished flush hides nothing.
static uint64_t uncounted_lost_keys(const struct storage *storage,
                                    const struct keyspace_counts *counts,
                                    const struct slot_set *slots)
{
    const struct lost_table *lost = &storage->integrity.lost;
    uint64_t keys = 0;
    if (lost->count == 0 || stamp_is_zero(counts->flushed) ||
        !stamp_is_zero(unfinished_flush(storage, counts->keyspace)))
        return 0;
    for (size_t i = 0; i < lost->count; i++) {
        struct slice name = lost_name(lost->records[i]);
        if (is_covered(counts, name) &&
            (slots == NULL || slot_set_has(slots, store_key_slot(name))))
            keys++;
    }
    return keys;
}

static struct key_count sum_slot_counts(const struct keyspace_counts *counts,
                                        const struct slot_set *slots)
{
    struct key_count sum = {0};
    for (unsigned slot = 0; slot_set_find(slots, &slot); slot++) {
        sum.keys += counts->slots[slot].keys;
        sum.expiring += counts->slots[slot].expiring;
    }
    return sum;
}

bool key_counts_sum(const struct storage *storage, uint32_t keyspace, const struct slot_set *slots,
                    struct key_count *out)
{
    const struct keyspace_counts *counts = find_counts(storage, keyspace);
    *out = (struct key_count){0};
    if (counts == NULL || counts->is_counting || counts->needs_recount)
        return false;
    *out = slots == NULL || slot_set_count(slots) == SLOTS ? counts->total
                                                           : sum_slot_counts(counts, slots);
    out->keys += uncounted_lost_keys(storage, counts, slots);
    return true;
}

struct stamp key_counts_flushed(const struct storage *storage, uint32_t keyspace)
{
    const struct keyspace_counts *counts = find_counts(storage, keyspace);
    return counts != NULL ? counts->flushed : (struct stamp){0};
}

struct stamp key_counts_unfinished_flush(const struct storage *storage, uint32_t keyspace)
{
    const struct keyspace_counts *counts = find_counts(storage, keyspace);
    return counts != NULL && counts->is_flushing ? counts->flushed : (struct stamp){0};
}

static bool is_comparable(const struct keyspace_counts *counts, const struct tally *tally)
{
    return counts != NULL && !counts->is_counting && !counts->needs_recount &&
           stamp_compare(counts->flushed, tally->flushed) == 0;
}

// Returns how many of a slot's missing keys were written after the unfinished flush (rule 61). The
// counters omit flushed keys, so their excess over the tally is that number. If they cannot be
// compared, the result names the flush without a count.
struct keys_after_flush key_counts_missing(const struct storage *storage, const struct tally *tally,
                                           unsigned slot)
{
    const struct keyspace_counts *counts = find_counts(storage, tally->keyspace);
    uint64_t flush = unfinished_flush(storage, tally->keyspace).counter;
    uint32_t found = tally->of[slot % TALLY_SLOTS].keys;
    if (flush == 0 || !is_comparable(counts, tally))
        return (struct keys_after_flush){.flush = flush};
    if (counts->slots[slot].keys <= found)
        return (struct keys_after_flush){.flush = 0};
    return (struct keys_after_flush){flush, counts->slots[slot].keys - found};
}

void key_counts_correct(struct storage *storage, const struct tally *tally)
{
    struct keyspace_counts *counts = find_counts(storage, tally->keyspace);
    if (!is_comparable(counts, tally))
        return;
    for (unsigned slot = 0; slot_set_find(&tally->slots, &slot); slot++) {
        const struct slot_tally *found = &tally->of[slot % TALLY_SLOTS];
        if (counts->slots[slot].keys == found->keys &&
            counts->slots[slot].expiring == found->expiring)
            continue;
        set_slot_count(counts, slot, (struct slot_count){found->keys, found->expiring});
        slot_set_add(&counts->changed, slot);
        counts->is_changed = true;
        integrity_report(&storage->integrity, INTEGRITY_REWRITTEN, tally->keyspace, slot);
    }
}

// --- the background scan

static void begin_scan(const struct storage *storage, struct effects *effects,
                       struct keyspace_counts *counts, bool may_have_flush)
{
    reset(counts, may_have_flush ? unfinished_flush(storage, counts->keyspace) : (struct stamp){0});
    record_scan_begin(&counts->scan, counts->keyspace, RECORD_KEY);
    counts->is_counting = true;
    counts->needs_recount = false;
    effects_wake(effects, effects->now_us);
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
            // A flush ends before the slots separate, so its version no longer hides anything then.
            begin_scan(storage, effects, counts, placement->keyspace.together);
        }
    }
    for (unsigned i = 0; i < map->keyspace_count; i++)
        if (find_counts(storage, map->keyspaces[i].keyspace.id) == NULL)
            begin_scan(storage, effects, add(storage, map->keyspaces[i].keyspace.id), true);
}

static void visit_counted_record(void *context, struct slice name, const struct txn_former *version)
{
    count(context, name, version->stamp, version->expiry_ms, 1);
}

void key_counts_tick(struct storage *storage, struct effects *effects)
{
    struct list *all = &storage->key_counts;
    for (struct list *link = all->next; storage->local->live && link != all; link = link->next) {
        struct keyspace_counts *counts = LIST_ITEM(link, struct keyspace_counts, link);
        if (!counts->is_counting)
            continue;
        const struct record_visitor visitor = {
            .queued = visit_counted_record, .skips_values = true, .context = counts};
        struct budget budget = budget_begin(storage->local->progress);
        counts->is_counting =
            record_scan_step(&counts->scan, storage, &visitor, &budget) != SCAN_FINISHED;
        counts->is_changed = true;
        if (budget.items > 0)
            (void)effects_token(effects, EFFECT_DATA);
        effects_wake(effects, effects->now_us);
        return;
    }
}

// --- storing and loading the counters

struct count_note_name {
    uint8_t bytes[NOTE_PREFIX_BYTES + 5];
};

static struct slice count_note_name_make(struct count_note_name *out, uint32_t keyspace,
                                         unsigned number)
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
    struct count_note_name name;
    bool is_full =
        counts->needs_full_note || LIMIT_REACHED(COUNTER_NOTES, counts->note_count, NOTES_MAX);
    buf_clear(note);
    stamp_encode(note, counts->flushed);
    buf_append_u8(note, (uint8_t)((counts->needs_recount ? COUNTS_NEED_RECOUNT : 0) |
                                  (counts->is_flushing ? COUNTS_FLUSHING : 0)));
    buf_append_counted(note, counts->is_counting ? record_scan_position(&counts->scan)
                                                 : slice_of(NULL, 0));
    for (unsigned slot = 0; is_full && slot < SLOTS; slot++)
        if (counts->slots[slot].keys != 0)
            append_slot(note, counts, slot);
    for (unsigned slot = slot_set_next(&counts->changed, 0); !is_full && slot < SLOTS;
         slot = slot_set_next(&counts->changed, slot + 1))
        append_slot(note, counts, slot);
    while (is_full && counts->note_count > 0)
        effects_remove(effects, EFFECT_DATA, STORE_META,
                       count_note_name_make(&name, counts->keyspace, --counts->note_count));
    effects_put(effects, EFFECT_DATA, STORE_META,
                count_note_name_make(&name, counts->keyspace, counts->note_count++),
                buf_slice(note));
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

void key_counts_rewrite(struct storage *storage, uint32_t keyspace)
{
    struct keyspace_counts *counts = find_counts(storage, keyspace);
    if (counts != NULL)
        counts->is_changed = counts->needs_full_note = true;
}

// If a note is missing or malformed, the keyspace is counted again. The scrub corrects the counters
// if only the last notes are missing.
static bool load_count_note(void *context, struct slice name, struct slice value)
{
    struct storage *storage = context;
    struct cursor key = cursor_of(name);
    struct cursor in = cursor_of(value);
    (void)cursor_bytes(&key, NOTE_PREFIX_BYTES);
    uint32_t keyspace = cursor_u32_be(&key);
    struct keyspace_counts *counts = find_counts(storage, keyspace);
    counts = counts != NULL ? counts : add(storage, keyspace);
    counts->flushed = stamp_decode(&in);
    uint8_t flags = cursor_u8(&in);
    counts->needs_recount = (flags & COUNTS_NEED_RECOUNT) != 0;
    counts->is_flushing = (flags & COUNTS_FLUSHING) != 0;
    struct slice next = cursor_counted(&in);
    in.failed |= cursor_u8(&key) != counts->note_count++;
    record_scan_begin(&counts->scan, keyspace, RECORD_KEY);
    counts->is_counting =
        next.length >= STORE_KEY_PREFIX_BYTES && next.length <= STORE_KEY_BYTES_MAX;
    if (counts->is_counting)
        table_scan_seek(&counts->scan.scan, next);
    while (cursor_left(&in) > 0) {
        unsigned slot = (unsigned)cursor_varint_max(&in, SLOTS - 1);
        struct slot_count loaded = {.keys = (uint32_t)cursor_varint_max(&in, UINT32_MAX)};
        loaded.expiring = (uint32_t)cursor_varint_max(&in, UINT32_MAX);
        set_slot_count(counts, slot, loaded);
    }
    if (in.failed) {
        counts->needs_recount = true;
        // The next save then removes every note that can exist, and writes a full one.
        counts->note_count = NOTES_MAX;
    }
    return true;
}

enum err key_counts_load(struct storage *storage)
{
    struct count_note_name first;
    struct count_note_name end;
    enum err error = storage->data->ops->scan(storage->data->self, STORE_META,
                                              count_note_name_make(&first, 0, 0),
                                              count_note_name_make(&end, UINT32_MAX, 0),
                                              load_count_note, storage, &scan_skipping_damaged);
    return error;
}
