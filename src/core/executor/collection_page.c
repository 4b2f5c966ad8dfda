#include "core/executor/collection_page.h"

#include "base/score.h"
#include "core/command/field_expiry.h"
#include "core/command/stream_call.h"
#include "core/tree/sorted_set.h"

// No more items are added to a page of results once it has reached this size.
enum { ITEMS_BYTES = 1 << 20 };

struct reader {
    struct collection collection;
    // Where reading continues. For a stream, it is the ID of the next entry. For other types, only
    // the field `ms` is used, and holds a rank or a scan position.
    struct stream_id position;
    uint64_t limit;
    uint64_t count;
    struct buf items;
};

struct request collection_page_request(uint32_t keyspace, const struct collection_query *query,
                                       struct buf *value)
{
    buf_init(value, RUN_BYTES_MAX);
    buf_append_counted(value, query->key);
    buf_append_counted(value, query->cursor);
    buf_append_varint(value, query->limit);
    return (struct request){.kind = REQUEST_COLLECTION_PAGE,
                            .keyspace = keyspace,
                            .slot = slot_of_key(query->key),
                            .value = buf_slice(value)};
}

struct collection_page collection_page_decode(struct slice reply)
{
    struct collection_page page = {.items = cursor_of(reply)};
    page.type = cursor_u8(&page.items);
    page.stamp = stamp_decode(&page.items);
    page.expiry_ms = cursor_varint(&page.items);
    page.count = cursor_varint(&page.items);
    page.cursor = cursor_counted(&page.items);
    return page;
}

static void add_item(void *context, const struct tree_cursor *at)
{
    struct reader *reader = context;
    struct buf *out = &reader->items;
    if (hash_hides(&reader->collection, at))
        return;
    reader->count++;
    if (reader->collection.type == VALUE_SORTED_SET) {
        char score[SCORE_TEXT_BYTES_MAX];
        buf_append_counted(out, sorted_set_member(at));
        buf_append_counted(out, slice_of(score, score_format(sorted_set_score(at), score)));
        return;
    }
    char id[STREAM_ID_TEXT_BYTES_MAX];
    bool is_stream = reader->collection.type == VALUE_STREAM;
    buf_append_counted(out, is_stream ? stream_id_format(stream_id_at(at), id) : tree_key(at));
    buf_append_counted(out, tree_value(at));
}

static bool has_room(const struct reader *reader)
{
    return reader->count < reader->limit && reader->items.length < ITEMS_BYTES &&
           !reader->items.overflown;
}

// Reads items and advances the position. Returns whether more items may follow.
static bool read_items(struct reader *reader)
{
    struct tree *tree = &reader->collection.trees[0];
    struct stream_id *position = &reader->position;
    if (tree->order == TREE_HASHED) {
        do
            position->ms = tree_scan(tree, position->ms, 1, add_item, reader);
        while (position->ms != 0 && has_room(reader));
        return position->ms != 0;
    }
    bool is_stream = reader->collection.type == VALUE_STREAM;
    struct stream_key key = {0};
    struct tree_cursor at;
    bool more = is_stream ? tree_seek(tree, stream_key_append_id(&key, *position), &at)
                          : tree_at(tree, position->ms, &at);
    for (; more && has_room(reader); more = tree_next(&at))
        add_item(reader, &at);
    if (more)
        *position = is_stream ? stream_id_at(&at) : (struct stream_id){.ms = tree_rank(&at)};
    return more;
}

static void write_collection_page(struct txn *txn, const struct key *key, struct reader *reader)
{
    char cursor[STREAM_ID_TEXT_BYTES_MAX];
    struct buf *out = &txn->output;
    collection_open_head(txn, (enum value_type)key->type, key->value, &reader->collection);
    buf_init(&reader->items, TXN_READ_BYTES_MAX);
    bool more = read_items(reader);
    buf_append_u8(out, key->type);
    stamp_encode(out, key->stamp);
    buf_append_varint(out, key->expiry_ms);
    buf_append_varint(out, hash_visible_count(&reader->collection));
    buf_append_counted(out, more ? stream_id_format(reader->position, cursor) : slice_of(NULL, 0));
    buf_append_slice(out, buf_slice(&reader->items));
    if (reader->items.overflown || out->overflown)
        txn_fail(txn, ERR_TOO_LARGE);
    buf_release(&reader->items);
    collection_abandon(&reader->collection);
}

enum err collection_page_run(struct txn *txn, const struct request *request)
{
    struct cursor in = cursor_of(request->value);
    struct key key;
    struct slice text = cursor_counted(&in);
    struct slice cursor = cursor_counted(&in);
    struct reader reader = {.limit = cursor_varint_max(&in, LIST_LIMIT_MAX)};
    if (cursor_finish(&in) != ERR_OK || text.length > LONG_KEY_BYTES_MAX ||
        (cursor.length > 0 && !stream_id_parse(cursor, 0, &reader.position)))
        return ERR_INVALID;
    enum err outcome = ERR_OK;
    if (!key_open_lazily(txn, text, &key) || !field_expiry_apply(txn, &key))
        outcome = ERR_NOT_FOUND;
    else if (!value_type_is_collection(key.type))
        outcome = ERR_TYPE;
    else
        write_collection_page(txn, &key, &reader);
    // Commit even if the key was not found, because opening an expired key deletes it.
    enum err error = txn_commit(txn);
    return error != ERR_OK ? error : outcome;
}
