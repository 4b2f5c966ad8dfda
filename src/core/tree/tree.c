// Implements the B+tree functions of tree.h that modify a tree.
#include "core/tree/tree.h"

#include "base/check.h"
#include "core/tree/balance.h"
#include "core/tree/garbage.h"
#include "core/tree/search.h"
#include "model/chunk.h"

// Builds a copy of the cursor's leaf page in `out`, with `entry` inserted at the cursor. The next
// `replaced` entries are left out.
static void draft_leaf(struct tree_cursor *cursor, const struct entry *entry, unsigned replaced,
                       struct page_draft *out)
{
    const struct tree_step *leaf = search_leaf(cursor);
    page_draft_init(out, 0);
    page_draft_copy(out, &leaf->page, 0, leaf->index);
    page_draft_add(out, entry);
    page_draft_copy(out, &leaf->page, leaf->index + replaced, leaf->page.count);
}

// Converts a small tree, which is one page in insertion order, into a B+tree in hash order. `page`
// holds the entries. Their overflow records (blobs) are reused.
static void grow_large(struct tree *tree, const struct page *page)
{
    struct tree_cursor cursor;
    struct page_draft draft;
    tree->is_small = false;
    tree->count = 0;
    (void)balance_set_root(tree, slice_of(NULL, 0));
    for (unsigned i = 0; i < page->count; i++) {
        struct entry entry = pager_entry(tree->pager, page, i);
        (void)search_key(tree, pager_read_cell(tree->pager, &entry.key), &cursor);
        if (pager_has_failed(tree->pager))
            return;
        draft_leaf(&cursor, &entry, 0, &draft);
        balance_store(&cursor, cursor.height - 1, &draft, 1);
    }
}

static void write_entry(struct tree_cursor *cursor, const struct entry *entry, bool replaces)
{
    struct tree *tree = cursor->tree;
    struct page_draft draft;
    if (pager_has_failed(tree->pager) || balance_put_in_place(cursor, entry, replaces))
        return;
    draft_leaf(cursor, entry, replaces, &draft);
    struct page page = page_draft_view(&draft);
    if (tree->is_small && !tree_fits_small(tree, page_size(&page), page.count))
        grow_large(tree, &page);
    else
        balance_store(cursor, cursor->height - 1, &draft, !replaces);
    cursor->is_valid = false;
}

void tree_replace_at(struct tree_cursor *cursor, struct slice value)
{
    struct pager *pager = cursor->tree->pager;
    if (!cursor->is_valid)
        return;
    struct entry entry = search_entry(cursor);
    struct cell old = entry.value;
    if (tree_key_length(cursor) + value.length > CHUNK_ITEM_BYTES_MAX)
        txn_fail(pager->txn, ERR_TOO_LARGE);
    if (old.blob != 0 && value.length > CELL_VALUE_BYTES_MAX) {
        pager_write(pager, old.blob, value);
        entry.value.length = value.length;
        write_entry(cursor, &entry, true);
        return;
    }
    entry.value = pager_new_value(pager, value);
    write_entry(cursor, &entry, true);
    pager_free_cell(pager, &old);
}

void tree_add_at(struct tree_cursor *place, struct slice key, struct slice value)
{
    struct pager *pager = place->tree->pager;
    struct stored_key stored;
    if (key.length + value.length > CHUNK_ITEM_BYTES_MAX)
        txn_fail(pager->txn, ERR_TOO_LARGE);
    stored_key_init(&stored, place->tree, key);
    struct entry entry = {.key = pager_new_key(pager, stored.bytes)};
    entry.value = pager_new_value(pager, value);
    write_entry(place, &entry, false);
    stored_key_release(&stored);
}

bool tree_put(struct tree *tree, struct slice key, struct slice value)
{
    struct tree_cursor cursor;
    bool exists = tree_find(tree, key, &cursor);
    if (exists)
        tree_replace_at(&cursor, value);
    else
        tree_add_at(&cursor, key, value);
    return !exists;
}

void tree_insert(struct tree *tree, uint64_t rank, struct slice value)
{
    struct tree_cursor cursor;
    if (pager_has_failed(tree->pager))
        return;
    CHECK(tree->order == TREE_LIST && rank <= tree->count);
    if (rank < tree->count)
        (void)tree_at(tree, rank, &cursor);
    else if (tree_last(tree, &cursor))
        search_leaf(&cursor)->index++;
    else
        search_leaf(&cursor)->index = 0;
    write_entry(&cursor, &(struct entry){.value = pager_new_value(tree->pager, value)}, false);
}

void tree_remove_at(struct tree_cursor *cursor)
{
    if (cursor->is_valid)
        balance_remove(cursor, cursor->height - 1, search_leaf(cursor)->index + 1, 1);
}

bool tree_remove(struct tree *tree, struct slice key)
{
    struct tree_cursor cursor;
    bool exists = tree_find(tree, key, &cursor);
    tree_remove_at(&cursor);
    return exists;
}

// One step of tree_remove_range. Removes consecutive entries of a single page, starting at the
// cursor and covering at most `count` leaf entries. It picks the highest page possible, so that
// whole subtrees are cut out, and appends those to `subtrees`. Returns the number of leaf entries
// removed.
static uint64_t remove_run(struct tree_cursor *cursor, uint64_t count, struct buf *subtrees)
{
    struct pager *pager = cursor->tree->pager;
    unsigned depth = cursor->height - 1;
    while (depth > 0 && cursor->path[depth].index == 0 &&
           page_weight(&cursor->path[depth - 1].page, cursor->path[depth - 1].index) <= count)
        depth--;
    const struct tree_step *step = &cursor->path[depth];
    uint64_t removed = 0;
    unsigned end = step->index;
    for (; end < step->page.count && page_weight(&step->page, end) <= count - removed; end++) {
        removed += page_weight(&step->page, end);
        if (step->page.level > 0)
            buf_append_u64_be(subtrees, pager_entry(pager, &step->page, end).child);
    }
    if (removed == 0)
        txn_fail(pager->txn, ERR_CORRUPT);
    balance_remove(cursor, depth, end, removed);
    return removed;
}

// Removes the range one page at a time, going up from its first entry and then down to its last.
// Whole subtrees in between are cut out at once, so it takes about two steps per tree level.
void tree_remove_range(struct tree *tree, uint64_t first, uint64_t count)
{
    struct tree_cursor cursor;
    struct buf subtrees;
    if (first >= tree_count(tree))
        return;
    if (count > tree->count - first)
        count = tree->count - first;
    buf_init(&subtrees, VALUE_BYTES_MAX);
    while (count > 0 && tree_at(tree, first, &cursor))
        count -= remove_run(&cursor, count, &subtrees);
    garbage_add(tree->pager, &subtrees);
    buf_release(&subtrees);
}

void tree_clear(struct tree *tree)
{
    struct buf subtrees;
    buf_init(&subtrees, VALUE_BYTES_MAX);
    if (!page_list_references(&tree->root, 0, tree->root.count, &subtrees))
        txn_fail(tree->pager->txn, ERR_CORRUPT);
    garbage_add(tree->pager, &subtrees);
    buf_release(&subtrees);
    (void)balance_set_root(tree, slice_of(NULL, 0));
    tree->count = 0;
    tree->pager->is_changed = true;
}
