#include "core/tree/staging.h"

#include "base/hash.h"
#include "base/limit.h"
#include "base/rule.h"
#include "core/tree/chunk_loader.h"
#include "core/txn/key_part.h"

bool staging_decode(struct slice value, struct staging *out)
{
    struct cursor in = cursor_of(value);
    out->type = cursor_u8(&in);
    out->position = cursor_varint(&in);
    out->head = cursor_bytes(&in, cursor_left(&in));
    return !in.failed && value_type_has_pages(out->type);
}

static bool read_staging(struct txn *txn, struct slice name, struct staging *out)
{
    struct record record;
    if (!txn_get(txn, name, &record))
        return false;
    if (!staging_decode(record.value, out))
        txn_fail(txn, ERR_CORRUPT);
    return txn->error == ERR_OK;
}

void staging_discard(struct txn *txn, struct slice name)
{
    struct staging staging;
    if (!read_staging(txn, name, &staging))
        return;
    struct extent extent = extent_of_value(staging.type, staging.head);
    if (extent.end != 0 && RULE(DISCARD_STAGED))
        extent_discard(txn, &extent);
    txn_remove(txn, name, slice_of(NULL, 0));
}

// The arrival of one chunk.
struct arrival {
    struct txn *txn;
    struct slice key;
    uint8_t type;
    uint64_t expiry_ms;
    struct chunk_header header; // its position advances with each item
    struct cursor items;
    struct slice head;    // the value that the earlier chunks have built; empty for the first
    struct buf next_head; // the value after this chunk, unless that is the last
};

static void make_name(struct store_key *out, const struct arrival *arrival)
{
    struct hash128 hash = hash128(arrival->key, arrival->header.series + arrival->type);
    uint8_t name[1 + sizeof hash] = {SYSTEM_STAGING};
    for (unsigned i = 0; i < sizeof hash.low; i++) {
        name[1 + i] = (uint8_t)(hash.high >> 8 * i);
        name[1 + sizeof hash.low + i] = (uint8_t)(hash.low >> 8 * i);
    }
    store_key_of(out, arrival->txn->setting.keyspace, RECORD_SYSTEM, slot_of_key(arrival->key),
                 slice_of(name, sizeof name));
}

// Saves the state of a value that is being received in chunks. After the last chunk, the record
// keeps only the position, so that a resent chunk is still recognized.
static void write_staging(const struct arrival *arrival, struct slice name)
{
    struct txn *txn = arrival->txn;
    struct buf value;
    buf_init(&value, VALUE_BYTES_MAX);
    buf_append_u8(&value, arrival->type);
    buf_append_varint(&value, arrival->header.position);
    buf_append_slice(&value, buf_slice(&arrival->next_head));
    txn_put(txn, name,
            &(struct record){.value = buf_slice(&value),
                             .expiry_ms = txn->setting.now_ms + txn->setting.doubt_ms +
                                          LIMIT(STAGING_PATIENCE_MS, STAGING_PATIENCE_MS)});
    buf_release(&value);
}

void staging_add_piece(struct txn *txn, struct paged_string *string, const struct chunk_item *item)
{
    struct cursor in = cursor_of(item->key);
    uint64_t offset = cursor_u64_be(&in);
    if (cursor_finish(&in) != ERR_OK || item->part != 0 || offset > STRING_BYTES_MAX ||
        item->value.length > STRING_BYTES_MAX - offset)
        txn_fail(txn, ERR_INVALID);
    else
        paged_string_write(txn, string, offset, item->value);
}

static bool next_item(struct arrival *arrival, struct chunk_item *out)
{
    bool has_item = arrival->txn->error == ERR_OK && chunk_next_item(&arrival->items, out);
    if (arrival->items.failed)
        txn_fail(arrival->txn, ERR_INVALID);
    arrival->header.position += has_item;
    return has_item;
}

static void add_to_collection(struct arrival *arrival)
{
    struct collection collection;
    collection_open_new(arrival->txn, arrival->key, arrival->type, &collection);
    collection.expiry_ms = RULE(STAGE_EXPIRY) ? arrival->expiry_ms : 0;
    // Reuse the hash seed of the source collection. The items then arrive in the order of the new
    // tree, which makes inserting them much faster.
    if (arrival->header.seed != 0)
        collection.pager.seed = arrival->header.seed;
    if (arrival->head.length > 0)
        collection_decode(&collection, arrival->head);
    arrival->header.position += chunk_loader_add(&collection, arrival->items);
    if (arrival->header.is_last) {
        (void)collection_close(&collection);
        return;
    }
    collection_encode(&collection, &arrival->next_head);
    collection_abandon(&collection);
}

static void add_to_string(struct arrival *arrival)
{
    struct txn *txn = arrival->txn;
    struct key key;
    struct chunk_item item;
    (void)key_open_target(txn, arrival->key, &key);
    struct paged_string string = key_new_paged(txn, &key);
    if (arrival->head.length > 0 && !paged_string_decode(arrival->head, &string))
        txn_fail(txn, ERR_CORRUPT);
    while (next_item(arrival, &item))
        staging_add_piece(txn, &string, &item);
    if (arrival->header.is_last)
        key_put_paged(txn, &key, &string, arrival->expiry_ms);
    else
        paged_string_encode(&arrival->next_head, &string);
}

// Loads the partly received value. Returns false if the chunk was already added, or if an earlier
// chunk is missing, which also fails the transaction.
static bool resume(struct arrival *arrival, struct slice name)
{
    struct staging staging;
    bool exists = read_staging(arrival->txn, name, &staging);
    if (exists && arrival->header.position < staging.position &&
        (RULE(STAGE_ONCE) || staging.head.length == 0))
        return false;
    if (!exists || arrival->header.position > staging.position || staging.head.length == 0 ||
        staging.type != arrival->type) {
        txn_fail(arrival->txn, ERR_MISMATCH);
        return false;
    }
    arrival->head = staging.head;
    return true;
}

static struct arrival arrival_of(struct txn *txn, struct slice key, enum value_type type,
                                 struct slice chunk)
{
    struct arrival arrival = {.txn = txn,
                              .key = key,
                              .type =
                                  type == VALUE_LONG_STRING ? VALUE_PAGED_STRING : (uint8_t)type,
                              .items = cursor_of(chunk)};
    arrival.header = chunk_read_header(&arrival.items);
    return arrival;
}

bool staging_skip_if_exists(struct txn *txn, struct slice key, enum value_type type,
                            struct slice chunk)
{
    struct arrival arrival = arrival_of(txn, key, type, chunk);
    struct store_key staged;
    struct staging staging;
    struct key current;
    make_name(&staged, &arrival);
    struct slice name = store_key_slice(&staged);
    bool is_first = arrival.header.position == 0;
    // A record without a position or a value says that an earlier chunk was skipped.
    bool was_skipped = !is_first && read_staging(txn, name, &staging) && staging.position == 0 &&
                       staging.head.length == 0;
    if (!was_skipped && !key_open_target(txn, key, &current))
        return false;
    staging_discard(txn, name);
    arrival.header.position = 0;
    if (!is_first || !arrival.header.is_last)
        write_staging(&arrival, name);
    return true;
}

void staging_add(struct txn *txn, struct slice key, enum value_type type, uint64_t expiry_ms,
                 struct slice chunk)
{
    struct arrival arrival = arrival_of(txn, key, type, chunk);
    struct store_key staged;
    arrival.expiry_ms = expiry_ms;
    bool is_first = arrival.header.position == 0;
    bool is_whole = is_first && arrival.header.is_last;
    make_name(&staged, &arrival);
    struct slice name = store_key_slice(&staged);
    if (is_first && !is_whole)
        staging_discard(txn, name);
    if (!is_first && !resume(&arrival, name))
        return;
    buf_init(&arrival.next_head, VALUE_BYTES_MAX);
    if (type == VALUE_LONG_STRING)
        add_to_string(&arrival);
    else
        add_to_collection(&arrival);
    if (!is_whole)
        write_staging(&arrival, name);
    buf_release(&arrival.next_head);
}
