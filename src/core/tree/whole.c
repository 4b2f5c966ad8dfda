// Implements the functions of collection.h that rename, copy or measure a whole collection.
#include "core/tree/collection.h"
#include "core/tree/garbage.h"

enum { SIZE_SAMPLES = 16, ENTRY_OVERHEAD_BYTES = 4 };

void collection_rename(struct txn *txn, struct key *from, struct key *to)
{
    struct extent extent = extent_of_value(key_stored_type(from), from->head);
    key_put(txn, to, key_stored_type(from), from->head, from->expiry_ms);
    extent_follow_head(txn, &extent, store_key_slice(&from->name), store_key_slice(&to->name));
    (void)key_detach(txn, from);
}

// Copies every page and blob of `source` to the same number in `copy`.
static void copy_pages(struct collection *source, struct pager *copy)
{
    struct buf stack;
    buf_init(&stack, VALUE_BYTES_MAX);
    for (unsigned i = 0; i < source->tree_count; i++)
        if (!page_list_references(&source->trees[i].root, 0, source->trees[i].root.count, &stack))
            txn_fail(copy->txn, ERR_CORRUPT);
    while (stack.length > 0 && !pager_has_failed(copy)) {
        uint64_t number = garbage_pop(&source->pager, &stack);
        pager_write(copy, number, pager_read(&source->pager, number));
    }
    buf_release(&stack);
}

void collection_copy(struct txn *txn, const struct key *from, struct key *to)
{
    struct collection source;
    struct pager copy = {.txn = txn};
    struct cursor in = cursor_of(from->value);
    struct buf head;
    extent_create(txn, store_key_slot(store_key_slice(&to->name)), &copy.extent);
    copy.extent.end = extent_decode(&in).end;
    collection_open_head(txn, from->type, from->value, &source);
    copy_pages(&source, &copy);
    (void)collection_close(&source);
    buf_init(&head, VALUE_BYTES_MAX);
    extent_encode(&head, &copy.extent);
    buf_append_slice(&head, cursor_bytes(&in, cursor_left(&in)));
    key_put(txn, to, from->type, buf_slice(&head), from->expiry_ms);
    buf_release(&head);
}

// Returns the name that Redis would report: "listpack" for a small collection, and otherwise the
// name of Redis's general encoding for the type.
const char *collection_encoding(struct txn *txn, const struct key *key)
{
    static const char *const general[VALUE_TYPE_COUNT] = {[VALUE_LIST] = "quicklist",
                                                          [VALUE_SET] = "hashtable",
                                                          [VALUE_SORTED_SET] = "skiplist",
                                                          [VALUE_HASH] = "hashtable",
                                                          [VALUE_STREAM] = "stream"};
    struct collection collection;
    collection_open_head(txn, key->type, key->value, &collection);
    const struct tree *tree = &collection.trees[0];
    bool is_compact = tree->order == TREE_HASHED ? tree->is_small : tree->root.level == 0;
    (void)collection_close(&collection);
    if (is_compact && field_times_due_ms(collection.field_times) != 0)
        return "listpackex";
    return is_compact && key->type != VALUE_STREAM ? "listpack" : general[key->type];
}

// Returns the bytes that the cursor's entry occupies outside the record of the collection's key.
static uint64_t entry_size(const struct tree_cursor *cursor)
{
    uint64_t key = tree_key_length(cursor);
    uint64_t value = tree_value_length(cursor);
    if (cursor->height > 1)
        return key + value + ENTRY_OVERHEAD_BYTES;
    return (key > CELL_KEY_BYTES_MAX ? key : 0) + (value > CELL_VALUE_BYTES_MAX ? value : 0);
}

// Estimates a tree's size in bytes by extrapolating from its first entries, as Redis does.
static uint64_t tree_size(struct tree *tree)
{
    struct tree_cursor cursor;
    uint64_t bytes = 0;
    uint64_t sampled = 0;
    for (bool has_more = tree_first(tree, &cursor); has_more; has_more = tree_next(&cursor)) {
        bytes += entry_size(&cursor);
        if (++sampled >= SIZE_SAMPLES && cursor.height > 1)
            return bytes * tree->count / sampled;
    }
    return bytes;
}

uint64_t collection_size(struct txn *txn, const struct key *key)
{
    struct collection collection;
    uint64_t bytes = key->value.length;
    collection_open_head(txn, key->type, key->value, &collection);
    for (unsigned i = 0; i < collection.tree_count; i++)
        bytes += tree_size(&collection.trees[i]);
    (void)collection_close(&collection);
    return bytes;
}
