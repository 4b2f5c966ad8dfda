#include "core/tree/chunk_reader.h"

#include "base/hash.h"
#include "model/chunk.h"

// Appends the tree's next entries to the chunk `items`. Returns false if the chunk became full
// before the end of the tree.
static bool read_tree(struct chunk_reader *reader, struct tree *tree, uint64_t first,
                      struct buf *items)
{
    struct tree_cursor at;
    unsigned tiny_pages = tree->pager->txn->page_entries_max;
    uint64_t items_max = tiny_pages != 0 ? 2 * tiny_pages : CHUNK_FULL_ITEMS;
    bool has_more = tree_resume(tree, &reader->bookmark, &at);
    for (; has_more; has_more = tree_next(&at)) {
        size_t bytes = items->length + tree_key_length(&at) + tree_value_length(&at);
        if (reader->position - first >= items_max ||
            (items->length > 0 && (bytes > CHUNK_FULL_BYTES || reader->ends_early))) {
            reader->bookmark = tree_bookmark(&at);
            return false;
        }
        struct chunk_item item = {.part = (uint8_t)reader->tree, .key = tree_key(&at)};
        item.value = tree_value(&at);
        chunk_append_item(items, &item);
        reader->position++;
    }
    reader->bookmark = (struct tree_bookmark){{0}};
    return true;
}

// The simulator's tiny pages shrink the threshold for long strings and their pieces in proportion.
uint8_t chunk_reader_type(struct slice key, uint8_t stored_type, struct slice head)
{
    struct paged_string string;
    bool is_long = stored_type == VALUE_PAGED_STRING && paged_string_decode(head, &string) &&
                   paged_string_is_long(key, (uint64_t)string.length * PAGED_STRING_PAGE_BYTES /
                                                 string.page_bytes);
    return is_long ? VALUE_LONG_STRING : value_type_visible(stored_type);
}

static bool read_piece(struct chunk_reader *reader, struct txn *txn, struct slice head,
                       struct buf *out)
{
    struct paged_string string;
    struct txn_mark mark = txn_mark(txn);
    uint8_t key[8];
    bool is_valid = paged_string_decode(head, &string);
    size_t piece_bytes = CHUNK_PIECE_BYTES / PAGED_STRING_PAGE_BYTES * string.page_bytes;
    uint64_t offset = reader->position * piece_bytes;
    if (!is_valid || offset >= string.length) {
        txn_fail(txn, ERR_INVALID);
        return true;
    }
    const struct chunk_header header = {.is_last = string.length - offset <= piece_bytes,
                                        .position = reader->position++,
                                        .series = hash64(head, 0)};
    struct slice piece = paged_string_read(txn, &string, offset,
                                           header.is_last ? string.length - offset : piece_bytes);
    if (txn->error != ERR_OK)
        return true;
    const struct chunk_item item = chunk_piece(piece, offset, header.is_last, key);
    chunk_append_header(out, &header);
    chunk_append_item(out, &item);
    (void)txn_evict(txn, mark);
    return header.is_last;
}

bool chunk_reader_next(struct chunk_reader *reader, struct txn *txn, enum value_type type,
                       struct slice head, struct buf *out)
{
    struct collection collection;
    struct buf items;
    if (type == VALUE_LONG_STRING)
        return read_piece(reader, txn, head, out);
    collection_open_head(txn, type, head, &collection);
    struct chunk_header header = {
        .position = reader->position, .series = hash64(head, 0), .seed = collection.pager.seed};
    // The last tree of a sorted set, or of a hash with TTLs, is rebuilt from the others.
    unsigned tree_count =
        collection.tree_count - (type != VALUE_STREAM && collection.tree_count > 1);
    buf_init(&items, CHUNK_BYTES_MAX);
    if (reader->position == 0 && type == VALUE_STREAM) {
        chunk_append_item(&items, &(struct chunk_item){.part = CHUNK_METADATA,
                                                       .value = buf_slice(&collection.metadata)});
        reader->position++;
    }
    while (reader->tree < tree_count &&
           read_tree(reader, &collection.trees[reader->tree], header.position, &items))
        reader->tree++;
    header.is_last = reader->tree == tree_count;
    chunk_append_header(out, &header);
    buf_append_slice(out, buf_slice(&items));
    if (items.overflown || out->overflown)
        txn_fail(txn, ERR_CORRUPT);
    buf_release(&items);
    (void)collection_close(&collection);
    return header.is_last || txn->error != ERR_OK;
}
