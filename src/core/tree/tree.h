// A B+tree of (key, value) entries. Its pages are records that are read and written through a
// transaction.
//
// The root is stored in the value of the collection's key (the head), so a small collection is a
// single record. Pages refer to their children by number and have no sibling links. Each inner
// entry has a weight, the number of entries below it, which makes access by rank and uniform
// sampling logarithmic. Ranks start at 0.
//
// Errors are those of the transaction. After an error, every tree appears empty and ignores writes.
// A malformed page fails the transaction with ERR_CORRUPT.
//
// Invariants
//  1. All leaves have the same depth, and only the root can be empty.
//  2. In a tree with keys, each key in a child is at least that child's separator and less than the
//     next separator. The first separator of a page is empty.
//  3. In TREE_LIST and TREE_SORTED, a weight is the number of entries in the child's subtree. In
//     TREE_HASHED it is an upper bound on the total weight of the child page. The bound has some
//     slack, so that most writes change only one leaf and the head.
//  4. Each page and each blob has exactly one reference, from a page or from a garbage record.
#ifndef BRUSIO_CORE_TREE_TREE_H
#define BRUSIO_CORE_TREE_TREE_H

#include "core/tree/page.h"
#include "core/tree/pager.h"

// A TREE_HASHED tree keeps its entries in insertion order until it exceeds this many entries or
// PAGE_BYTES_MAX bytes. It is then rebuilt in hash order.
#define TREE_SMALL_ENTRIES_MAX 128
// In a TREE_HASHED tree, each stored key starts with a hash of this length.
#define TREE_HASH_BYTES 4

enum tree_order {
    TREE_LIST,   // entries have no keys, and are addressed by position
    TREE_SORTED, // keys are unique and in byte order
    TREE_HASHED  // unique keys, ordered by a seeded hash; no access by rank
};

// One B+tree of a collection. collection_open initializes it.
struct tree {
    struct pager *pager; // borrowed
    enum tree_order order;
    bool is_small;         // a TREE_HASHED tree that is still in insertion order
    bool has_large_leaves; // see LARGE_LEAF_SPLIT_BYTES
    uint64_t count;
    struct page root;      // a view of `root_bytes`
    struct buf root_bytes; // empty if the tree is empty
};

// A position in a tree. It owns no memory. Any change to the tree invalidates all of its cursors
// and all slices that they have returned. Such a slice may still be passed as an argument to the
// call that makes the change.
struct tree_cursor {
    struct tree *tree;
    bool is_valid;   // the cursor is at an entry
    unsigned height; // the length of `path`, which leads from the root to a leaf
    struct tree_step {
        struct page page;
        uint64_t number; // the page's number; 0 for the root
        unsigned index;
    } path[PAGE_LEVELS_MAX];
};

// A position that remains valid in later transactions, for as long as the tree does not change. A
// zeroed struct is the first entry.
struct tree_bookmark {
    uint16_t indexes[PAGE_LEVELS_MAX];
};

static inline uint64_t tree_count(const struct tree *tree)
{
    return tree->pager->txn->error == ERR_OK ? tree->count : 0;
}

// --- Reading. A function that positions a cursor returns whether the cursor is at an entry.

bool tree_first(struct tree *tree, struct tree_cursor *out);
bool tree_last(struct tree *tree, struct tree_cursor *out);
// Move the cursor to the next or the previous entry. Once it has moved past either end of the tree,
// the cursor stays invalid.
bool tree_next(struct tree_cursor *cursor);
bool tree_previous(struct tree_cursor *cursor);
// Like tree_next or tree_previous, but walks a tree of any size in constant memory. It may evict
// (txn_evict) every record that the transaction has read since the collection was opened.
bool tree_stream(struct tree_cursor *cursor, bool is_backward);
// TREE_LIST: moves a valid cursor within its leaf, past entries that cannot have `value`. Returns
// their number.
unsigned tree_skip_other_values(struct tree_cursor *cursor, bool is_backward, struct slice value);
// Chooses an entry uniformly at random.
bool tree_random(struct tree *tree, struct tree_cursor *out);

struct tree_bookmark tree_bookmark(const struct tree_cursor *cursor);
bool tree_resume(struct tree *tree, const struct tree_bookmark *bookmark, struct tree_cursor *out);

// Return the key or the value of the cursor's entry, or their lengths. The length functions are
// cheaper, because they never read an overflow record (blob).
struct slice tree_key(const struct tree_cursor *cursor);
struct slice tree_value(const struct tree_cursor *cursor);
size_t tree_key_length(const struct tree_cursor *cursor);
size_t tree_value_length(const struct tree_cursor *cursor);

// TREE_SORTED and TREE_HASHED: finds the entry with exactly this key.
bool tree_find(struct tree *tree, struct slice key, struct tree_cursor *out);

// For TREE_LIST and TREE_SORTED. tree_at moves the cursor to the entry with this rank (index from
// 0), and tree_rank returns the rank of the cursor's entry.
bool tree_at(struct tree *tree, uint64_t rank, struct tree_cursor *out);
uint64_t tree_rank(const struct tree_cursor *cursor);

// TREE_SORTED: finds the first entry whose key is at least `key`.
bool tree_seek(struct tree *tree, struct slice key, struct tree_cursor *out);
// TREE_SORTED: returns the number of entries whose keys are less than `key`.
uint64_t tree_count_below(struct tree *tree, struct slice key);

// For TREE_HASHED: one step of HSCAN, SSCAN or ZSCAN. Visits about `count` entries from `position`
// on, and returns the next position. A scan starts at position 0 and is complete when 0 is
// returned. It visits every entry that exists during the whole scan. A small tree is visited in one
// step. `visit` must not change the tree.
typedef void tree_visit(void *context, const struct tree_cursor *cursor);
uint64_t tree_scan(struct tree *tree, uint64_t position, uint64_t count, tree_visit *visit,
                   void *context);

// --- Writing

// TREE_SORTED and TREE_HASHED: adds an entry or replaces its value. Returns true if it was added.
// The key and the value may together have at most CHUNK_ITEM_BYTES_MAX bytes (model/chunk.h).
bool tree_put(struct tree *tree, struct slice key, struct slice value);
// Adds an entry without a second search. `place` is the result of a tree_find for `key` that has
// returned false.
void tree_add_at(struct tree_cursor *place, struct slice key, struct slice value);
// TREE_SORTED and TREE_HASHED: returns whether the entry existed.
bool tree_remove(struct tree *tree, struct slice key);

// TREE_LIST: inserts a value so that it has this rank. `rank` is at most the tree's count.
void tree_insert(struct tree *tree, uint64_t rank, struct slice value);

// TREE_LIST and TREE_SORTED: removes up to `count` entries from the rank `first` on, in logarithmic
// time. A background task deletes the subtrees that it detaches.
void tree_remove_range(struct tree *tree, uint64_t first, uint64_t count);

// Removes all entries in constant time. A background task deletes their pages.
void tree_clear(struct tree *tree);

// Replace the value of the cursor's entry, or remove the entry. Both invalidate the cursor.
void tree_replace_at(struct tree_cursor *cursor, struct slice value);
void tree_remove_at(struct tree_cursor *cursor);

#endif
