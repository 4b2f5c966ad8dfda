#include "core/tree/bulk.h"

#include "base/check.h"
#include "base/prefetch.h"
#include "core/tree/balance.h"
#include "core/tree/search.h"
#include "model/chunk.h"

#include <stdlib.h>

// With fewer keys, sorting them by their hash costs more than it saves.
enum { SORTED_KEYS_MIN = 64, RADIX_BITS = 8, RADIX = 1 << RADIX_BITS };
// In hash order, each key is a cache miss. Those of this many keys overlap.
enum { PREFETCHED_KEYS = 16 };

struct slice bulk_slice_at(void *slices, size_t index)
{
    return ((const struct slice *)slices)[index];
}

static struct slice key_at(const struct bulk *bulk, size_t index)
{
    return bulk->key != NULL ? bulk->key(bulk->context, index) : slice_of(NULL, 0);
}

static struct slice value_at(const struct bulk *bulk, size_t index)
{
    return bulk->value != NULL ? bulk->value(bulk->context, index) : slice_of(NULL, 0);
}

// --- hash order

struct hashed {
    uint32_t hash;
    uint32_t index;
};

// One pass of a radix sort, by the digit of the hash that starts at bit `shift`.
static void sort_by_digit(const struct hashed *from, size_t count, unsigned shift,
                          struct hashed *to)
{
    size_t starts[RADIX + 1] = {0};
    for (size_t i = 0; i < count; i++)
        starts[(from[i].hash >> shift) % RADIX + 1]++;
    for (size_t digit = 1; digit < RADIX; digit++)
        starts[digit] += starts[digit - 1];
    for (size_t i = 0; i < count; i++)
        to[starts[(from[i].hash >> shift) % RADIX]++] = from[i];
}

static bool is_less(const struct bulk *keys, size_t left, size_t right)
{
    struct slice key = key_at(keys, left);
    struct buf copy;
    buf_init(&copy, key.length + 1);
    buf_append_slice(&copy, key);
    int order = slice_compare(buf_slice(&copy), key_at(keys, right));
    buf_release(&copy);
    return order < 0;
}

// Returns the indexes of the keys from `first` on, in the order of a TREE_HASHED tree. The caller
// frees the result.
static struct hashed *sort_by_hash(const struct tree *tree, const struct bulk *keys, size_t first)
{
    CHECK(keys->count <= UINT32_MAX);
    size_t count = keys->count - first;
    struct hashed *order = memory_new(count * sizeof *order);
    struct hashed *spare = memory_new(count * sizeof *spare);
    for (size_t i = first; i < keys->count; i++) {
        order[i - first] = (struct hashed){search_hash(tree, key_at(keys, i)), (uint32_t)i};
        progress_count(tree->pager->txn->setting.progress);
    }
    for (unsigned shift = 0; shift < 8 * TREE_HASH_BYTES; shift += 2 * RADIX_BITS) {
        sort_by_digit(order, count, shift, spare);
        sort_by_digit(spare, count, shift + RADIX_BITS, order);
    }
    // Few keys share a hash, because it has a random seed. An insertion sort orders those.
    for (size_t i = 1; i < count; i++) {
        struct hashed moved = order[i];
        size_t k = i;
        for (; k > 0 && order[k - 1].hash == moved.hash &&
               is_less(keys, moved.index, order[k - 1].index);
             k--)
            order[k] = order[k - 1];
        order[k] = moved;
    }
    free(spare);
    return order;
}

// --- adding

// The entries that are still to be added or removed.
struct run {
    struct tree *tree;
    const struct bulk *bulk;
    struct hashed *order; // owned; NULL for the order of the indexes
    size_t ordered_from;  // the value of `done` that corresponds to the start of `order`
    size_t done;
};

static bool has_more(const struct run *run)
{
    return run->done < run->bulk->count && !pager_has_failed(run->tree->pager);
}

static void continue_in_hash_order(struct run *run)
{
    run->order = sort_by_hash(run->tree, run->bulk, run->done);
    run->ordered_from = run->done;
}

static size_t next_index(const struct run *run)
{
    return run->order != NULL ? run->order[run->done - run->ordered_from].index : run->done;
}

static void prefetch_keys(const struct run *run)
{
    if (run->order == NULL || run->done % PREFETCHED_KEYS != 0)
        return;
    for (size_t i = run->done; i < run->done + PREFETCHED_KEYS && i < run->bulk->count; i++)
        prefetch_line(key_at(run->bulk, run->order[i - run->ordered_from].index).bytes);
}

// The caller releases `out`.
static void load_next_key(const struct run *run, struct stored_key *out)
{
    prefetch_keys(run);
    stored_key_init(out, run->tree, key_at(run->bulk, next_index(run)));
}

// Appends the next entry to the draft. `key` is the result of load_next_key.
static void draft_next(struct run *run, struct slice key, struct page_draft *draft)
{
    struct pager *pager = run->tree->pager;
    struct slice value = value_at(run->bulk, next_index(run));
    size_t hash_bytes = run->tree->order == TREE_HASHED ? TREE_HASH_BYTES : 0;
    if (key.length - hash_bytes + value.length > CHUNK_ITEM_BYTES_MAX)
        txn_fail(pager->txn, ERR_TOO_LARGE);
    struct entry entry = {.key = pager_new_key(pager, key)};
    entry.value = pager_new_value(pager, value);
    page_draft_add(draft, &entry);
    run->done++;
}

// Copies a leaf, and appends entries until the copy has one too many. balance_store then splits
// that one off, which leaves a full page behind.
static void draft_until_overfull(struct run *run, const struct page *leaf, struct page_draft *out)
{
    struct page page;
    page_draft_init(out, 0);
    page_draft_copy(out, leaf, 0, leaf->count);
    do {
        draft_next(run, key_at(run->bulk, run->done), out);
        page = page_draft_view(out);
    } while (has_more(run) && !balance_leaf_is_overfull(run->tree, page_size(&page), page.count));
}

static void append(struct run *run)
{
    struct tree_cursor cursor;
    struct page_draft draft;
    while (has_more(run)) {
        (void)tree_last(run->tree, &cursor);
        if (pager_has_failed(run->tree->pager))
            return;
        struct tree_step *leaf = search_leaf(&cursor);
        leaf->index = leaf->page.count;
        draft_until_overfull(run, &leaf->page, &draft);
        balance_store(&cursor, cursor.height - 1, &draft, draft.count - leaf->page.count);
    }
}

// The tree must not be empty.
static void prepend(struct run *run)
{
    struct tree_cursor cursor;
    struct page_draft appended;
    struct page_draft draft;
    while (has_more(run) && tree_first(run->tree, &cursor)) {
        const struct page *leaf = &search_leaf(&cursor)->page;
        draft_until_overfull(run, leaf, &appended);
        struct page page = page_draft_view(&appended);
        page_draft_init(&draft, 0);
        for (unsigned i = page.count; i > leaf->count; i--)
            page_draft_copy(&draft, &page, i - 1, i);
        page_draft_copy(&draft, leaf, 0, leaf->count);
        balance_store(&cursor, cursor.height - 1, &draft, draft.count - leaf->count);
    }
}

void bulk_push(struct tree *tree, const struct bulk *values, bool is_at_start)
{
    struct run run = {.tree = tree, .bulk = values};
    CHECK(tree->order == TREE_LIST);
    if ((values->count == 1 || (is_at_start && tree->count == 0)) && has_more(&run))
        tree_insert(tree, is_at_start ? 0 : tree->count, value_at(values, run.done++));
    (is_at_start ? prepend : append)(&run);
}

void bulk_prepend(struct tree *tree, const struct bulk *entries)
{
    CHECK(tree->order == TREE_SORTED && tree->count > 0);
    prepend(&(struct run){.tree = tree, .bulk = entries});
}

// A leaf that is being rewritten with new entries between its old ones.
struct merging {
    struct tree_cursor cursor; // at the old entry that follows the next new one
    struct page_draft draft;
    unsigned copied; // the number of old entries in the draft
};

static bool is_at_tree_start(const struct tree_cursor *cursor)
{
    for (unsigned depth = 0; depth < cursor->height; depth++)
        if (cursor->path[depth].index > 0)
            return false;
    return cursor->tree->count > 0;
}

static int compare_key_at(struct pager *pager, const struct page *page, unsigned index,
                          struct slice key)
{
    struct cell cell;
    if (!page_key(page, index, &cell))
        txn_fail(pager->txn, ERR_CORRUPT);
    return pager_compare(pager, &cell, key);
}

static bool precedes_next_leaf(const struct tree_cursor *cursor, struct slice key)
{
    for (unsigned depth = cursor->height - 1; depth > 0; depth--) {
        const struct tree_step *above = &cursor->path[depth - 1];
        if (above->index + 1 < above->page.count)
            return compare_key_at(cursor->tree->pager, &above->page, above->index + 1, key) > 0;
    }
    return true;
}

// Moves the cursor forward to the place for a key. Returns false if the key exists, or does not
// belong between the end of the draft and the end of the leaf.
static bool advance_to_place(struct merging *merging, struct slice key)
{
    struct pager *pager = merging->cursor.tree->pager;
    struct tree_step *leaf = search_leaf(&merging->cursor);
    struct page drafted = page_draft_view(&merging->draft);
    if (compare_key_at(pager, &drafted, drafted.count - 1, key) >= 0)
        return false;
    for (; leaf->index < leaf->page.count; leaf->index++) {
        int order = compare_key_at(pager, &leaf->page, leaf->index, key);
        if (order >= 0)
            return order > 0;
    }
    return precedes_next_leaf(&merging->cursor, key);
}

static bool has_outgrown_leaf(struct merging *merging)
{
    const struct page *leaf = &search_leaf(&merging->cursor)->page;
    struct page drafted = page_draft_view(&merging->draft);
    size_t rest_bytes = page_entries_size(leaf, merging->copied, leaf->count);
    return balance_leaf_is_overfull(merging->cursor.tree, page_size(&drafted) + rest_bytes,
                                    drafted.count + leaf->count - merging->copied);
}

// Adds the next entry, and as many of the following ones as belong in the same leaf, until that has
// one too many. Returns false if the first of them exists.
static bool merge_into_leaf(struct run *run)
{
    struct merging merging;
    struct stored_key key;
    load_next_key(run, &key);
    bool exists = search_key(run->tree, key.bytes, &merging.cursor);
    if (exists || pager_has_failed(run->tree->pager)) {
        stored_key_release(&key);
        return !exists;
    }
    struct tree_step *leaf = search_leaf(&merging.cursor);
    // At the start of the tree, balance_store splits only one entry off.
    bool takes_several = !is_at_tree_start(&merging.cursor);
    page_draft_init(&merging.draft, 0);
    merging.copied = 0;
    do {
        page_draft_copy(&merging.draft, &leaf->page, merging.copied, leaf->index);
        merging.copied = leaf->index;
        draft_next(run, key.bytes, &merging.draft);
        if (!takes_several || !has_more(run) || has_outgrown_leaf(&merging))
            break;
        stored_key_release(&key);
        load_next_key(run, &key);
    } while (advance_to_place(&merging, key.bytes));
    stored_key_release(&key);
    leaf->index = merging.copied;
    page_draft_copy(&merging.draft, &leaf->page, merging.copied, leaf->page.count);
    balance_store(&merging.cursor, merging.cursor.height - 1, &merging.draft,
                  merging.draft.count - leaf->page.count);
    return true;
}

bool bulk_add(struct tree *tree, const struct bulk *entries)
{
    struct run run = {.tree = tree, .bulk = entries};
    bool are_new = true;
    CHECK(tree->order != TREE_LIST);
    bool are_few = tree->order == TREE_HASHED && entries->count <= tree_small_entries_max(tree);
    if (tree->count == 0 && !are_few)
        tree->is_small = false;
    for (; are_new && has_more(&run) && (are_few || tree->is_small); run.done++)
        are_new = tree_put(tree, key_at(entries, run.done), value_at(entries, run.done));
    if (are_new && has_more(&run) && tree->order == TREE_HASHED)
        continue_in_hash_order(&run);
    while (are_new && has_more(&run))
        are_new = merge_into_leaf(&run);
    free(run.order);
    return are_new;
}

static uint64_t least_bytes(const struct bulk *entries)
{
    uint64_t bytes = 0;
    for (size_t i = 0; i < entries->count; i++)
        bytes += key_at(entries, i).length + value_at(entries, i).length + ENTRY_BYTES_MIN;
    return bytes;
}

void bulk_fill(struct tree *tree, const struct bulk *entries)
{
    CHECK(tree_count(tree) == 0);
    txn_reserve(tree->pager->txn, least_bytes(entries));
    if (!bulk_add(tree, entries))
        txn_fail(tree->pager->txn, ERR_CORRUPT);
}

uint64_t bulk_apply(struct tree *tree, const struct bulk *keys, bulk_action *apply)
{
    struct run run = {.tree = tree, .bulk = keys};
    uint64_t total = 0;
    CHECK(tree->order == TREE_HASHED);
    for (; has_more(&run) && (tree->is_small || keys->count < SORTED_KEYS_MIN); run.done++)
        total += apply(tree, keys, run.done);
    if (!has_more(&run))
        return total;
    for (continue_in_hash_order(&run); has_more(&run); run.done++) {
        prefetch_keys(&run);
        total += apply(tree, keys, next_index(&run));
    }
    free(run.order);
    return total;
}

// --- removing

// Removes up to `limit` unwanted entries between a valid cursor and the end of its leaf, and
// returns their number. It invalidates the cursor.
static unsigned filter_leaf(struct tree_cursor *cursor, uint64_t limit, bulk_test *is_unwanted,
                            void *context)
{
    struct pager *pager = cursor->tree->pager;
    struct tree_step *leaf = search_leaf(cursor);
    struct page_draft draft;
    unsigned copied = 0;
    unsigned removed = 0;
    page_draft_init(&draft, 0);
    for (; leaf->index < leaf->page.count && removed < limit; leaf->index++) {
        if (!is_unwanted(context, cursor))
            continue;
        struct entry entry = search_entry(cursor);
        pager_free_cell(pager, &entry.key);
        pager_free_cell(pager, &entry.value);
        page_draft_copy(&draft, &leaf->page, copied, leaf->index);
        copied = leaf->index + 1;
        removed++;
    }
    if (removed == 0 || pager_has_failed(pager))
        return 0;
    page_draft_copy(&draft, &leaf->page, copied, leaf->page.count);
    balance_store(cursor, cursor->height - 1, &draft, -(int64_t)removed);
    return removed;
}

uint64_t bulk_remove_in_leaf(struct tree_cursor *cursor, uint64_t limit, bulk_test *is_unwanted,
                             void *context)
{
    struct pager *pager = cursor->tree->pager;
    unsigned removed = filter_leaf(cursor, limit, is_unwanted, context);
    (void)txn_evict(pager->txn, pager->opened);
    return removed;
}

static bool is_next_key(void *context, const struct tree_cursor *at)
{
    struct run *run = context;
    struct cursor stored = cursor_of(search_entry(at).key.bytes);
    bool is_next = cursor_u32_be(&stored) == run->order[run->done].hash &&
                   slice_equal(tree_key(at), key_at(run->bulk, next_index(run)));
    run->done += is_next;
    return is_next;
}

void bulk_remove_keys(struct tree *tree, const struct bulk *keys)
{
    struct run run = {.tree = tree, .bulk = keys};
    struct tree_cursor cursor;
    CHECK(tree->order == TREE_HASHED);
    if (!tree->is_small && keys->count >= SORTED_KEYS_MIN)
        continue_in_hash_order(&run);
    while (has_more(&run)) {
        bool is_removed =
            run.order == NULL
                ? tree_remove(tree, key_at(keys, run.done++))
                : tree_find(tree, key_at(keys, next_index(&run)), &cursor) &&
                      filter_leaf(&cursor, keys->count - run.done, is_next_key, &run) > 0;
        if (!is_removed)
            txn_fail(tree->pager->txn, ERR_CORRUPT);
    }
    free(run.order);
}
