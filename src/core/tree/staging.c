#include "core/tree/staging.h"

#include "base/hash.h"
#include "base/score.h"
#include "core/tree/hash.h"
#include "core/tree/sorted_set.h"

bool staging_decode(struct slice value, struct staging *out)
{
    struct cursor in = cursor_of(value);
    uint8_t type = cursor_u8(&in);
    out->type = type;
    out->position = cursor_varint(&in);
    out->head = cursor_bytes(&in, cursor_left(&in));
    return !in.failed && value_type_is_collection(type);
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
    struct extent extent = extent_of_value((uint8_t)staging.type, staging.head);
    if (extent.end != 0)
        extent_discard(txn, &extent);
    txn_remove(txn, name, slice_of(NULL, 0));
}

static void make_name(struct store_key *out, const struct collection *collection, uint64_t series)
{
    struct hash128 hash = hash128(collection->key.text, series + collection->type);
    uint8_t name[1 + sizeof hash] = {SYSTEM_STAGING};
    for (unsigned i = 0; i < sizeof hash.low; i++) {
        name[1 + i] = (uint8_t)(hash.high >> 8 * i);
        name[1 + sizeof hash.low + i] = (uint8_t)(hash.low >> 8 * i);
    }
    store_key_of(out, collection->pager.txn->setting.keyspace, RECORD_SYSTEM,
                 collection->pager.key_slot, slice_of(name, sizeof name));
}

// Saves the state of a collection that is being received in chunks. After the last chunk, the
// record keeps only the position, so that a resent chunk is still recognized.
static void write_staging(struct collection *collection, struct slice name, uint64_t position,
                          bool is_complete)
{
    struct txn *txn = collection->pager.txn;
    struct buf value;
    buf_init(&value, VALUE_BYTES_MAX);
    buf_append_u8(&value, (uint8_t)collection->type);
    buf_append_varint(&value, position);
    if (!is_complete)
        collection_encode(collection, &value);
    txn_put(txn, name,
            &(struct record){.value = buf_slice(&value),
                             .expiry_ms = txn->setting.now_ms + txn->setting.doubt_ms +
                                          STAGING_PATIENCE_MS});
    buf_release(&value);
}

static bool add_scored(struct collection *set, const struct chunk_item *item)
{
    struct cursor in = cursor_of(item->key);
    uint64_t score = cursor_u64_be(&in);
    struct slice member = cursor_bytes(&in, cursor_left(&in));
    uint64_t old;
    if (in.failed || item->value.length > 0 || !score_is_valid(score) ||
        sorted_set_find(set, member, &old))
        return false;
    sorted_set_add(set, member, score);
    return true;
}

static bool add_expiry(struct collection *hash, const struct chunk_item *item)
{
    _Static_assert(CHUNK_FIELD_EXPIRY == HASH_EXPIRIES, "a part is the index of a tree");
    struct cursor in = cursor_of(item->value);
    uint64_t at_ms = cursor_u64_be(&in);
    struct tree_cursor at;
    if (cursor_finish(&in) != ERR_OK || at_ms == 0 || at_ms > FIELD_EXPIRY_MS_MAX ||
        !hash_find(hash, item->key, &at))
        return false;
    hash_set_expiry(hash, item->key, at_ms);
    return true;
}

bool staging_add_item(struct collection *collection, const struct chunk_item *item)
{
    if (collection->type == VALUE_STREAM && item->part == CHUNK_METADATA &&
        item->value.length <= COLLECTION_METADATA_BYTES_MAX) {
        collection_set_metadata(collection, item->value);
        return true;
    }
    if (collection->type == VALUE_HASH && item->part != HASH_VALUES)
        return item->part == CHUNK_FIELD_EXPIRY && add_expiry(collection, item);
    if (item->part >= collection->tree_count)
        return false;
    struct tree *tree = &collection->trees[item->part];
    if (collection->type == VALUE_SORTED_SET)
        return item->part == 0 && add_scored(collection, item);
    if (collection->type == VALUE_LIST) {
        tree_insert(tree, tree_count(tree), item->value);
        return item->key.length == 0;
    }
    return (collection->type != VALUE_SET || item->value.length == 0) &&
           tree_put(tree, item->key, item->value);
}

// Adds all items of a chunk to the collection, and returns their number.
static uint64_t add_items(struct collection *collection, struct cursor *in)
{
    struct chunk_item item;
    uint64_t count = 0;
    for (; !pager_has_failed(&collection->pager) && chunk_next_item(in, &item); count++)
        in->failed = !staging_add_item(collection, &item);
    if (in->failed)
        txn_fail(collection->pager.txn, ERR_INVALID);
    return count;
}

// Loads the partly received collection for a chunk that starts at `position`. Returns false if the
// chunk was already added, or if an earlier chunk is missing, which also fails the transaction.
static bool resume(struct collection *collection, struct slice name, uint64_t position)
{
    struct txn *txn = collection->pager.txn;
    struct staging staging;
    bool exists = read_staging(txn, name, &staging);
    if (exists && position < staging.position)
        return false;
    if (!exists || position > staging.position || staging.head.length == 0) {
        txn_fail(txn, ERR_MISMATCH);
        return false;
    }
    collection_decode(collection, staging.head);
    return true;
}

void staging_add(struct txn *txn, struct slice key, enum value_type type, uint64_t expiry_ms,
                 struct slice chunk)
{
    struct cursor in = cursor_of(chunk);
    struct chunk_header header = chunk_read_header(&in);
    struct collection collection;
    struct store_key staged;
    bool is_whole = header.position == 0 && header.is_last;
    collection_open_new(txn, key, type, &collection);
    collection.expiry_ms = expiry_ms;
    // Reuse the hash seed of the source collection. The items then arrive in the order of the new
    // tree, which makes inserting them much faster.
    if (header.seed != 0)
        collection.pager.seed = header.seed;
    make_name(&staged, &collection, header.series);
    struct slice name = store_key_slice(&staged);
    if (header.position == 0 && !is_whole)
        staging_discard(txn, name);
    if (header.position > 0 && !resume(&collection, name, header.position)) {
        collection_abandon(&collection);
        return;
    }
    uint64_t position = header.position + add_items(&collection, &in);
    if (!is_whole)
        write_staging(&collection, name, position, header.is_last);
    if (header.is_last)
        (void)collection_close(&collection);
    else
        collection_abandon(&collection);
}
