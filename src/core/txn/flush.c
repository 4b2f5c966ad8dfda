#include "core/txn/flush.h"

#include "base/limit.h"
#include "core/txn/keys.h"
#include "core/txn/pending_pop.h"

enum { VISITS_MAX = 512, VISITED_BYTES_MAX = 8 << 20 };

static const uint8_t flush_tag = SYSTEM_FLUSH;

void flush_name(struct store_key *out, uint32_t keyspace)
{
    store_key_of(out, keyspace, RECORD_SYSTEM, 0, slice_of(&flush_tag, 1));
}

bool flush_is_name(struct slice name)
{
    return store_key_kind(name) == RECORD_SYSTEM && store_key_name(name).bytes[0] == flush_tag;
}

struct stamp flush_decode(const struct record *record)
{
    struct cursor in = cursor_of(record->value);
    return record->dead ? (struct stamp){0} : stamp_decode(&in);
}

// Writes the flush record. `next` is the store key at which the background task continues.
static void write_record(struct txn *txn, struct stamp stamp, struct slice next)
{
    struct store_key name;
    struct buf value;
    flush_name(&name, txn->setting.keyspace);
    buf_init(&value, VALUE_BYTES_MAX);
    stamp_encode(&value, stamp);
    buf_append_slice(&value, next);
    txn_put(txn, store_key_slice(&name),
            &(struct record){.value = buf_slice(&value), .expiry_ms = txn->setting.now_ms});
    buf_release(&value);
}

static void discard_key_or_pop(struct txn *txn, struct slice name)
{
    if (store_key_kind(name) == RECORD_KEY)
        key_discard(txn, name, KEY_EVENT_FLUSHED);
    else if (pending_pop_is_name(name))
        txn_remove(txn, name, slice_of(NULL, 0));
}

static void discard_keys(struct txn *txn, struct slice names)
{
    struct slice group[TXN_EXPECTED_MAX];
    for (struct cursor in = cursor_of(names); cursor_left(&in) > 0;) {
        size_t count = 0;
        while (count < TXN_EXPECTED_MAX && cursor_left(&in) > 0)
            group[count++] = cursor_counted(&in);
        txn_expect_records(txn, group, count);
        for (size_t i = 0; i < count; i++)
            discard_key_or_pop(txn, group[i]);
    }
}

void flush_keyspace(struct txn *txn)
{
    struct store_key first;
    struct buf written;
    if (txn->setting.reach != TXN_ALL_SLOTS)
        txn_fail_out_of_reach(txn);
    // Delete the keys that this transaction has already written. A flush hides only lower versions,
    // and those keys have the same version as the flush.
    buf_init(&written, TXN_WRITTEN_BYTES_MAX);
    txn_list_writes(txn, &written);
    discard_keys(txn, buf_slice(&written));
    buf_release(&written);
    store_key_make(&first, txn->setting.keyspace, 0, slice_of(NULL, 0));
    write_record(txn, txn->setting.stamp, store_key_slice(&first));
    txn->flushed = txn->setting.stamp;
    txn->has_spanned = true;
}

struct collection {
    struct stamp flushed;
    struct buf names; // the length-prefixed store keys to delete
    struct store_key next;
    unsigned visits;
    size_t bytes;
    bool has_more;
};

static bool visit_flushed_key(void *context, struct slice name, const struct record *record)
{
    struct collection *collection = context;
    collection->has_more = LIMIT_REACHED(FLUSH_VISITS, collection->visits++, VISITS_MAX) ||
                           collection->bytes >= VISITED_BYTES_MAX;
    collection->bytes += record->value.length;
    if (collection->has_more)
        store_key_copy(&collection->next, name);
    else if (key_precedes_flush(record, collection->flushed))
        buf_append_counted(&collection->names, name);
    return !collection->has_more;
}

// The pending pops must go too, or their elements would return after the flush record is removed.
static void scan_keys_and_pops(struct txn *txn, struct slice first, struct collection *collection)
{
    struct store_key system;
    struct store_key end;
    if (store_key_kind(first) == RECORD_KEY) {
        store_key_make(&end, txn->setting.keyspace, SLOTS, slice_of(NULL, 0));
        txn_scan(txn, first, store_key_slice(&end), visit_flushed_key, collection);
        store_key_of(&system, txn->setting.keyspace, RECORD_SYSTEM, 0, slice_of(NULL, 0));
        first = store_key_slice(&system);
    }
    store_key_of(&end, txn->setting.keyspace, RECORD_SYSTEM, SLOTS, slice_of(NULL, 0));
    if (!collection->has_more)
        txn_scan(txn, first, store_key_slice(&end), visit_flushed_key, collection);
}

void flush_collect(struct txn *txn)
{
    struct store_key name;
    struct record record;
    flush_name(&name, txn->setting.keyspace);
    if (!txn_get(txn, store_key_slice(&name), &record))
        return;
    struct cursor in = cursor_of(record.value);
    struct collection collection = {.flushed = stamp_decode(&in)};
    struct slice first = cursor_bytes(&in, cursor_left(&in));
    if (first.length < STORE_KEY_PREFIX_BYTES) {
        txn_fail(txn, ERR_CORRUPT);
        return;
    }
    // The keyspace may be switching to one primary per slot. The switch waits for this task, so all
    // keys are still on this primary and the task may use all slots.
    if (txn->setting.reach == TXN_PARTING)
        txn->setting.reach = TXN_ALL_SLOTS;
    buf_init(&collection.names, VALUE_BYTES_MAX);
    scan_keys_and_pops(txn, first, &collection);
    discard_keys(txn, buf_slice(&collection.names));
    if (collection.has_more)
        write_record(txn, collection.flushed, store_key_slice(&collection.next));
    else
        txn_remove(txn, store_key_slice(&name), slice_of(NULL, 0));
    buf_release(&collection.names);
}
