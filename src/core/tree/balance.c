#include "core/tree/balance.h"

#include "core/tree/search.h"

// Whether an entry was inserted at either end of the tree. Queues and logs grow at one end.
// Splitting a page at that end, instead of in the middle, leaves their pages full.
enum edge { EDGE_NONE, EDGE_FIRST, EDGE_LAST };

struct update {
    struct tree_cursor *cursor;
    struct tree *tree;
    struct pager *pager;
    int64_t added;
    enum edge edge;
};

static enum edge edge_of(const struct tree_cursor *cursor)
{
    bool is_first = true;
    bool is_last = true;
    for (unsigned depth = 0; depth < cursor->height; depth++) {
        const struct tree_step *step = &cursor->path[depth];
        is_first &= step->index == 0;
        is_last &= step->index + (step->page.level > 0) == step->page.count;
    }
    return is_last ? EDGE_LAST : is_first ? EDGE_FIRST : EDGE_NONE;
}

// A root stays small, because every change to the collection rewrites it.
static bool is_overfull(const struct tree *tree, unsigned level, size_t size, unsigned count)
{
    unsigned entries_max = tree->pager->txn->page_entries_max;
    bool is_large = tree->has_large_leaves && level == 0 && tree->root.level > 0 &&
                    count <= LARGE_LEAF_ENTRIES_MAX;
    return size > (is_large ? LARGE_LEAF_SPLIT_BYTES : PAGE_SPLIT_BYTES) ||
           (entries_max != 0 && count > entries_max);
}

bool balance_leaf_is_overfull(const struct tree *tree, size_t size, unsigned count)
{
    return is_overfull(tree, 0, size, count);
}

static bool balance_is_overfull(const struct tree *tree, const struct page *page)
{
    return is_overfull(tree, page->level, page_size(page), page->count);
}

static bool is_underfull(const struct pager *pager, size_t size, unsigned count)
{
    unsigned entries_max = pager->txn->page_entries_max;
    return entries_max != 0 ? count <= entries_max / 2 : size < PAGE_SPLIT_BYTES / 4;
}

// Returns the margin to add to a page's entry count `total` when the parent stores only an upper
// bound. The parent need not be rewritten while the count stays within the margin. Leaves change
// most often, so they get the largest margin.
static uint64_t slack_of(const struct page *page, uint64_t total)
{
    return page->level == 0 ? total / 4 + 1 : total / 8;
}

// Returns the entry count (weight) that a parent stores for a new child page. It is exact, except
// in a TREE_HASHED tree, where it is an upper bound with a margin.
static uint64_t weight_of(const struct update *update, const struct page *page)
{
    uint64_t total = page_weight_before(page, page->count);
    return update->tree->order == TREE_HASHED ? total + slack_of(page, total) : total;
}

// Returns the entry count (weight) that a parent stores for a child page that has changed. A
// TREE_HASHED tree keeps the `old` weight if that is still a close enough upper bound.
static uint64_t updated_weight(const struct update *update, const struct page *page, uint64_t old)
{
    if (update->tree->order != TREE_HASHED)
        return old + (uint64_t)update->added;
    uint64_t total = page_weight_before(page, page->count);
    uint64_t slack = slack_of(page, total);
    return old >= total && old - total <= 2 * slack ? old : total + slack;
}

static uint8_t *edit_root(struct tree *tree, const struct page_edit *edit)
{
    struct buf *root = &tree->root_bytes;
    if (edit->size > root->length)
        (void)buf_extend(root, edit->size - root->length);
    root->length = edit->size;
    return root->bytes;
}

// Changes the page `cursor->path[depth]` in place. Returns false after an error.
static bool edit_page(const struct update *update, unsigned depth, const struct page_edit *edit)
{
    struct tree_step *step = &update->cursor->path[depth];
    if (edit->size > PAGE_BYTES_MAX)
        txn_fail(update->pager->txn, ERR_CORRUPT);
    if (pager_has_failed(update->pager))
        return false;
    uint8_t *bytes =
        depth == 0 ? edit_root(update->tree, edit) : pager_edit(update->pager, step->number, edit);
    if (bytes == NULL)
        return false;
    step->page = page_edit_apply(edit, bytes);
    if (depth == 0)
        update->tree->root = step->page;
    return true;
}

// Corrects the weights above `page`, the new contents of `cursor->path[depth]`. A longer weight can
// make a page slightly overfull. It is then split when its entries next change.
static void update_weights(const struct update *update, unsigned depth, const struct page *page)
{
    struct page_edit edit;
    for (; depth > 0; depth--) {
        const struct tree_step *above = &update->cursor->path[depth - 1];
        uint64_t old = page_weight(&above->page, above->index);
        uint64_t weight = updated_weight(update, page, old);
        if (weight == old)
            return;
        struct entry reference = pager_entry(update->pager, &above->page, above->index);
        reference.weight = weight;
        page_edit_init(&edit, &above->page, above->index, 1, &reference);
        if (!edit_page(update, depth - 1, &edit))
            return;
        page = &above->page;
    }
}

// Appends the page's entries from index `first` on to `out`. In an inner page, the key of the first
// copied entry is replaced with `separator`.
static void copy_rest(struct pager *pager, const struct page *page, unsigned first,
                      struct cell separator, struct page_draft *out)
{
    if (page->level > 0) {
        struct entry entry = pager_entry(pager, page, first++);
        entry.key = separator;
        page_draft_add(out, &entry);
    }
    page_draft_copy(out, page, first, page->count);
}

static void free_blobs(struct pager *pager, const struct page *page, unsigned first, unsigned end)
{
    for (unsigned i = first; i < end; i++) {
        struct entry entry = pager_entry(pager, page, i);
        pager_free_cell(pager, &entry.key);
        pager_free_cell(pager, &entry.value);
    }
}

// Builds a copy of `page` in `out` without the entries with first <= index < end, and frees their
// blobs.
static void draft_without(struct pager *pager, const struct page *page, unsigned first,
                          unsigned end, struct page_draft *out)
{
    bool loses_separator = page->level > 0 && first == 0 && end < page->count;
    free_blobs(pager, page, first, end + loses_separator);
    page_draft_init(out, page->level);
    page_draft_copy(out, page, 0, first);
    if (loses_separator)
        copy_rest(pager, page, end, (struct cell){.length = 0}, out);
    else
        page_draft_copy(out, page, end, page->count);
}

// Chooses where to split a page, and returns the index of the first entry of the right half.
static unsigned split_point(const struct update *update, const struct page *page)
{
    if (update->edge != EDGE_NONE)
        return update->edge == EDGE_FIRST ? 1 : page->count - 1;
    if (page_size(page) <= PAGE_SPLIT_BYTES)
        return page->count / 2;
    size_t total = page_offset(page, page->count);
    unsigned index = 1;
    while (index + 1 < page->count &&
           page_offset(page, index) + page_offset(page, index + 1) < total)
        index++;
    return index;
}

// Returns the separator key for a leaf that is split at `index`: the shortest prefix of the key at
// `index` that is greater than the preceding key. A long separator is stored in an overflow record
// (blob) of its own, because the entry that it came from may be deleted first.
static struct cell new_separator(struct pager *pager, const struct page *leaf, unsigned index)
{
    struct entry left_entry = pager_entry(pager, leaf, index - 1);
    struct entry right_entry = pager_entry(pager, leaf, index);
    struct slice left = pager_read_cell(pager, &left_entry.key);
    struct slice right = pager_read_cell(pager, &right_entry.key);
    size_t shared = 0;
    while (shared < left.length && shared < right.length &&
           left.bytes[shared] == right.bytes[shared])
        shared++;
    if (shared < right.length)
        right.length = shared + 1;
    return pager_new_key(pager, right);
}

static void write_child(const struct update *update, struct page_draft *draft,
                        struct entry reference, struct page_draft *parent)
{
    struct page page = page_draft_view(draft);
    reference.weight = weight_of(update, &page);
    page_draft_add(parent, &reference);
    pager_write(update->pager, reference.child, page_draft_encode(draft));
}

// Splits `page` into two pages, writes both, and adds an entry for each to `parent`. The first half
// keeps the page number and the separator of `left`, the parent's old entry.
static void split(const struct update *update, const struct page *page, struct entry left,
                  struct page_draft *parent)
{
    struct pager *pager = update->pager;
    struct page_draft half;
    unsigned index = split_point(update, page);
    page_draft_init(&half, page->level);
    page_draft_copy(&half, page, 0, index);
    write_child(update, &half, left, parent);
    struct entry right = {.child = pager_allocate(pager, false)};
    right.key =
        page->level > 0 ? pager_entry(pager, page, index).key : new_separator(pager, page, index);
    page_draft_init(&half, page->level);
    copy_rest(pager, page, index, (struct cell){.length = 0}, &half);
    write_child(update, &half, right, parent);
}

// Merges the children `index` and `index + 1` of `above`, if they fit in one page. `page` is the
// new content of the child that `above` points at.
static bool merge(const struct update *update, const struct tree_step *above, unsigned index,
                  const struct page *page, struct page_draft *parent)
{
    struct pager *pager = update->pager;
    struct entry left = pager_entry(pager, &above->page, index);
    struct entry right = pager_entry(pager, &above->page, index + 1);
    bool is_left = index == above->index;
    struct page sibling;
    struct page_draft merged;
    if (!pager_read_page(pager, is_left ? right.child : left.child, page->level, &sibling) ||
        page_size(page) + page_size(&sibling) > PAGE_SPLIT_BYTES + PAGE_TRAILER_BYTES)
        return false;
    page_draft_init(&merged, page->level);
    page_draft_copy(&merged, is_left ? page : &sibling, 0, is_left ? page->count : sibling.count);
    copy_rest(pager, is_left ? &sibling : page, 0, right.key, &merged);
    struct page result = page_draft_view(&merged);
    if (balance_is_overfull(update->tree, &result))
        return false;
    if (page->level == 0)
        pager_free_cell(pager, &right.key);
    pager_free(pager, right.child);
    page_draft_copy(parent, &above->page, 0, index);
    write_child(update, &merged, left, parent);
    page_draft_copy(parent, &above->page, index + 2, above->page.count);
    return true;
}

static bool merge_with_sibling(const struct update *update, const struct tree_step *above,
                               const struct page *page, struct page_draft *parent)
{
    return (above->index > 0 && merge(update, above, above->index - 1, page, parent)) ||
           (above->index + 1 < above->page.count &&
            merge(update, above, above->index, page, parent));
}

// Writes `draft` as the page `cursor->path[depth]`, and splits, merges or frees it as
// needed. Returns true if the parent must change too; `parent` then holds its new contents.
static bool store_child(const struct update *update, unsigned depth, struct page_draft *draft,
                        struct page_draft *parent)
{
    struct pager *pager = update->pager;
    const struct tree_step *above = &update->cursor->path[depth - 1];
    struct page page = page_draft_view(draft);
    struct entry reference = pager_entry(pager, &above->page, above->index);
    if (page.count == 0) {
        pager_free(pager, reference.child);
        draft_without(pager, &above->page, above->index, above->index + 1, parent);
        return true;
    }
    page_draft_init(parent, above->page.level);
    if (update->added < 0 && is_underfull(pager, page_size(&page), page.count) &&
        merge_with_sibling(update, above, &page, parent))
        return true;
    if (!balance_is_overfull(update->tree, &page)) {
        pager_write(pager, reference.child, page_draft_encode(draft));
        update_weights(update, depth, &page);
        return false;
    }
    page_draft_copy(parent, &above->page, 0, above->index);
    split(update, &page, reference, parent);
    page_draft_copy(parent, &above->page, above->index + 1, above->page.count);
    return true;
}

bool balance_set_root(struct tree *tree, struct slice bytes)
{
    buf_clear(&tree->root_bytes);
    buf_append_slice(&tree->root_bytes, bytes);
    return page_decode(buf_slice(&tree->root_bytes), &tree->root) || bytes.length == 0;
}

// Reduces the tree's height: while the root has only one child, that child becomes the root.
static void shorten(struct tree *tree)
{
    struct pager *pager = tree->pager;
    while (tree->root.level > 0 && tree->root.count == 1 && !pager_has_failed(pager)) {
        uint64_t child = pager_entry(pager, &tree->root, 0).child;
        if (!balance_set_root(tree, pager_read(pager, child)))
            txn_fail(pager->txn, ERR_CORRUPT);
        pager_free(pager, child);
    }
}

static void store_root(const struct update *update, struct page_draft *draft,
                       struct page_draft *spare)
{
    struct pager *pager = update->pager;
    struct page page = page_draft_view(draft);
    if (!update->tree->is_small && balance_is_overfull(update->tree, &page)) {
        if (page.level + 1 == PAGE_LEVELS_MAX)
            txn_fail(pager->txn, ERR_TOO_LARGE);
        page_draft_init(spare, page.level + 1);
        split(update, &page, (struct entry){.child = pager_allocate(pager, false)}, spare);
        draft = spare;
    }
    if (!balance_set_root(update->tree,
                          page.count > 0 ? page_draft_encode(draft) : slice_of(NULL, 0)))
        txn_fail(pager->txn, ERR_CORRUPT);
    shorten(update->tree);
}

static struct update begin_update(struct tree_cursor *cursor, int64_t added)
{
    struct tree *tree = cursor->tree;
    cursor->is_valid = false;
    tree->count += (uint64_t)added;
    tree->pager->is_changed = true;
    return (struct update){cursor, tree, tree->pager, added, EDGE_NONE};
}

void balance_store(struct tree_cursor *cursor, unsigned depth, struct page_draft *draft,
                   int64_t added)
{
    struct tree *tree = cursor->tree;
    struct update update = begin_update(cursor, added);
    struct page_draft second;
    struct page_draft *spare = &second;
    update.edge = added > 0 ? edge_of(cursor) : EDGE_NONE;
    for (; depth > 0; depth--) {
        if (!store_child(&update, depth, draft, spare))
            return;
        struct page_draft *stored = draft;
        draft = spare;
        spare = stored;
    }
    store_root(&update, draft, spare);
    if ((tree->count == 0) != (tree->root.count == 0))
        txn_fail(tree->pager->txn, ERR_CORRUPT);
}

static void edit_leaf(struct tree_cursor *cursor, const struct page_edit *edit)
{
    const struct page *leaf = &search_leaf(cursor)->page;
    const struct update update = begin_update(cursor, (int64_t)edit->count - leaf->count);
    if (edit_page(&update, cursor->height - 1, edit))
        update_weights(&update, cursor->height - 1, leaf);
}

bool balance_put_in_place(struct tree_cursor *cursor, const struct entry *entry, bool replaces)
{
    const struct tree *tree = cursor->tree;
    const struct tree_step *leaf = search_leaf(cursor);
    struct page_edit edit;
    if (leaf->page.count == 0)
        return false;
    page_edit_init(&edit, &leaf->page, leaf->index, replaces, entry);
    if (tree->is_small ? !tree_fits_small(tree, edit.size, edit.count)
                       : is_overfull(tree, 0, edit.size, edit.count))
        return false;
    edit_leaf(cursor, &edit);
    return true;
}

void balance_remove(struct tree_cursor *cursor, unsigned depth, unsigned end, uint64_t weight)
{
    struct pager *pager = cursor->tree->pager;
    const struct tree_step *step = &cursor->path[depth];
    struct page_edit edit;
    struct page_draft draft;
    page_edit_init(&edit, &step->page, step->index, end - step->index, NULL);
    if (step->page.level == 0 && edit.count > 0 &&
        (depth == 0 || !is_underfull(pager, edit.size, edit.count))) {
        free_blobs(pager, &step->page, step->index, end);
        edit_leaf(cursor, &edit);
        return;
    }
    draft_without(pager, &step->page, step->index, end, &draft);
    balance_store(cursor, depth, &draft, -(int64_t)weight);
}
