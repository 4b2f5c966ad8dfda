#include "core/tree/stream.h"

enum { ID_BYTES = 2 * sizeof(uint64_t) };

int stream_id_compare(struct stream_id a, struct stream_id b)
{
    if (a.ms != b.ms)
        return a.ms < b.ms ? -1 : 1;
    return (a.sequence > b.sequence) - (a.sequence < b.sequence);
}

bool stream_id_increment(struct stream_id *id)
{
    if (stream_id_compare(*id, STREAM_ID_MAX) == 0)
        return false;
    *id = id->sequence < UINT64_MAX ? (struct stream_id){id->ms, id->sequence + 1}
                                    : (struct stream_id){id->ms + 1, 0};
    return true;
}

bool stream_id_decrement(struct stream_id *id)
{
    if (stream_id_compare(*id, STREAM_ID_MIN) == 0)
        return false;
    *id = id->sequence > 0 ? (struct stream_id){id->ms, id->sequence - 1}
                           : (struct stream_id){id->ms - 1, UINT64_MAX};
    return true;
}

void stream_key_append(struct stream_key *key, uint64_t number)
{
    for (int shift = 56; shift >= 0; shift -= 8)
        key->bytes[key->length++] = (uint8_t)(number >> shift);
}

struct slice stream_key_append_id(struct stream_key *key, struct stream_id id)
{
    stream_key_append(key, id.ms);
    stream_key_append(key, id.sequence);
    return slice_of(key->bytes, key->length);
}

void stream_check_decoded(struct stream *stream, const struct cursor *in)
{
    if (cursor_finish(in) != ERR_OK)
        txn_fail(stream->collection.pager.txn, ERR_CORRUPT);
}

bool stream_open(struct txn *txn, struct slice key, struct stream *out)
{
    out->last_id = out->max_deleted_id = STREAM_ID_MIN;
    out->entries_added = out->next_number = 0;
    if (!collection_open(txn, key, VALUE_STREAM, &out->collection))
        return false;
    if (!out->collection.key.exists)
        return true;
    struct cursor in = cursor_of(buf_slice(&out->collection.metadata));
    out->last_id.ms = cursor_varint(&in);
    out->last_id.sequence = cursor_varint(&in);
    out->max_deleted_id.ms = cursor_varint(&in);
    out->max_deleted_id.sequence = cursor_varint(&in);
    out->entries_added = cursor_varint(&in);
    out->next_number = cursor_varint(&in);
    stream_check_decoded(out, &in);
    return true;
}

void stream_save(struct stream *stream)
{
    struct buf out;
    buf_init(&out, COLLECTION_METADATA_BYTES_MAX);
    buf_append_varint(&out, stream->last_id.ms);
    buf_append_varint(&out, stream->last_id.sequence);
    buf_append_varint(&out, stream->max_deleted_id.ms);
    buf_append_varint(&out, stream->max_deleted_id.sequence);
    buf_append_varint(&out, stream->entries_added);
    buf_append_varint(&out, stream->next_number);
    collection_set_metadata(&stream->collection, buf_slice(&out));
    buf_release(&out);
}

struct stream_id stream_id_at(const struct tree_cursor *at)
{
    struct slice key = tree_key(at);
    struct stream_id id = {0};
    if (key.length < ID_BYTES) {
        txn_fail(at->tree->pager->txn, ERR_CORRUPT);
        return id;
    }
    struct cursor in = cursor_of(slice_of(key.bytes + key.length - ID_BYTES, ID_BYTES));
    id.ms = cursor_u64_be(&in);
    id.sequence = cursor_u64_be(&in);
    return id;
}

struct stream_id stream_first_id(struct stream *stream)
{
    struct tree_cursor at;
    return tree_first(stream_tree(stream, STREAM_ENTRIES), &at) ? stream_id_at(&at) : STREAM_ID_MIN;
}

struct stream_id stream_top_id(struct stream *stream)
{
    struct tree_cursor at;
    return tree_last(stream_tree(stream, STREAM_ENTRIES), &at) ? stream_id_at(&at) : STREAM_ID_MIN;
}

bool stream_find(struct stream *stream, struct stream_id id, struct tree_cursor *out)
{
    struct stream_key key = {0};
    return tree_find(stream_tree(stream, STREAM_ENTRIES), stream_key_append_id(&key, id), out);
}

uint64_t stream_count_below(struct stream *stream, struct stream_id id)
{
    struct stream_key key = {0};
    return tree_count_below(stream_tree(stream, STREAM_ENTRIES), stream_key_append_id(&key, id));
}

uint64_t stream_count_through(struct stream *stream, struct stream_id id)
{
    if (stream_id_compare(id, stream->last_id) >= 0 || !stream_id_increment(&id))
        return stream_length(stream);
    return stream_count_below(stream, id);
}

void stream_append(struct stream *stream, struct stream_id id, const struct slice *words,
                   size_t count)
{
    struct stream_key key = {0};
    struct buf value;
    buf_init(&value, VALUE_BYTES_MAX);
    for (size_t i = 0; i < count; i++)
        buf_append_counted(&value, words[i]);
    if (value.overflown)
        txn_fail(stream->collection.pager.txn, ERR_TOO_LARGE);
    tree_put(stream_tree(stream, STREAM_ENTRIES), stream_key_append_id(&key, id),
             buf_slice(&value));
    buf_release(&value);
    stream->last_id = id;
    stream->entries_added++;
    stream_save(stream);
}

bool stream_delete(struct stream *stream, struct stream_id id)
{
    struct stream_key key = {0};
    if (!tree_remove(stream_tree(stream, STREAM_ENTRIES), stream_key_append_id(&key, id)))
        return false;
    if (stream_id_compare(id, stream->max_deleted_id) > 0) {
        stream->max_deleted_id = id;
        stream_save(stream);
    }
    return true;
}
