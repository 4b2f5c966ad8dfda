#include "core/strong/storage/lost_record.h"

#include "core/strong/storage/local_write.h"
#include "model/value_type.h"
#include "core/txn/extent.h"

// A system record gets no placeholder, because no client could delete it. Neither does a key that
// does not belong to its slot, because its name is damaged.
static bool gets_placeholder(struct slice name)
{
    if (store_key_kind(name) != RECORD_KEY)
        return store_key_kind(name) == RECORD_PAGE;
    return store_key_is_long(name) || slot_of_key(store_key_name(name)) == store_key_slot(name);
}

// The full text of a long key is lost with its record, so its stored name stands in for it.
static void replace_record(struct storage *storage, struct effects *effects, struct slice name)
{
    struct record record = {.dead = true};
    struct buf value;
    buf_init(&value, STORE_KEY_BYTES_MAX);
    if (store_key_is_long(name))
        buf_append_counted(&value, store_key_name(name));
    if (gets_placeholder(name))
        record =
            (struct record){.stamp = LOST_VERSION, .type = VALUE_LOST, .value = buf_slice(&value)};
    local_write_repair(storage, effects, name, &record);
    buf_release(&value);
}

void lost_records_replace(struct storage *storage, struct effects *effects)
{
    if (storage->damaged_pairs.length == 0)
        return;
    for (struct cursor in = cursor_of(buf_slice(&storage->damaged_pairs)); cursor_left(&in) > 0;) {
        struct slice name = cursor_counted(&in);
        struct record record;
        if (!store_key_is_valid(name) || digests_find(storage, store_key_keyspace(name)) == NULL)
            effects_remove(effects, EFFECT_DATA, STORE_RECORDS, name);
        else if (tail_read(&storage->tail, tail_find(&storage->tail, name), name, &record) ==
                 ERR_CORRUPT) // a write may have replaced the pair since the scan
            replace_record(storage, effects, name);
    }
    buf_clear(&storage->damaged_pairs);
    (void)effects_token(effects, EFFECT_DATA);
}

static bool visit_key(void *context, struct slice name, const struct record *record,
                      struct slice bytes)
{
    struct lost_record *lost = context;
    struct store_key page;
    struct slice text;
    struct slice head;
    (void)bytes;
    if (!value_type_has_pages(record->type) || !store_key_unpack(name, record, &text, &head))
        return true;
    struct extent extent = extent_of_value(record->type, head);
    extent_page_name_in(&page, store_key_keyspace(name), &extent, extent.slot, 0);
    bool is_owner = slice_begins(store_key_slice(&lost->name),
                                 slice_of(page.bytes, STORE_KEY_PREFIX_BYTES + EXTENT_ID_BYTES));
    if (is_owner)
        store_key_copy(&lost->key, name);
    return !is_owner;
}

// The search takes one step, so it can miss the key in a slot with thousands of keys.
void lost_records_find_keys(struct storage *storage, const struct tally *tally)
{
    for (unsigned i = 0; i < storage->integrity.lost_count; i++) {
        struct lost_record *lost = &storage->integrity.lost[i];
        struct slice name = store_key_slice(&lost->key);
        struct slot_set slots = {0};
        struct record_scan scan;
        if (store_key_kind(name) != RECORD_PAGE || store_key_keyspace(name) != tally->keyspace ||
            !slot_set_has(&tally->slots, store_key_slot(name)))
            continue;
        const struct record_visitor visitor = {&slots, visit_key, .context = lost};
        struct budget budget = budget_begin(NULL);
        budget.is_cached = true; // the tally has just read these records
        slot_set_add(&slots, store_key_slot(name));
        record_scan_begin(&scan, tally->keyspace, RECORD_KEY);
        (void)record_scan_step(&scan, storage, &visitor, &budget);
    }
}
