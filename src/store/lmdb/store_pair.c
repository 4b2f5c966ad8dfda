#include "store/lmdb/store_pair.h"

#include "store/lmdb/store_env.h"

#include <limits.h>

// --- one pair

static enum store_pair_state verify(int table, struct slice key, struct slice sealed,
                                    struct store_head *out)
{
    struct slice value;
    if (store_sum_open((enum store_table)table, key, sealed, &value) == ERR_OK)
        return PAIR_WHOLE;
    return store_head_open((enum store_table)table, key, sealed, out) ? PAIR_HEAD : PAIR_DAMAGED;
}

// Looks for one bit of `bytes`, which are those of `key` or of `sealed`, that explains a wrong
// checksum. If there is one, it is left corrected.
static bool correct_bit(int table, struct slice key, struct slice sealed, uint8_t *bytes,
                        size_t length)
{
    struct store_head head;
    for (size_t bit = 0; bit < length * CHAR_BIT; bit++) {
        uint8_t mask = (uint8_t)(1u << bit % CHAR_BIT);
        bytes[bit / CHAR_BIT] ^= mask;
        if (verify(table, key, sealed, &head) != PAIR_DAMAGED)
            return true;
        bytes[bit / CHAR_BIT] ^= mask;
    }
    return false;
}

// A lost write can leave a page of another table.
static bool is_foreign(const struct store_pair *pair)
{
    struct store_head head;
    for (int table = 0; table < STORE_TABLE_COUNT; table++)
        if (verify(table, pair->key, pair->sealed, &head) != PAIR_DAMAGED)
            return true;
    return false;
}

// It can also leave a page of LMDB's own tables, in which nothing has a checksum.
static bool lacks_checksums(struct store_tree *tree, int table)
{
    struct store_head head;
    unsigned count = store_tree_leaf(tree)->count;
    for (unsigned i = 0; i < count; i++) {
        struct slice sealed = store_tree_value(tree, i);
        if (sealed.length == 0 ||
            verify(table, store_tree_key(tree, i), sealed, &head) != PAIR_DAMAGED)
            return false;
    }
    return count > 1 && tree->root.depth > 1;
}

static bool store_pair_is_below(struct slice key, struct slice bound)
{
    return bound.length == 0 || slice_compare(key, bound) < 0;
}

static size_t key_bytes_max(int table)
{
    return table == STORE_ENV_PIECES ? STORE_CHUNK_KEY_BYTES_MAX : STORE_KEY_BYTES_MAX;
}

static struct slice key_before(struct store_tree *tree, unsigned index)
{
    return index > 0 ? store_tree_key(tree, index - 1) : store_tree_leaf(tree)->low;
}

static struct slice key_after(struct store_tree *tree, unsigned index)
{
    const struct store_level *leaf = store_tree_leaf(tree);
    return index + 1 < leaf->count ? store_tree_key(tree, index + 1) : leaf->high;
}

// Returns whether `name` would be in order as entry `index`.
static bool fits(struct store_tree *tree, unsigned index, struct slice name)
{
    int order = slice_compare(key_before(tree, index), name);
    return (order < 0 || (order == 0 && index == 0)) &&
           store_pair_is_below(name, key_after(tree, index));
}

// The checksum of an overflow page proves nothing about the key: after a lost write, that page can
// have the intact value of a similar key.
static bool is_beside_key(const struct store_pair *pair)
{
    return pair->sealed.bytes == pair->key.bytes + pair->key.length;
}

static bool recover_key(struct store_tree *tree, int table, unsigned index, struct store_pair *pair)
{
    uint8_t *at = pair->name_bytes;
    struct slice name = slice_copy_to(&at, pair->key);
    if ((!is_beside_key(pair) && fits(tree, index, pair->key)) ||
        !correct_bit(table, name, pair->sealed, pair->name_bytes, name.length))
        return false;
    pair->name = name;
    return true;
}

// Gives the pair a substitute name if its key is out of order and those of its neighbours are not.
static void keep_in_order(struct store_tree *tree, int table, unsigned index,
                          struct store_pair *pair)
{
    struct slice low = key_before(tree, index);
    uint8_t *at = pair->name_bytes;
    store_require(low.length <= key_bytes_max(table));
    struct slice least = slice_copy_to(&at, low);
    if (index > 0 || least.length == 0)
        pair->name_bytes[least.length++] = 0;
    if (fits(tree, index, pair->key) || !fits(tree, index, least))
        return;
    // Without a neighbour, nothing shows that the page itself is the right one.
    store_require(store_tree_leaf(tree)->count > 1 && least.length <= key_bytes_max(table));
    pair->name = least;
}

void store_pair_read(struct store_tree *tree, int table, unsigned index, struct store_pair *out)
{
    out->name = out->key = store_tree_key(tree, index);
    out->sealed = slice_of(NULL, 0);
    out->state = PAIR_UNCHECKED;
    store_require(out->key.length > 0 && out->key.length <= key_bytes_max(table));
    if (table != STORE_ENV_PIECES && store_tree_value_bytes(tree, index) <= STORE_CHUNK_BYTES) {
        out->sealed = store_tree_value(tree, index);
        out->state = verify(table, out->key, out->sealed, &out->head);
        if (out->state != PAIR_DAMAGED)
            return;
        store_require(!is_foreign(out) && !lacks_checksums(tree, table));
        store_tree_leaf(tree)->state = PAGE_UNCHECKED; // the damage may be newer than the check
    }
    bool is_ordered = store_tree_check_leaf(tree);
    if (out->state == PAIR_DAMAGED &&
        (out->sealed.length == 0 || recover_key(tree, table, index, out)))
        out->state = PAIR_LOST;
    else if (!is_ordered)
        keep_in_order(tree, table, index, out);
}

bool store_pair_belongs_to(const struct store_pair *pair, int table, struct slice key)
{
    struct store_head head;
    return pair->state == PAIR_DAMAGED && is_beside_key(pair) &&
           verify(table, key, pair->sealed, &head) != PAIR_DAMAGED;
}

bool store_pair_is_unidentified(const struct store_pair *pair, int table)
{
    if (pair->state != PAIR_DAMAGED)
        return false;
    uint8_t bytes[STORE_CHUNK_BYTES];
    uint8_t *at = bytes;
    store_require(pair->sealed.length <= sizeof bytes);
    struct slice sealed = slice_copy_to(&at, pair->sealed);
    return !correct_bit(table, pair->name, sealed, bytes, sealed.length);
}

// --- searching

bool store_pair_check_leaf(struct store_tree *tree, int table)
{
    struct store_level *leaf = store_tree_leaf(tree);
    if (store_tree_check_leaf(tree))
        return true;
    if (leaf->has_ordered_names)
        return false;
    struct store_pair pairs[2];
    struct slice previous = leaf->low;
    for (unsigned i = 0; i < leaf->count; i++) {
        struct store_pair *pair = &pairs[i % 2];
        store_pair_read(tree, table, i, pair);
        int order = slice_compare(previous, pair->name);
        store_require(order < 0 || (order == 0 && i == 0));
        previous = pair->name;
    }
    store_require(store_pair_is_below(previous, leaf->high));
    leaf->has_ordered_names = true;
    return false;
}

void store_pair_step(struct store_tree *tree, int table, int direction, struct store_pair *out)
{
    out->state = PAIR_NONE;
    (void)store_pair_check_leaf(tree, table);
    if (!store_tree_step(tree, direction))
        return;
    (void)store_pair_check_leaf(tree, table);
    store_pair_read(tree, table, store_tree_leaf(tree)->index, out);
}

static bool is_intact(const struct store_pair *pair)
{
    return pair->state == PAIR_WHOLE || pair->state == PAIR_HEAD;
}

// Returns true in the usual cases, which need no check of the whole leaf: the binary search has
// ended at the intact pair of `key`, or between two intact pairs that are in their right places.
static bool confirm_search(struct store_tree *tree, int table, struct slice key,
                           struct store_place *out)
{
    const struct store_level *leaf = store_tree_leaf(tree);
    unsigned index = leaf->index;
    if (index == leaf->count)
        return false;
    store_pair_read(tree, table, index, &out->pair);
    out->is_found = slice_equal(out->pair.name, key);
    if (out->is_found)
        return is_intact(&out->pair) || leaf->state == PAGE_ORDERED;
    if (index == 0 || !is_intact(&out->pair))
        return false;
    store_pair_read(tree, table, index - 1, &out->before);
    return is_intact(&out->before) && fits(tree, index - 1, out->before.key) &&
           store_pair_is_below(out->pair.key, key_after(tree, index));
}

static bool precedes(const struct store_pair *pair, struct slice key)
{
    return pair->state != PAIR_NONE && slice_compare(pair->name, key) < 0;
}

// Walks from where the binary search has ended to the place of `key` among the names.
static void walk_to(struct store_tree *tree, int table, struct slice key, struct store_place *out)
{
    do
        store_pair_step(tree, table, -1, &out->before);
    while (out->before.state != PAIR_NONE && !precedes(&out->before, key));
    if (out->before.state == PAIR_NONE)
        store_pair_read(tree, table, 0, &out->pair);
    else
        store_pair_step(tree, table, 1, &out->pair);
    while (precedes(&out->pair, key)) {
        store_pair_read(tree, table, store_tree_leaf(tree)->index, &out->before);
        store_pair_step(tree, table, 1, &out->pair);
    }
    out->is_found = out->pair.state != PAIR_NONE && slice_equal(out->pair.name, key);
    if (out->is_found)
        out->before.state = PAIR_NONE;
}

void store_pair_seek(struct store_tree *tree, int table, struct slice key, struct store_place *out)
{
    out->is_found = false;
    out->pair.state = out->before.state = PAIR_NONE;
    if (store_tree_seek(tree, key) && !confirm_search(tree, table, key, out))
        walk_to(tree, table, key, out);
}
