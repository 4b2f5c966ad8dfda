#include "core/tree/sorted_set.h"

#include "base/check.h"
#include "core/tree/bulk.h"

#include <stdlib.h>

// More than ROOT_MEMBERS_MAX members never fit into the root, so they need an index.
enum { SCORE_BYTES = 8, ROOT_MEMBERS_MAX = PAGE_SPLIT_BYTES / SCORE_BYTES };

static struct tree *index_of(struct collection *set)
{
    return &set->trees[1];
}

static bool has_index(struct collection *set)
{
    return index_of(set)->count > 0;
}

// Builds a key of the score-ordered tree: the score, then the member. The caller releases `out`.
static struct slice make_key(struct buf *out, uint64_t score, struct slice member)
{
    buf_init(out, SCORE_BYTES + member.length);
    buf_append_u64_be(out, score);
    buf_append_slice(out, member);
    return buf_slice(out);
}

struct slice sorted_set_member(const struct tree_cursor *cursor)
{
    struct cursor in = cursor_of(tree_key(cursor));
    if (cursor->tree->order == TREE_SORTED)
        (void)cursor_u64_be(&in);
    return cursor_bytes(&in, cursor_left(&in));
}

uint64_t sorted_set_score(const struct tree_cursor *cursor)
{
    bool is_index = cursor->tree->order == TREE_HASHED;
    struct cursor in = cursor_of(is_index ? tree_value(cursor) : tree_key(cursor));
    return cursor_u64_be(&in);
}

// Finds a member through the member index. A small set has no index, and is searched linearly.
bool sorted_set_locate(struct collection *set, struct slice member, struct tree_cursor *out)
{
    if (has_index(set))
        return tree_find(index_of(set), member, out);
    for (bool has_more = tree_first(sorted_set_tree(set), out); has_more; has_more = tree_next(out))
        if (tree_key_length(out) == SCORE_BYTES + member.length &&
            slice_equal(sorted_set_member(out), member))
            return true;
    return false;
}

bool sorted_set_find(struct collection *set, struct slice member, uint64_t *score)
{
    struct tree_cursor cursor;
    bool exists = sorted_set_locate(set, member, &cursor);
    *score = exists ? sorted_set_score(&cursor) : 0;
    return exists;
}

uint64_t sorted_set_count_below(struct collection *set, uint64_t score, struct slice member)
{
    struct buf key;
    uint64_t count = tree_count_below(sorted_set_tree(set), make_key(&key, score, member));
    buf_release(&key);
    return count;
}

// Adds an entry to the member-to-score index. `key` is the score followed by the member.
static void index_key(struct collection *set, struct slice key)
{
    struct cursor in = cursor_of(key);
    struct slice score = cursor_bytes(&in, SCORE_BYTES);
    (void)tree_put(index_of(set), cursor_bytes(&in, cursor_left(&in)), score);
}

void sorted_set_add(struct collection *set, struct slice member, uint64_t score)
{
    struct tree *tree = sorted_set_tree(set);
    struct tree_cursor cursor;
    struct buf key;
    (void)tree_put(tree, make_key(&key, score, member), slice_of(NULL, 0));
    if (has_index(set))
        index_key(set, buf_slice(&key));
    else if (tree->root.level > 0)
        for (bool has_more = tree_first(tree, &cursor); has_more; has_more = tree_next(&cursor))
            index_key(set, tree_key(&cursor));
    buf_release(&key);
}

static int compare_members(const void *left, const void *right)
{
    const struct scored_member *a = left;
    const struct scored_member *b = right;
    return a->score != b->score ? (a->score > b->score) - (a->score < b->score)
                                : slice_compare(a->member, b->member);
}

void sorted_set_sort(struct txn *txn, struct scored_member *members, size_t count)
{
    if (count > 1 && txn_work(txn))
        progress_sort(txn->setting.progress, members, count, sizeof *members, compare_members);
}

struct filling {
    const struct scored_member *members;
    struct buf scratch;
};

static struct slice member_at(void *context, size_t index)
{
    return ((const struct filling *)context)->members[index].member;
}

static struct slice score_at(void *context, size_t index)
{
    struct filling *filling = context;
    buf_clear(&filling->scratch);
    buf_append_u64_be(&filling->scratch, filling->members[index].score);
    return buf_slice(&filling->scratch);
}

static struct slice ordered_key_at(void *context, size_t index)
{
    struct filling *filling = context;
    (void)score_at(filling, index);
    buf_append_slice(&filling->scratch, member_at(filling, index));
    return buf_slice(&filling->scratch);
}

// Fills the empty index, unless the members fit into the root of the score-ordered tree.
static void fill_index(struct collection *set, const struct scored_member *members, size_t count)
{
    struct filling filling = {.members = members};
    buf_init(&filling.scratch, SCORE_BYTES);
    if (sorted_set_tree(set)->root.level > 0)
        bulk_fill(index_of(set), &(struct bulk){count, member_at, score_at, &filling});
    buf_release(&filling.scratch);
}

void sorted_set_fill(struct collection *set, const struct scored_member *members, size_t count)
{
    struct filling filling = {.members = members};
    uint64_t bytes = 0;
    for (size_t i = 0; i < count; i++)
        bytes += SCORE_BYTES + members[i].member.length;
    bool needs_index = count > ROOT_MEMBERS_MAX;
    txn_reserve(set->pager.txn, needs_index ? 2 * bytes : bytes);
    if (pager_has_failed(&set->pager))
        return;
    buf_init(&filling.scratch, SIZE_MAX);
    bulk_fill(sorted_set_tree(set), &(struct bulk){count, ordered_key_at, NULL, &filling});
    buf_release(&filling.scratch);
    fill_index(set, members, count);
}

static void reverse_members(struct scored_member *members, size_t count)
{
    for (size_t i = 0; i < count / 2; i++) {
        struct scored_member moved = members[i];
        members[i] = members[count - 1 - i];
        members[count - 1 - i] = moved;
    }
}

static bool are_ascending(const struct scored_member *members, size_t count)
{
    for (size_t i = 1; i < count; i++)
        if (compare_members(&members[i - 1], &members[i]) > 0)
            return false;
    return true;
}

// Backups list the members in ascending order, and Redis saves them in descending order.
static void order_members(struct txn *txn, struct scored_member *members, size_t count)
{
    if (compare_members(&members[0], &members[count - 1]) > 0)
        reverse_members(members, count);
    if (!are_ascending(members, count))
        sorted_set_sort(txn, members, count);
}

// Adds members to both trees of a set that has an index or will need one. `count` is not 0.
static bool add_indexed(struct collection *set, struct scored_member *members, size_t count)
{
    struct tree *tree = sorted_set_tree(set);
    struct filling filling = {.members = members};
    const struct bulk ordered = {count, ordered_key_at, NULL, &filling};
    order_members(set->pager.txn, members, count);
    buf_init(&filling.scratch, SIZE_MAX);
    bool are_new = bulk_add(index_of(set), &(struct bulk){count, member_at, score_at, &filling});
    const struct scored_member last = members[count - 1];
    // Prepending leaves full pages behind, whereas an insertion before the first member does not.
    if (are_new && tree->count > 0 && sorted_set_count_below(set, last.score, last.member) == 0) {
        reverse_members(members, count);
        bulk_prepend(tree, &ordered);
    } else if (are_new) {
        are_new = bulk_add(tree, &ordered);
    }
    buf_release(&filling.scratch);
    return are_new;
}

bool sorted_set_add_all(struct collection *set, struct scored_member *members, size_t count)
{
    bool starts_indexed = sorted_set_tree(set)->count == 0 && count > ROOT_MEMBERS_MAX;
    size_t added = 0;
    for (; added < count && !starts_indexed && !has_index(set); added++) {
        struct tree_cursor at;
        if (sorted_set_locate(set, members[added].member, &at))
            return false;
        sorted_set_add(set, members[added].member, members[added].score);
    }
    return added == count || add_indexed(set, members + added, count - added);
}

static void remove_ordered(struct collection *set, struct slice member, uint64_t score)
{
    struct buf key;
    if (!tree_remove(sorted_set_tree(set), make_key(&key, score, member)))
        txn_fail(set->pager.txn, ERR_CORRUPT);
    buf_release(&key);
}

void sorted_set_put(struct collection *set, struct tree_cursor *place, struct slice member,
                    uint64_t score)
{
    struct buf key;
    if (place->is_valid)
        remove_ordered(set, member, sorted_set_score(place));
    if (place->tree != index_of(set)) {
        sorted_set_add(set, member, score);
        return;
    }
    (void)tree_put(sorted_set_tree(set), make_key(&key, score, member), slice_of(NULL, 0));
    if (place->is_valid)
        tree_replace_at(place, slice_of(key.bytes, SCORE_BYTES));
    else
        tree_add_at(place, member, slice_of(key.bytes, SCORE_BYTES));
    buf_release(&key);
}

bool sorted_set_remove(struct collection *set, struct slice member)
{
    struct tree_cursor cursor;
    if (!sorted_set_locate(set, member, &cursor))
        return false;
    if (has_index(set))
        remove_ordered(set, member, sorted_set_score(&cursor));
    tree_remove_at(&cursor);
    return true;
}

// Reads up to `*count` members from the rank `first` on, and sets `*count` to their number. The
// caller frees the result.
static struct scored_member *read_members(struct collection *set, uint64_t first, uint64_t *count)
{
    struct tree_cursor cursor;
    struct scored_member *members = NULL;
    size_t found = 0;
    size_t capacity = 0;
    for (bool has_more = *count > 0 && tree_at(sorted_set_tree(set), first, &cursor); has_more;
         has_more = found < *count && tree_next(&cursor)) {
        if (found == capacity) {
            capacity = 2 * capacity + 1;
            members = memory_resize(members, capacity * sizeof *members);
        }
        struct cursor key = cursor_of(tree_key(&cursor));
        members[found].score = cursor_u64_be(&key);
        members[found++].member = cursor_bytes(&key, cursor_left(&key));
    }
    *count = found;
    return members;
}

static void unindex_range(struct collection *set, uint64_t first, uint64_t count)
{
    struct scored_member *members = read_members(set, first, &count);
    bulk_remove_keys(index_of(set),
                     &(struct bulk){count, member_at, NULL, &(struct filling){.members = members}});
    free(members);
}

static void rebuild_index(struct collection *set)
{
    uint64_t count = UINT64_MAX;
    tree_clear(index_of(set));
    struct scored_member *members = read_members(set, 0, &count);
    fill_index(set, members, count);
    free(members);
}

void sorted_set_remove_range(struct collection *set, uint64_t first, uint64_t count)
{
    struct tree *tree = sorted_set_tree(set);
    uint64_t rest = first < tree->count ? tree->count - first : 0;
    count = count < rest ? count : rest;
    bool is_rebuilt = has_index(set) && count >= tree->count - count;
    if (has_index(set) && !is_rebuilt)
        unindex_range(set, first, count);
    tree_remove_range(tree, first, count);
    if (is_rebuilt)
        rebuild_index(set);
}

uint64_t sorted_set_scan(struct collection *set, uint64_t position, uint64_t count,
                         tree_visit *visit, void *context)
{
    struct tree *tree = sorted_set_tree(set);
    struct tree_cursor cursor;
    if (tree->root.level > 0)
        return tree_scan(index_of(set), position, count, visit, context);
    for (bool has_more = tree_first(tree, &cursor); has_more; has_more = tree_next(&cursor))
        visit(context, &cursor);
    return 0;
}
