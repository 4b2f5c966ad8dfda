#include "core/tree/bulk.h"

#include "base/check.h"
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

// Returns the indexes of the keys in the order of a TREE_HASHED tree. The caller frees the result.
static struct hashed *sort_by_hash(const struct tree *tree, const struct bulk *keys)
{
    CHECK(keys->count <= UINT32_MAX);
    struct hashed *order = memory_new(keys->count * sizeof *order);
    struct hashed *spare = memory_new(keys->count * sizeof *spare);
    for (size_t i = 0; i < keys->count; i++) {
        order[i] = (struct hashed){search_hash(tree, key_at(keys, i)), (uint32_t)i};
        progress_count(tree->pager->txn->setting.progress);
    }
    for (unsigned shift = 0; shift < 8 * TREE_HASH_BYTES; shift += 2 * RADIX_BITS) {
        sort_by_digit(order, keys->count, shift, spare);
        sort_by_digit(spare, keys->count, shift + RADIX_BITS, order);
    }
    // Few keys share a hash, because it has a random seed. An insertion sort orders those.
    for (size_t i = 1; i < keys->count; i++) {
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
    const struct hashed *order; // NULL for the order of the indexes
    size_t done;
};

static bool has_more(const struct run *run)
{
    return run->done < run->bulk->count && !pager_has_failed(run->tree->pager);
}

static size_t next_index(const struct run *run)
{
    return run->order != NULL ? run->order[run->done].index : run->done;
}

static void prefetch_keys(const struct run *run)
{
    if (run->order == NULL || run->done % PREFETCHED_KEYS != 0)
        return;
    for (size_t i = run->done; i < run->done + PREFETCHED_KEYS && i < run->bulk->count; i++)
        __builtin_prefetch(key_at(run->bulk, run->order[i].index).bytes);
}

static void draft_next(struct run *run, struct page_draft *draft)
{
    struct pager *pager = run->tree->pager;
    prefetch_keys(run);
    struct slice key = key_at(run->bulk, next_index(run));
    struct slice value = value_at(run->bulk, next_index(run));
    struct stored_key stored;
    if (key.length + value.length > CHUNK_ITEM_BYTES_MAX)
        txn_fail(pager->txn, ERR_TOO_LARGE);
    stored_key_init(&stored, run->tree, key);
    struct entry entry = {.key = pager_new_key(pager, stored.bytes)};
    entry.value = pager_new_value(pager, value);
    page_draft_add(draft, &entry);
    stored_key_release(&stored);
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
        draft_next(run, out);
        page = page_draft_view(out);
    } while (has_more(run) && !balance_is_overfull(run->tree->pager, &page));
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

// The list must not be empty.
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

static uint64_t least_bytes(const struct bulk *entries)
{
    uint64_t bytes = 0;
    for (size_t i = 0; i < entries->count; i++)
        bytes += key_at(entries, i).length + value_at(entries, i).length + ENTRY_BYTES_MIN;
    return bytes;
}

void bulk_fill(struct tree *tree, const struct bulk *entries)
{
    struct hashed *order = NULL;
    CHECK(tree_count(tree) == 0);
    txn_reserve(tree->pager->txn, least_bytes(entries));
    if (pager_has_failed(tree->pager))
        return;
    if (tree->order == TREE_HASHED && entries->count <= tree_small_entries_max(tree)) {
        for (size_t i = 0; i < entries->count; i++)
            (void)tree_put(tree, key_at(entries, i), value_at(entries, i));
        return;
    }
    if (tree->order == TREE_HASHED) {
        tree->is_small = false;
        order = sort_by_hash(tree, entries);
    }
    append(&(struct run){.tree = tree, .bulk = entries, .order = order});
    free(order);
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
    size_t applied = run.done;
    struct hashed *order = sort_by_hash(tree, keys);
    run.order = order;
    for (run.done = 0; has_more(&run); run.done++) {
        prefetch_keys(&run);
        total += next_index(&run) >= applied && apply(tree, keys, next_index(&run));
    }
    free(order);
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

uint64_t bulk_remove_if(struct tree *tree, uint64_t first, uint64_t limit, bulk_test *is_unwanted,
                        void *context)
{
    struct tree_cursor cursor;
    uint64_t total = 0;
    while (total < limit && tree_at(tree, first, &cursor)) {
        unsigned examined = search_leaf(&cursor)->page.count - search_leaf(&cursor)->index;
        unsigned removed = filter_leaf(&cursor, limit - total, is_unwanted, context);
        first += examined - removed;
        total += removed;
        (void)txn_evict(tree->pager->txn, tree->pager->opened);
    }
    return total;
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
    struct hashed *order = NULL;
    struct tree_cursor cursor;
    CHECK(tree->order == TREE_HASHED);
    if (!tree->is_small && keys->count >= SORTED_KEYS_MIN)
        run.order = order = sort_by_hash(tree, keys);
    while (has_more(&run)) {
        bool is_removed =
            order == NULL ? tree_remove(tree, key_at(keys, run.done++))
                          : tree_find(tree, key_at(keys, next_index(&run)), &cursor) &&
                                filter_leaf(&cursor, keys->count - run.done, is_next_key, &run) > 0;
        if (!is_removed)
            txn_fail(tree->pager->txn, ERR_CORRUPT);
    }
    free(order);
}
