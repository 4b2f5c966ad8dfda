#include "core/strong/storage/key_index.h"

#include "base/check.h"

#include <stdlib.h>

enum {
    INDEX_NOTE_PREFIX_BYTES = sizeof NOTE_INDEXED - 1,
    STEP_INTERVAL_US = 2000,
    STARTING_STEPS = 32
};

// The note of a keyspace is empty if its index is complete, and otherwise has the position of the
// scan that builds it, or this value.
#define NOTE_NOT_MAINTAINED "-"

// Entries are maintained in the last two phases. Whatever the first two leave may be outdated, so
// each build after them begins with a removal.
enum phase { REMOVING, REMOVED, BUILDING, BUILT };

// The state of a keyspace's index, with the background scan that removes or builds it.
struct index_scan {
    struct list link;
    uint32_t keyspace;
    enum phase phase;
    bool is_wanted;             // by the keyspace's options
    struct record_scan records; // while removing, its table scan is in the index instead
    uint64_t token;             // the next step waits until this write sequence number is durable
    unsigned steps;             // since the process started or the option changed
    uint64_t stepped_us;        // for background_yields
};

static struct index_scan *find_index(const struct storage *storage, uint32_t keyspace)
{
    const struct list *all = &storage->index_scans;
    for (struct list *link = all->next; link != all; link = link->next)
        if (LIST_ITEM(link, struct index_scan, link)->keyspace == keyspace)
            return LIST_ITEM(link, struct index_scan, link);
    return NULL;
}

// Until the first cluster map, every index is maintained.
static bool is_maintained(const struct storage *storage, struct slice name)
{
    const struct index_scan *scan = find_index(storage, store_key_keyspace(name));
    return scan == NULL || scan->phase >= BUILDING;
}

// --- entries

struct slice index_key_make(struct index_key *out, uint32_t keyspace, struct slice position)
{
    uint8_t *at = out->bytes + KEY_INDEX_PREFIX_BYTES;
    CHECK(position.length <= KEY_POSITION_BYTES_MAX);
    put_be(out->bytes, KEY_INDEX_PREFIX_BYTES, keyspace);
    (void)slice_copy_to(&at, position);
    return slice_of(out->bytes, KEY_INDEX_PREFIX_BYTES + position.length);
}

struct slice index_key_of_record(struct index_key *out, struct slice name)
{
    return index_key_make(out, store_key_keyspace(name), key_position_of_record(name));
}

void key_index_add(const struct storage *storage, struct effects *effects, struct slice name)
{
    struct index_key key;
    uint8_t slot[2];
    if (!is_maintained(storage, name))
        return;
    put_be(slot, sizeof slot, store_key_slot(name));
    effects_put(effects, EFFECT_DATA, STORE_KEY_INDEX, index_key_of_record(&key, name),
                slice_of(slot, store_key_is_long(name) ? sizeof slot : 0));
}

bool key_index_parse(struct slice key, struct slice value, struct indexed_key *out)
{
    struct cursor in = cursor_of(value);
    out->position =
        slice_of(key.bytes + KEY_INDEX_PREFIX_BYTES, key.length - KEY_INDEX_PREFIX_BYTES);
    out->slot = key_is_valid(out->position) ? slot_of_key(out->position) : cursor_u16_be(&in);
    return cursor_finish(&in) == ERR_OK && out->slot < SLOTS &&
           out->position.length <= LONG_NAME_BYTES;
}

void key_index_on_write(const struct storage *storage, struct effects *effects,
                        const struct txn_write *write)
{
    struct index_key key;
    bool exists = !write->record.dead;
    // An unreadable record counts as absent, so a delete cannot rely on `former`.
    if ((exists && write->former.exists) || store_key_kind(write->name) != RECORD_KEY)
        return;
    if (exists)
        key_index_add(storage, effects, write->name);
    else if (is_maintained(storage, write->name))
        effects_remove(effects, EFFECT_DATA, STORE_KEY_INDEX,
                       index_key_of_record(&key, write->name));
}

// --- gaps

void key_index_load(struct storage *storage)
{
    struct slice note;
    storage->has_index_gaps =
        storage->data->ops->get(storage->data->self, STORE_META, slice_of_text(NOTE_GAPS), &note,
                                STORE_PLAIN) != ERR_NOT_FOUND;
    storage->needs_scrub |= storage->has_index_gaps;
}

void key_index_set_gaps(struct storage *storage, struct effects *effects, bool has_gaps)
{
    if (storage->has_index_gaps == has_gaps)
        return;
    storage->has_index_gaps = has_gaps;
    if (has_gaps)
        effects_put(effects, EFFECT_DATA, STORE_META, slice_of_text(NOTE_GAPS), slice_of(NULL, 0));
    else
        effects_remove(effects, EFFECT_DATA, STORE_META, slice_of_text(NOTE_GAPS));
}

bool key_index_is_complete(const struct storage *storage, uint32_t keyspace)
{
    return !storage->has_index_gaps && key_index_state(storage, keyspace) == KEY_INDEX_READY;
}

// --- the background scan

struct index_note_name {
    uint8_t bytes[INDEX_NOTE_PREFIX_BYTES + 4];
};

static struct slice index_note_name_make(struct index_note_name *out, uint32_t keyspace)
{
    memcpy(out->bytes, NOTE_INDEXED, INDEX_NOTE_PREFIX_BYTES);
    put_be(out->bytes + INDEX_NOTE_PREFIX_BYTES, 4, keyspace);
    return slice_of(out->bytes, sizeof out->bytes);
}

static void put_note(struct effects *effects, struct index_scan *scan, struct slice note)
{
    struct index_note_name name;
    effects_put(effects, EFFECT_DATA, STORE_META, index_note_name_make(&name, scan->keyspace),
                note);
    scan->token = effects_token(effects, EFFECT_DATA);
}

// A scan does not see the writes that are still queued, so it waits for them.
static void begin_phase(struct effects *effects, struct index_scan *scan, enum phase phase)
{
    struct index_key first;
    CHECK(phase == REMOVING || phase == BUILDING); // the other phases have no scan
    scan->phase = phase;
    if (phase == BUILDING)
        record_scan_begin(&scan->records, scan->keyspace, RECORD_KEY);
    else
        table_scan_begin(&scan->records.scan, STORE_KEY_INDEX,
                         index_key_make(&first, scan->keyspace, slice_of(NULL, 0)));
    scan->token = effects_token(effects, EFFECT_DATA);
    effects_wake(effects, effects->now_us + STEP_INTERVAL_US);
}

// Continues from the state that the store's note describes.
static struct index_scan *add_scan(struct storage *storage, struct effects *effects,
                                   uint32_t keyspace)
{
    struct index_scan *scan = memory_zeroed(1, sizeof *scan);
    struct index_note_name name;
    struct slice note;
    *scan = (struct index_scan){.keyspace = keyspace, .phase = BUILT, .is_wanted = true};
    list_append(&storage->index_scans, &scan->link);
    enum err error = storage->data->ops->get(
        storage->data->self, STORE_META, index_note_name_make(&name, keyspace), &note, STORE_PLAIN);
    if (error == ERR_OK && note.length == 0)
        return scan;
    bool is_outdated = error == ERR_OK && slice_equal(note, slice_of_text(NOTE_NOT_MAINTAINED));
    begin_phase(effects, scan, is_outdated ? REMOVING : BUILDING);
    // Any other note is the position at which an interrupted build continues.
    if (error == ERR_OK && note.length >= STORE_KEY_PREFIX_BYTES &&
        note.length <= STORE_KEY_BYTES_MAX)
        table_scan_seek(&scan->records.scan, note);
    return scan;
}

// The note reaches the store no later than the first write that the index misses.
static void follow_option(struct effects *effects, struct index_scan *scan, bool is_wanted)
{
    if (scan->is_wanted == is_wanted)
        return;
    scan->is_wanted = is_wanted;
    scan->steps = 0;
    put_note(effects, scan, slice_of_text(NOTE_NOT_MAINTAINED));
    if (scan->phase != REMOVING)
        begin_phase(effects, scan, REMOVING);
}

void key_index_on_map(struct storage *storage, struct effects *effects)
{
    const struct cluster_map *map = &storage->local->agreement->map;
    struct list *next;
    for (unsigned i = 0; i < map->keyspace_count; i++) {
        const struct keyspace *keyspace = &map->keyspaces[i].keyspace;
        struct index_scan *scan = find_index(storage, keyspace->id);
        follow_option(effects, scan != NULL ? scan : add_scan(storage, effects, keyspace->id),
                      !keyspace->options.lacks_key_index);
    }
    for (struct list *link = storage->index_scans.next; link != &storage->index_scans;
         link = next) {
        struct index_scan *scan = LIST_ITEM(link, struct index_scan, link);
        next = link->next;
        if (cluster_map_keyspace(map, scan->keyspace) != NULL)
            continue;
        list_remove(link);
        free(scan);
    }
}

void key_index_release(struct storage *storage)
{
    struct list *link;
    while ((link = list_take_first(&storage->index_scans)) != NULL)
        free(LIST_ITEM(link, struct index_scan, link));
}

static enum key_index_state state_of(const struct storage *storage, const struct index_scan *scan)
{
    bool is_durable = storage->durable_token >= scan->token;
    if (scan->phase == BUILT)
        return is_durable ? KEY_INDEX_READY : KEY_INDEX_STARTING;
    if (!scan->is_wanted)
        return scan->phase == REMOVED && is_durable ? KEY_INDEX_OFF : KEY_INDEX_BUILDING;
    // A small keyspace is indexed within a few steps, so listings wait that long before they fail.
    return scan->steps < STARTING_STEPS && !storage_is_full(storage) ? KEY_INDEX_STARTING
                                                                     : KEY_INDEX_BUILDING;
}

enum key_index_state key_index_state(const struct storage *storage, uint32_t keyspace)
{
    const struct index_scan *scan = find_index(storage, keyspace);
    return scan != NULL ? state_of(storage, scan) : KEY_INDEX_BUILDING;
}

// Indexing pauses while the store is low on space, so that it does not use up the reserved space.
static bool has_work(const struct storage *storage, const struct index_scan *scan)
{
    return scan->phase == REMOVING ||
           (scan->is_wanted && state_of(storage, scan) != KEY_INDEX_READY &&
            !storage_is_full(storage));
}

static struct index_scan *choose_scan(const struct storage *storage)
{
    const struct list *all = &storage->index_scans;
    struct index_scan *chosen = NULL;
    for (struct list *link = all->next; storage->local->live && link != all; link = link->next) {
        struct index_scan *scan = LIST_ITEM(link, struct index_scan, link);
        // The scans take turns, so that a large keyspace does not delay the small ones.
        if (has_work(storage, scan) && (chosen == NULL || scan->steps < chosen->steps))
            chosen = scan;
    }
    return chosen;
}

struct index_step {
    struct storage *storage;
    struct effects *effects;
    struct index_scan *scan;
    struct budget budget;
};

static void add_index_entry(void *context, struct slice name, const struct txn_former *version)
{
    const struct index_step *step = context;
    (void)version;
    key_index_add(step->storage, step->effects, name);
}

static void build(struct index_step *step)
{
    struct index_scan *scan = step->scan;
    const struct record_visitor visitor = {
        .queued = add_index_entry, .skips_values = true, .context = step};
    if (record_scan_step(&scan->records, step->storage, &visitor, &step->budget) == SCAN_FINISHED) {
        scan->phase = BUILT;
        put_note(step->effects, scan, slice_of(NULL, 0));
    } else if (step->budget.items > 0) {
        put_note(step->effects, scan, record_scan_position(&scan->records));
    }
}

static bool remove_entry(void *context, struct slice key, struct slice value)
{
    const struct index_step *step = context;
    (void)value;
    effects_remove(step->effects, EFFECT_DATA, STORE_KEY_INDEX, key);
    return true;
}

// A damaged entry may belong to another keyspace, so it is left to the scrub.
static void remove_entries(struct index_step *step)
{
    struct index_scan *scan = step->scan;
    const struct scan_visitor visitor = {remove_entry, scan_skip_damaged, .context = step};
    struct index_key end;
    enum scan_result result = table_scan_step(
        &scan->records.scan, &step->storage->background,
        index_key_make(&end, scan->keyspace + 1, slice_of(NULL, 0)), &visitor, &step->budget);
    if (step->budget.items > 0)
        scan->token = effects_token(step->effects, EFFECT_DATA);
    if (result == SCAN_FINISHED && scan->is_wanted)
        begin_phase(step->effects, scan, BUILDING);
    else if (result == SCAN_FINISHED)
        scan->phase = REMOVED;
}

void key_index_tick(struct storage *storage, struct effects *effects)
{
    struct index_scan *scan = choose_scan(storage);
    if (scan == NULL)
        return;
    effects_wake(effects, effects->now_us + STEP_INTERVAL_US);
    if (storage->durable_token < scan->token ||
        background_yields(&storage->background, effects->now_us, &scan->stepped_us))
        return;
    struct index_step step = {storage, effects, scan, budget_begin(storage->local->progress)};
    CHECK(scan->phase == REMOVING || scan->phase == BUILDING);
    if (scan->phase == REMOVING)
        remove_entries(&step);
    else
        build(&step);
    if (step.budget.items > 0)
        scan->steps++;
}
