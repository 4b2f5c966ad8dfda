#include "core/tree/owners.h"

#include "core/tree/staging.h"

struct listing {
    struct owner_scan *scan;
    struct buf names; // length-prefixed store keys
};

static bool list_owner(void *context, struct slice name, const struct record *record)
{
    struct listing *listing = context;
    if (listing->scan->records_left == 0) {
        store_key_copy(&listing->scan->next, name);
        return false;
    }
    listing->scan->records_left--;
    if (record->type == VALUE_LOST) {
        if (listing->scan->lost.length == 0)
            store_key_copy(&listing->scan->lost, name);
    } else if (store_key_kind(name) == RECORD_SYSTEM || value_type_has_pages(record->type)) {
        buf_append_counted(&listing->names, name);
    }
    return true;
}

static struct extent read_extent(struct txn *txn, struct slice name)
{
    struct record record;
    struct staging staging;
    struct slice key;
    struct slice head;
    if (!txn_get(txn, name, &record))
        return (struct extent){.end = 0};
    if (store_key_kind(name) == RECORD_SYSTEM && staging_decode(record.value, &staging))
        return extent_of_value(staging.type, staging.head);
    if (store_key_kind(name) == RECORD_KEY && store_key_unpack(name, &record, &key, &head))
        return extent_of_value(record.type, head);
    txn_fail(txn, ERR_CORRUPT);
    return (struct extent){.end = 0};
}

void owners_scan(struct txn *txn, const struct store_key *first, const struct store_key *end,
                 struct owner_scan *scan)
{
    struct txn_mark mark = txn_mark(txn);
    struct listing listing = {.scan = scan};
    buf_init(&listing.names, TXN_READ_BYTES_MAX);
    txn_scan(txn, store_key_slice(first), store_key_slice(end), list_owner, &listing);
    for (struct cursor in = cursor_of(buf_slice(&listing.names)); cursor_left(&in) > 0;) {
        struct slice name = cursor_counted(&in);
        struct extent extent = read_extent(txn, name);
        if (extent.end != 0)
            scan->visit(scan->context, name, &extent);
        (void)txn_evict(txn, mark);
    }
    buf_release(&listing.names);
}

void owners_walk(struct txn *txn, const struct store_key *first, struct owner_scan *scan)
{
    struct store_key end;
    store_key_make(&end, txn->setting.keyspace, SLOTS, slice_of(NULL, 0));
    scan->records_left = extent_batch_limit(txn);
    owners_scan(txn, first, &end, scan);
}
