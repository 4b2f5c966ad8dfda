#include "core/command/dump.h"

#include "core/command/dump_stream.h"
#include "core/tree/chunk_loader.h"
#include "core/tree/hash.h"
#include "core/tree/sorted_set.h"
#include "core/tree/staging.h"
#include "core/txn/key_part.h"
#include "redis_format/rdb_value.h"

// --- DUMP

static void write_elements(struct txn *txn, const struct key *key, struct buf *out)
{
    static const uint8_t rdb_types[VALUE_TYPE_COUNT] = {
        [VALUE_LIST] = RDB_LIST, [VALUE_SET] = RDB_SET, [VALUE_SORTED_SET] = RDB_SORTED_SET};
    struct collection collection;
    struct tree *tree = &collection.trees[0];
    struct tree_cursor at;
    collection_open_head(txn, key->type, key->value, &collection);
    buf_append_u8(out, rdb_types[key->type]);
    rdb_append_length(out, tree_count(tree));
    for (bool more = tree_first(tree, &at); more && !out->overflown; more = tree_next(&at)) {
        if (key->type == VALUE_SORTED_SET) {
            rdb_append_string(out, sorted_set_member(&at));
            rdb_append_little_endian(out, rdb_score_to_bits(sorted_set_score(&at)), 8);
        }
        if (key->type == VALUE_SET)
            rdb_append_string(out, tree_key(&at));
        if (key->type == VALUE_LIST)
            rdb_append_string(out, tree_value(&at));
    }
    collection_abandon(&collection);
}

// If any field has a TTL, each field is preceded by 0, or by 1 plus the distance of its expiry time
// from the earliest one. Returns the oldest RDB version that has the chosen encoding.
static uint64_t write_dump_hash(struct txn *txn, const struct key *key, struct buf *out)
{
    struct collection hash;
    struct tree_cursor at;
    collection_open_head(txn, VALUE_HASH, key->value, &hash);
    uint64_t earliest_ms = hash.field_times.next_ms;
    buf_append_u8(out, earliest_ms != 0 ? RDB_HASH_TTL : RDB_HASH);
    if (earliest_ms != 0)
        rdb_append_little_endian(out, earliest_ms, 8);
    rdb_append_length(out, hash_visible_count(&hash));
    for (bool more = tree_first(&hash.trees[HASH_VALUES], &at); more && !out->overflown;
         more = tree_next(&at)) {
        if (hash_hides(&hash, &at))
            continue;
        uint64_t at_ms = hash_expiry(&hash, tree_key(&at));
        if (earliest_ms != 0)
            rdb_append_length(out, at_ms == 0 ? 0 : at_ms - earliest_ms + 1);
        rdb_append_string(out, tree_key(&at));
        rdb_append_string(out, tree_value(&at));
    }
    collection_abandon(&hash);
    return earliest_ms != 0 ? RDB_VERSION_REDIS_7_4 : RDB_VERSION_REDIS_5;
}

void dump_write(struct txn *txn, const struct key *key, struct buf *out)
{
    uint64_t version = RDB_VERSION_REDIS_5;
    if (key->type == VALUE_STRING) {
        buf_append_u8(out, RDB_STRING);
        rdb_append_string(out, key_read_part(txn, key, 0, key->value.length));
    } else if (key->type == VALUE_STREAM) {
        dump_stream(txn, key->text, out);
        version = RDB_VERSION_REDIS_7;
    } else if (key->type == VALUE_HASH) {
        version = write_dump_hash(txn, key, out);
    } else if (value_type_is_collection(key->type)) {
        write_elements(txn, key, out);
    } else {
        txn_fail(txn, ERR_TYPE);
    }
    rdb_payload_finish(out, version);
    if (out->overflown)
        txn_fail(txn, ERR_TOO_LARGE);
}

// --- RESTORE

// The items of a collection are added in batches of about this size.
enum { ITEM_BATCH_BYTES = 16 << 20 };

struct restoration {
    struct txn *txn;
    struct key *key;
    uint64_t expiry_ms;
    struct rdb_value value;
    uint64_t bytes;
    struct buf items; // encoded as in a chunk, and not yet added to `collection`
    struct collection collection;
    struct paged_string string;
};

static enum err measure_item(void *context, const struct chunk_item *item)
{
    struct restoration *restoration = context;
    restoration->bytes += item->key.length + item->value.length;
    bool fits = restoration->value.item_count <= DUMP_ELEMENTS_MAX &&
                restoration->bytes <= TXN_WRITTEN_BYTES_MAX;
    return fits ? ERR_OK : ERR_TOO_LARGE;
}

static enum err measure_and_keep_item(void *context, const struct chunk_item *item)
{
    struct restoration *restoration = context;
    if (value_type_is_collection((uint8_t)restoration->value.type))
        chunk_append_item(&restoration->items, item);
    return measure_item(context, item);
}

static void add_kept_items(struct restoration *restoration)
{
    (void)chunk_loader_add(&restoration->collection, cursor_of(buf_slice(&restoration->items)));
    buf_clear(&restoration->items);
}

static enum err store_item(void *context, const struct chunk_item *item)
{
    struct restoration *restoration = context;
    struct txn *txn = restoration->txn;
    if (restoration->value.type == VALUE_STRING)
        key_put(txn, restoration->key, VALUE_STRING, item->value, restoration->expiry_ms);
    else if (restoration->value.type == VALUE_LONG_STRING)
        staging_add_piece(txn, &restoration->string, item);
    else
        chunk_append_item(&restoration->items, item);
    if (restoration->items.length >= ITEM_BATCH_BYTES)
        add_kept_items(restoration);
    return txn->error;
}

static enum err read_payload(struct restoration *restoration, struct slice payload,
                             rdb_visit *visit)
{
    struct rdb_value *value = &restoration->value;
    struct rdb_reader reader;
    // As in Redis, expired fields are restored too, and are then deleted with their event.
    if (!rdb_payload_open(&reader, payload, 0))
        return ERR_CORRUPT;
    reader.expansion_left = 2 * (uint64_t)TXN_WRITTEN_BYTES_MAX;
    *value = (struct rdb_value){.visit = visit, .context = restoration};
    rdb_value_read(&reader, rdb_read_little_endian(&reader, 1), value);
    if (reader.error == ERR_TOO_LARGE || (reader.error == ERR_OK && value->is_too_large))
        return ERR_TOO_LARGE;
    bool is_whole = reader.error == ERR_OK && reader.input.window.length == 0;
    return is_whole && value->item_count > 0 && !value->has_producers ? ERR_OK : ERR_INVALID;
}

enum err dump_check(struct txn *txn, struct key *key, struct slice payload)
{
    return read_payload(&(struct restoration){.txn = txn, .key = key}, payload, measure_item);
}

static enum err restore_long_string(struct restoration *restoration, struct slice payload)
{
    restoration->string = key_new_paged(restoration->txn, restoration->key);
    enum err error = read_payload(restoration, payload, store_item);
    key_put_paged(restoration->txn, restoration->key, &restoration->string, restoration->expiry_ms);
    return error;
}

// A collection needs a second pass over the payload only if the first could not keep all items.
static enum err restore_collection(struct restoration *restoration, struct slice payload)
{
    struct txn *txn = restoration->txn;
    struct key *key = restoration->key;
    collection_open_new(txn, key->text, restoration->value.type, &restoration->collection);
    restoration->collection.expiry_ms = restoration->expiry_ms;
    if (restoration->items.overflown) {
        buf_release(&restoration->items);
        buf_init(&restoration->items, ITEM_BATCH_BYTES + CHUNK_BYTES_MAX);
        enum err error = read_payload(restoration, payload, store_item);
        if (error != ERR_OK)
            txn_fail(txn, error);
    }
    add_kept_items(restoration);
    enum err error = txn->error;
    (void)collection_close(&restoration->collection);
    (void)key_stat(txn, key->text, key);
    return error;
}

static enum err restore_checked(struct restoration *restoration, struct slice payload)
{
    if (restoration->value.type == VALUE_STRING)
        return read_payload(restoration, payload, store_item);
    if (restoration->value.type == VALUE_LONG_STRING)
        return restore_long_string(restoration, payload);
    return restore_collection(restoration, payload);
}

// The first pass over the payload writes nothing, so that an error leaves the key unchanged.
enum err dump_restore(struct txn *txn, struct key *key, struct slice payload, uint64_t expiry_ms)
{
    struct restoration restoration = {.txn = txn, .key = key, .expiry_ms = expiry_ms};
    buf_init(&restoration.items, ITEM_BATCH_BYTES);
    enum err error = read_payload(&restoration, payload, measure_and_keep_item);
    if (error == ERR_OK)
        error = restore_checked(&restoration, payload);
    buf_release(&restoration.items);
    return error;
}
