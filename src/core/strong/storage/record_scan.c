#include "core/strong/storage/record_scan.h"

#include "core/strong/storage/damage.h"
#include "core/strong/storage/record_header.h"

struct scan_step {
    struct storage *storage;
    const struct record_visitor *visitor;
    bool is_stopped; // by the visitor, and not in front of an unwanted slot
};

void record_scan_begin_range(struct record_scan *scan, struct slice first, struct slice end)
{
    table_scan_begin(&scan->scan, STORE_RECORDS, first);
    store_key_copy(&scan->end, end);
}

void record_scan_begin(struct record_scan *scan, uint32_t keyspace, enum store_kind last_kind)
{
    struct store_key first;
    store_key_make(&first, keyspace, 0, slice_of(NULL, 0));
    table_scan_begin(&scan->scan, STORE_RECORDS, store_key_slice(&first));
    store_key_of(&scan->end, keyspace, last_kind, SLOTS, slice_of(NULL, 0));
}

static bool is_wanted(const struct record_visitor *visitor, struct slice name)
{
    return visitor->slots == NULL || slot_set_has(visitor->slots, store_key_slot(name));
}

static bool report_damaged_record(void *context, struct slice name)
{
    const struct scan_step *step = context;
    const struct record_visitor *visitor = step->visitor;
    damage_note_pair(step->storage, name);
    if (visitor->damaged != NULL && store_key_is_valid(name) && is_wanted(visitor, name))
        visitor->damaged(visitor->context, name);
    return true;
}

static bool visit_scanned_pair(void *context, struct slice name, struct slice bytes)
{
    struct scan_step *step = context;
    const struct record_visitor *visitor = step->visitor;
    struct record record;
    if (!store_key_is_valid(name) || record_decode(bytes, &record) != ERR_OK)
        return report_damaged_record(step, name);
    // The scan stops here, so that record_scan_step can seek over the unwanted slots.
    if (!is_wanted(visitor, name))
        return false;
    const struct txn_former version = txn_former_of(&record);
    if (visitor->stored != NULL)
        step->is_stopped = !visitor->stored(visitor->context, name, &record, bytes);
    // A record in the tail is newer than the stored one, and visit_tail reports it instead.
    else if (!record.dead && tail_find(&step->storage->tail, name) == NULL)
        visitor->queued(visitor->context, name, &version);
    return !step->is_stopped;
}

// Visits the records of the tail with first <= name < end.
static void visit_tail(const struct scan_step *step, struct slice first, struct slice end)
{
    const struct table *entries = &step->storage->tail.entries;
    for (struct table_node *node = entries->count > 0 ? table_first(entries) : NULL; node != NULL;
         node = table_next(entries, node)) {
        const struct tail_entry *entry = LIST_ITEM(node, struct tail_entry, node);
        const struct txn_write *write = &entry->write;
        struct txn_former version = tail_queued_version(entry);
        if (version.exists && slice_compare(write->name, first) >= 0 &&
            slice_compare(write->name, end) < 0 && is_wanted(step->visitor, write->name))
            step->visitor->queued(step->visitor->context, write->name, &version);
    }
}

// Moves the scan to the next wanted slot. Returns false if there is none before the end.
static bool skip_unwanted(struct record_scan *scan, const struct record_visitor *visitor)
{
    struct slice end = store_key_slice(&scan->end);
    while (slice_compare(record_scan_position(scan), end) < 0) {
        struct slice at = record_scan_position(scan);
        struct store_key next;
        if (store_key_kind(at) >= RECORD_KIND_COUNT)
            break;
        if (is_wanted(visitor, at))
            return true;
        store_key_of(&next, store_key_keyspace(at), store_key_kind(at),
                     slot_set_next(visitor->slots, store_key_slot(at)), slice_of(NULL, 0));
        table_scan_seek(&scan->scan, store_key_slice(&next));
    }
    table_scan_seek(&scan->scan, end);
    return false;
}

enum scan_result record_scan_step(struct record_scan *scan, struct storage *storage,
                                  const struct record_visitor *visitor, struct budget *budget)
{
    struct scan_step step = {.storage = storage, .visitor = visitor};
    const struct table_scan start = scan->scan;
    const struct scan_visitor pairs = {.pair = visit_scanned_pair,
                                       .damaged = report_damaged_record,
                                       .limit = visitor->skips_values ? record_header_bytes : NULL,
                                       .context = &step};
    struct background *background = visitor->is_urgent ? &storage->urgent : &storage->background;
    enum scan_result result = SCAN_STOPPED;
    while (result == SCAN_STOPPED && !step.is_stopped)
        result = skip_unwanted(scan, visitor)
                     ? table_scan_step(&scan->scan, background, store_key_slice(&scan->end), &pairs,
                                       budget)
                     : SCAN_FINISHED;
    // The tail is visited in the same step as the stored records of this range, so no write can
    // move a record between the two and have it counted twice or not at all.
    if (visitor->stored == NULL && record_scan_has_passed(scan, table_scan_position(&start)))
        visit_tail(&step, table_scan_position(&start), record_scan_position(scan));
    return result;
}
