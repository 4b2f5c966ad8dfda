#include "sim/check/snapshot_model.h"

#include "core/tree/chunk_reader.h"
#include "core/txn/flush.h"
#include "core/txn/paged_string.h"
#include "sim/ports/store_sim.h"

// No snapshot with an unreadable key may succeed, so such a key has a sum that no entry matches.
enum { UNREADABLE_SUM = 1 };

struct source {
    const struct pairs *records;
    unsigned page_entries_max;
    struct stamp flushed;
};

static enum err get_record(void *context, struct slice name, struct record *out)
{
    const struct source *source = context;
    const struct pair *pair = pairs_find(source->records, name);
    if (pair == NULL)
        return ERR_NOT_FOUND;
    bool is_readable = !store_sim_is_corrupt(pair) && record_decode(pair->value, out) == ERR_OK &&
                       out->type != VALUE_LOST;
    return is_readable ? ERR_OK : ERR_CORRUPT;
}

// The value of `entry` is the head of a collection or of a paged string.
static uint64_t sum_pages(struct source *source, struct snapshot_entry entry)
{
    static const struct txn_source_ops ops = {.get = get_record};
    const struct page_source pages = {get_record, source, 0};
    const struct slice head = entry.value;
    struct chunk_reader reader = {.position = 0};
    struct txn txn;
    uint64_t sum = 0;
    txn_init(&txn);
    txn.page_entries_max = source->page_entries_max;
    txn_begin(&txn, &(struct txn_setting){.ops = &ops, .source = source, .reach = TXN_ALL_SLOTS});
    entry.type = chunk_reader_type(entry.key, entry.type, head);
    for (bool is_last = false; !is_last && txn.error == ERR_OK; buf_clear(&txn.output)) {
        if (entry.type == VALUE_STRING)
            txn_fail(&txn, paged_string_append(head, &pages, &txn.output));
        is_last = entry.type == VALUE_STRING ||
                  chunk_reader_next(&reader, &txn, entry.type, head, &txn.output);
        entry.value = buf_slice(&txn.output);
        sum += txn.error == ERR_OK ? snapshot_entry_summand(&entry).low : UNREADABLE_SUM;
    }
    txn_release(&txn);
    return sum;
}

static uint64_t sum_key(struct source *source, struct slice name)
{
    struct record record;
    struct snapshot_entry entry = {.keyspace = 0};
    if (get_record(source, name, &record) != ERR_OK ||
        !store_key_unpack(name, &record, &entry.key, &entry.value))
        return UNREADABLE_SUM;
    if (record.stamp.counter < source->flushed.counter)
        return 0;
    entry.type = record.type;
    entry.expiry_ms = record.expiry_ms;
    return value_type_has_pages(record.type) ? sum_pages(source, entry)
                                             : snapshot_entry_summand(&entry).low;
}

void snapshot_model_init(struct snapshot_model *model, const struct snapshot *snapshot,
                         const struct pairs *records, unsigned page_entries_max)
{
    struct source source = {.records = records, .page_entries_max = page_entries_max};
    struct store_key flush;
    struct record record;
    memset(model, 0, sizeof *model);
    flush_name(&flush, 0);
    if (get_record(&source, store_key_slice(&flush), &record) == ERR_OK)
        source.flushed = flush_decode(&record);
    for (size_t i = 0; i < records->count; i++) {
        struct slice name = records->items[i]->key;
        if (store_key_keyspace(name) == 0 && store_key_kind(name) == RECORD_KEY &&
            snapshot_covers(snapshot, 0, store_key_slot(name)))
            model->sums[store_key_slot(name)] += sum_key(&source, name);
    }
}

void snapshot_model_take(struct snapshot_model *model, const struct snapshot_entry *entry)
{
    model->sums[slot_of_key(entry->key)] -= snapshot_entry_summand(entry).low;
}

bool snapshot_model_find_difference(const struct snapshot_model *model, unsigned *slot)
{
    for (*slot = 0; *slot < SLOTS; ++*slot)
        if (model->sums[*slot] != 0)
            return true;
    return false;
}
