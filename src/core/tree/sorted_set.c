#include "core/tree/sorted_set.h"

enum { SCORE_BYTES = 8 };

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
static bool find(struct collection *set, struct slice member, struct tree_cursor *out)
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
    bool exists = find(set, member, &cursor);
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

static void remove_ordered(struct collection *set, struct slice member, uint64_t score)
{
    struct buf key;
    if (!tree_remove(sorted_set_tree(set), make_key(&key, score, member)))
        txn_fail(set->pager.txn, ERR_CORRUPT);
    buf_release(&key);
}

void sorted_set_update(struct collection *set, struct slice member, uint64_t old, uint64_t score)
{
    remove_ordered(set, member, old);
    sorted_set_add(set, member, score);
}

bool sorted_set_remove(struct collection *set, struct slice member)
{
    struct tree_cursor cursor;
    if (!find(set, member, &cursor))
        return false;
    if (has_index(set))
        remove_ordered(set, member, sorted_set_score(&cursor));
    tree_remove_at(&cursor);
    return true;
}

void sorted_set_remove_range(struct collection *set, uint64_t first, uint64_t count)
{
    struct tree_cursor cursor;
    bool has_more = has_index(set) && tree_at(sorted_set_tree(set), first, &cursor);
    for (uint64_t i = 0; has_more && i < count; i++) {
        if (!tree_remove(index_of(set), sorted_set_member(&cursor)))
            txn_fail(set->pager.txn, ERR_CORRUPT);
        has_more = i + 1 < count && tree_next(&cursor);
    }
    tree_remove_range(sorted_set_tree(set), first, count);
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
