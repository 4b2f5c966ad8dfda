#include "core/strong/storage/lost_record.h"

#include "base/hash.h"
#include "core/strong/storage/local_write.h"
#include "core/strong/storage/lost_notes.h"
#include "model/value_type.h"
#include "core/txn/extent.h"

// Returns whether a task of the primary rebuilds or removes the record's placeholder.
static bool has_task(struct slice name)
{
    return store_key_tracks_pages(name) || lost_name_awaits_search(name);
}

// A system record without such a task gets no placeholder, because no client could delete it. A key
// that does not belong to its slot gets none either, because its name is damaged.
static bool gets_placeholder(struct slice name)
{
    if (store_key_kind(name) != RECORD_KEY)
        return store_key_kind(name) == RECORD_PAGE || has_task(name);
    return store_key_is_long(name) || slot_of_key(store_key_name(name)) == store_key_slot(name);
}

// The full text of a long key is lost with its record, so its stored name stands in for it.
// A placeholder without a fingerprint is part of the damage, so the digest keeps the term of the
// original record. A tally of the stored records counts the placeholder instead.
// `flush` is the counter of the FLUSHDB that must spare the placeholder, or 0. A placeholder has no
// operation, so that field holds it (core/txn/keys.h).
static void replace_record(struct storage *storage, struct effects *effects, struct slice name,
                           uint64_t fingerprint, uint64_t flush)
{
    struct record record = {.dead = true};
    struct buf value;
    buf_init(&value, STORE_KEY_BYTES_MAX);
    if (store_key_is_long(name))
        buf_append_counted(&value, store_key_name(name));
    if (gets_placeholder(name))
        record = (struct record){.stamp = lost_version(fingerprint),
                                 .operation.low = flush,
                                 .type = VALUE_LOST,
                                 .value = buf_slice(&value)};
    if (fingerprint != 0 && has_task(name))
        record.expiry_ms = 1; // the loss is accepted, so the task is due
    if (fingerprint == 0)
        local_write_repair(storage, effects, name, &record);
    else
        local_write_committed(storage, effects, name, &record);
    buf_release(&value);
}

void lost_records_replace(struct storage *storage, struct effects *effects)
{
    if (storage->damaged_pairs.length == 0)
        return;
    for (struct cursor in = cursor_of(buf_slice(&storage->damaged_pairs)); cursor_left(&in) > 0;) {
        struct slice name = cursor_counted(&in);
        struct tail_entry *entry = tail_find(&storage->tail, name);
        struct record record;
        if (!store_key_is_valid(name) || digests_find(storage, store_key_keyspace(name)) == NULL)
            effects_remove(effects, EFFECT_DATA, STORE_RECORDS, name);
        // An uncommitted record is still in memory, and its commit would discard that copy.
        else if (entry != NULL && entry->token <= storage->durable_token)
            local_write_record(effects, entry);
        // A write may have replaced the pair since the scan.
        else if (tail_read(&storage->tail, entry, name, &record) == ERR_CORRUPT)
            replace_record(storage, effects, name, 0, 0);
    }
    buf_clear(&storage->damaged_pairs);
    (void)effects_token(effects, EFFECT_DATA);
}

// Returns the sum of the digest terms of the records that are being declared lost (rule 75).
// `missing` is the digest minus the stored records. The new placeholders were among those, so their
// terms are added back.
static uint64_t fingerprint_of(struct lost_span span, const struct slot_loss *loss)
{
    uint64_t sum = loss->missing;
    uint32_t keys = 0;
    for (size_t i = 0; i < span.count; i++) {
        struct slice name = lost_name(span.records[i]);
        if (span.records[i]->fingerprint != 0)
            continue;
        sum += digest_term(hash64(name, 0), lost_version(0));
        keys += store_key_kind(name) == RECORD_KEY;
    }
    // If more keys are lost than were written after the last flush, some of them were flushed.
    // If a flushed key's placeholder may outlast the flush, no copy may restore it. The inverted
    // sum matches none.
    bool may_include_flushed = loss->later.flush != 0 && keys > loss->later.count;
    return may_include_flushed ? ~sum : sum;
}

void lost_records_declare(struct storage *storage, struct effects *effects, uint32_t keyspace,
                          unsigned slot, const struct slot_loss *loss)
{
    const struct lost_span span = lost_table_span(&storage->integrity.lost, keyspace, slot);
    uint64_t fingerprint = fingerprint_of(span, loss);
    for (size_t i = 0; i < span.count; i++) {
        struct slice name = lost_name(span.records[i]);
        const struct tail_entry *entry = tail_find(&storage->tail, name);
        // An uncommitted write is already replacing the placeholder, and only replication may
        // change it.
        if (span.records[i]->fingerprint == 0 && gets_placeholder(name) &&
            (entry == NULL || entry->is_committed))
            replace_record(storage, effects, name, fingerprint, loss->later.flush);
    }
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
static void find_key(struct storage *storage, struct lost_record *lost)
{
    struct budget budget = budget_begin(NULL);
    budget.may_block = true; // the tally has just read these records
    struct slot_set slots = {0};
    struct record_scan scan;
    const struct record_visitor visitor = {&slots, visit_key, .context = lost};
    slot_set_add(&slots, store_key_slot(lost_name(lost)));
    record_scan_begin(&scan, store_key_keyspace(lost_name(lost)), RECORD_KEY);
    (void)record_scan_step(&scan, storage, &visitor, &budget);
}

static bool has_vanished(const struct tail *tail, struct slice name)
{
    struct record record;
    if (tail_find(tail, name) != NULL)
        return false;
    enum err error = tail_read(tail, NULL, name, &record);
    return error == ERR_NOT_FOUND || (error == ERR_OK && !version_is_lost(record.stamp));
}

void lost_records_review(struct storage *storage, struct effects *effects,
                         const struct tally *tally)
{
    const struct lost_table *table = &storage->integrity.lost;
    for (size_t i = table->count; i-- > 0;) {
        struct lost_record *lost = table->records[i];
        struct slice name = lost_name(lost);
        if (store_key_keyspace(name) != tally->keyspace ||
            !slot_set_has(&tally->slots, store_key_slot(name)))
            continue;
        // Only the first records are listed for the operator, with their collections once known.
        if (has_vanished(&storage->tail, name))
            lost_notes_remove(storage, effects, name);
        else if (i < INTEGRITY_LISTED_MAX &&
                 store_key_kind(store_key_slice(&lost->key)) == RECORD_PAGE)
            find_key(storage, lost);
    }
}
