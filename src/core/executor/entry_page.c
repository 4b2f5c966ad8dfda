#include "core/executor/entry_page.h"

#include "core/tree/chunk_reader.h"
#include "core/txn/key_part.h"
#include "model/snapshot_entry.h"

// No more chunks of a collection are added to a page of results once it has reached
// PAGE_FULL_BYTES. The chunks of a sparse bitmap are tiny, so the reads are limited too.
enum { PAGE_FULL_BYTES = 1 << 20, PAGE_READS_MAX = 8192, PLACE_BYTES_MAX = 256 };

// The contents of a cursor.
struct place {
    struct stamp stamp;
    struct chunk_reader reader;
};

struct request entry_page_request(uint32_t keyspace, struct slice key, struct slice cursor,
                                  struct buf *value)
{
    buf_init(value, RUN_BYTES_MAX);
    buf_append_counted(value, key);
    buf_append_slice(value, cursor);
    return (struct request){.kind = REQUEST_ENTRY_PAGE,
                            .keyspace = keyspace,
                            .slot = slot_of_key(key),
                            .value = buf_slice(value)};
}

static void append_place(struct buf *out, const struct place *place)
{
    stamp_encode(out, place->stamp);
    buf_append_varint(out, place->reader.position);
    buf_append_varint(out, place->reader.tree);
    for (size_t i = 0; i < PAGE_LEVELS_MAX; i++)
        buf_append_varint(out, place->reader.bookmark.indexes[i]);
}

static struct place read_place(struct cursor *in)
{
    struct place place = {.stamp = stamp_decode(in)};
    place.reader.position = cursor_varint(in);
    place.reader.tree = (unsigned)cursor_varint_max(in, COLLECTION_TREES_MAX - 1);
    for (size_t i = 0; i < PAGE_LEVELS_MAX; i++)
        place.reader.bookmark.indexes[i] = (uint16_t)cursor_varint_max(in, UINT16_MAX);
    return place;
}

static uint8_t entry_type(const struct key *key)
{
    return chunk_reader_type(key->text, key_stored_type(key), key->head);
}

static void append_entry(struct buf *out, const struct key *key, struct slice value)
{
    const struct snapshot_entry entry = {
        .type = entry_type(key), .expiry_ms = key->expiry_ms, .key = key->text, .value = value};
    snapshot_entry_append(out, &entry);
}

// Returns true if the collection has more chunks.
static bool append_chunks(struct txn *txn, const struct key *key, struct chunk_reader *reader,
                          struct buf *out)
{
    struct buf chunk;
    bool is_last = false;
    buf_init(&chunk, CHUNK_BYTES_MAX);
    while (!is_last && out->length < PAGE_FULL_BYTES && txn->reads < PAGE_READS_MAX) {
        uint64_t position = reader->position;
        buf_clear(&chunk);
        is_last = chunk_reader_next(reader, txn, entry_type(key), key->head, &chunk);
        append_entry(out, key, buf_slice(&chunk));
        if (!is_last && reader->position == position)
            txn_fail(txn, ERR_INVALID); // the cursor names a tree that this type does not have
    }
    buf_release(&chunk);
    return !is_last;
}

static void write_page(struct txn *txn, const struct key *key, struct place *place)
{
    struct buf entries;
    struct buf cursor;
    buf_init(&entries, RUN_REPLY_BYTES_MAX);
    buf_init(&cursor, PLACE_BYTES_MAX);
    place->stamp = key->stamp;
    if (key->exists && !value_type_has_chunks(entry_type(key)))
        append_entry(&entries, key, key_read_part(txn, key, 0, key->value.length));
    else if (key->exists && append_chunks(txn, key, &place->reader, &entries))
        append_place(&cursor, place);
    buf_append_counted(&txn->output, buf_slice(&cursor));
    buf_append_slice(&txn->output, buf_slice(&entries));
    buf_release(&cursor);
    buf_release(&entries);
}

enum err entry_page_run(struct txn *txn, const struct request *request)
{
    struct cursor in = cursor_of(request->value);
    struct key key;
    struct slice text = cursor_counted(&in);
    bool continues = cursor_left(&in) > 0;
    struct place place = continues ? read_place(&in) : (struct place){0};
    if (cursor_finish(&in) != ERR_OK || text.length > LONG_KEY_BYTES_MAX)
        return ERR_INVALID;
    bool exists = key_open_lazily(txn, text, &key);
    bool has_changed = continues && (!exists || stamp_compare(key.stamp, place.stamp) != 0);
    if (!has_changed)
        write_page(txn, &key, &place);
    // Commit even if the key was not found, because opening an expired key deletes it.
    enum err error = txn_commit(txn);
    return error == ERR_OK && has_changed ? ERR_MISMATCH : error;
}
