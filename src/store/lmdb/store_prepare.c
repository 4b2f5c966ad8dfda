#include "store/lmdb/store_prepare.h"

#include "store/lmdb/store_pair.h"

enum {
    // A leaf with more damaged keys than this counts as structural damage.
    MISNAMED_MAX = 8,
    // A page that was merged with its sibling can be merged again in the same transaction. More
    // deletes do not lengthen that chain: a flush removes keys in order, so what a page takes from
    // its left stays, and each delete to the right checks the siblings of its own leaf.
    SIBLINGS_CHECKED = 2
};

static bool is_misnamed(const struct store_pair *pair)
{
    return pair->state != PAIR_NONE && pair->name.bytes != pair->key.bytes;
}

static bool is_pair(const struct store_pair *pair, MDB_val key, MDB_val value)
{
    return slice_equal(slice_of(key.mv_data, key.mv_size), pair->key) &&
           (pair->state == PAIR_UNCHECKED ||
            slice_equal(slice_of(value.mv_data, value.mv_size), pair->sealed));
}

// LMDB's search cannot find a key that is out of order, but it ends at most `distance` entries
// away. Returns MDB_NOTFOUND if this transaction has already deleted the pair.
static int delete_pair(MDB_cursor *cursor, const struct store_pair *pair, unsigned distance)
{
    static const MDB_cursor_op directions[] = {MDB_NEXT, MDB_PREV};
    for (size_t i = 0; i < sizeof directions / sizeof *directions; i++) {
        MDB_val key = store_env_value(pair->name);
        MDB_val value;
        int result = mdb_cursor_get(cursor, &key, &value, MDB_SET_RANGE);
        if (result == MDB_NOTFOUND)
            result = mdb_cursor_get(cursor, &key, &value, MDB_LAST);
        for (unsigned steps = 0; result == MDB_SUCCESS; steps++) {
            if (is_pair(pair, key, value))
                return mdb_cursor_del(cursor, 0);
            result = steps < distance ? mdb_cursor_get(cursor, &key, &value, directions[i])
                                      : MDB_NOTFOUND;
        }
        if (result != MDB_NOTFOUND)
            return result;
    }
    return MDB_NOTFOUND;
}

int store_prepare_put_remains(MDB_cursor *cursor, struct slice name, struct slice remains)
{
    MDB_val key = store_env_value(name);
    MDB_val value = {.mv_size = remains.length};
    int result = mdb_cursor_put(cursor, &key, &value, MDB_RESERVE);
    if (result == MDB_SUCCESS && remains.length > 0)
        memcpy(value.mv_data, remains.bytes, remains.length);
    return result;
}

// All pairs are deleted first, because each could mislead the insertion of another.
static int rename_pairs(MDB_cursor *cursor, const struct store_pair *pairs, size_t count,
                        unsigned distance)
{
    int result = MDB_SUCCESS;
    for (size_t i = 0; i < count && result == MDB_SUCCESS; i++) {
        result = delete_pair(cursor, &pairs[i], distance);
        if (result == MDB_NOTFOUND)
            return i == 0 ? MDB_SUCCESS : MDB_CORRUPTED;
    }
    for (size_t i = 0; i < count && result == MDB_SUCCESS; i++)
        result = store_prepare_put_remains(cursor, pairs[i].name, store_pair_remains(&pairs[i]));
    return result;
}

// Returns true the first time that it is called for a leaf in this transaction.
static bool claim_leaf(struct store_prepare *prepare, const uint8_t *page)
{
    for (size_t i = 0; i < prepare->sorted_count; i++)
        if (prepare->sorted[i] == page)
            return false;
    store_require(prepare->sorted_count < STORE_SORTED_LEAVES_MAX);
    prepare->sorted[prepare->sorted_count++] = page;
    return true;
}

static int sort_leaf(struct store_prepare *prepare, struct store_tree *tree)
{
    const struct store_level *leaf = store_tree_leaf(tree);
    struct store_pair pairs[MISNAMED_MAX + 1];
    size_t count = 0;
    for (unsigned i = 0; i < leaf->count; i++) {
        store_pair_read(tree, prepare->table, i, &pairs[count]);
        count += is_misnamed(&pairs[count]);
        store_require(count <= MISNAMED_MAX);
    }
    return rename_pairs(prepare->cursor, pairs, count, leaf->count);
}

static int prepare_leaf(struct store_prepare *prepare, struct store_tree *tree)
{
    store_tree_check_path(tree);
    bool is_ordered = store_pair_check_leaf(tree, prepare->table);
    return is_ordered || !claim_leaf(prepare, store_tree_leaf(tree)->page)
               ? MDB_SUCCESS
               : sort_leaf(prepare, tree);
}

// Prepares the pages on both sides of the path, which LMDB uses to refill a page after a delete.
static int prepare_siblings(struct store_prepare *prepare)
{
    int result = MDB_SUCCESS;
    for (unsigned depth = 1; depth < prepare->tree.root.depth; depth++) {
        const uint8_t *page = prepare->tree.path[depth].page;
        if (prepare->surrounded[depth] == page)
            continue;
        prepare->surrounded[depth] = page;
        for (int direction = -1; direction <= 1; direction += 2) {
            struct store_tree sibling = prepare->tree;
            for (int i = 0; i < SIBLINGS_CHECKED && result == MDB_SUCCESS; i++)
                if (store_tree_step_page(&sibling, depth, direction))
                    result = prepare_leaf(prepare, &sibling);
        }
    }
    return result;
}

// A damaged pair that was written under `key` is obsolete. Any other one gets its name, so that the
// new pair does not come between its stored key and its original key.
static int prepare_neighbour(struct store_prepare *prepare, struct store_pair *pair,
                             struct slice key)
{
    bool is_obsolete = store_pair_belongs_to(pair, prepare->table, key);
    if (!is_obsolete && !(pair->state == PAIR_LOST && is_misnamed(pair)))
        return MDB_SUCCESS;
    int result = prepare_siblings(prepare);
    if (result != MDB_SUCCESS)
        return result;
    if (!is_obsolete)
        return rename_pairs(prepare->cursor, pair, 1, 1);
    pair->key = pair->name; // its leaf has been sorted
    result = delete_pair(prepare->cursor, pair, 0);
    return result == MDB_NOTFOUND ? MDB_SUCCESS : result;
}

static bool is_damaged(const struct store_pair *pair)
{
    return pair->state == PAIR_LOST || pair->state == PAIR_DAMAGED;
}

// A flush often inserts many keys between the same two pairs, which need only one check.
static bool is_in_checked_gap(struct store_prepare *prepare, struct slice key)
{
    const struct store_level *leaf = store_tree_leaf(&prepare->tree);
    return prepare->is_gap_intact && leaf->page == prepare->leaf && leaf->index == prepare->index &&
           (leaf->index == leaf->count ||
            !slice_equal(store_tree_key(&prepare->tree, leaf->index), key));
}

int store_prepare_key(struct store_prepare *prepare, struct slice key, bool removes)
{
    struct store_tree *tree = &prepare->tree;
    struct store_place place;
    if (!store_tree_seek(tree, key) || is_in_checked_gap(prepare, key))
        return MDB_SUCCESS;
    const struct store_level *leaf = store_tree_leaf(tree);
    bool is_changed = leaf->page == prepare->leaf;
    prepare->leaf = leaf->page;
    prepare->index = leaf->index;
    int result = prepare_leaf(prepare, tree);
    store_pair_seek(tree, prepare->table, key, &place);
    prepare->is_gap_intact = !place.is_found && leaf->state == PAGE_ORDERED &&
                             !is_damaged(&place.before) && !is_damaged(&place.pair);
    if (result == MDB_SUCCESS)
        result = prepare_leaf(prepare, tree);
    if (place.is_found)
        (void)store_tree_value(tree, leaf->index); // LMDB will free its overflow pages
    if (result == MDB_SUCCESS && removes && place.is_found &&
        (is_changed || store_tree_may_underflow(tree)))
        result = prepare_siblings(prepare);
    if (result == MDB_SUCCESS)
        result = prepare_neighbour(prepare, &place.before, key);
    return result == MDB_SUCCESS ? prepare_neighbour(prepare, &place.pair, key) : result;
}
