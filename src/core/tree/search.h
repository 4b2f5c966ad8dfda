// The key search that tree reads and tree writes have in common. Only core/tree includes this
// header.
#ifndef BRUSIO_CORE_TREE_SEARCH_H
#define BRUSIO_CORE_TREE_SEARCH_H

#include "core/tree/tree.h"

// A key as a tree stores it: in a TREE_HASHED tree, the key is preceded by its hash. Release it
// with stored_key_release.
struct stored_key {
    struct slice bytes;
    uint8_t *allocated;
    uint8_t local[CELL_KEY_BYTES_MAX];
};

// Returns the hash by which a TREE_HASHED tree orders a key.
uint32_t search_hash(const struct tree *tree, struct slice key);

void stored_key_init(struct stored_key *out, const struct tree *tree, struct slice key);
void stored_key_release(struct stored_key *key);

// Sets the cursor's path to the entry with this stored key, and returns true if it exists.
// Otherwise the path leads to the place for the key, which can be the end of a leaf. After an error
// the path is unusable.
bool search_key(struct tree *tree, struct slice key, struct tree_cursor *out);

// Returns how many entries a TREE_HASHED tree may keep in insertion order.
static inline unsigned tree_small_entries_max(const struct tree *tree)
{
    unsigned entries_max = tree->pager->txn->page_entries_max;
    return entries_max != 0 ? 2 * entries_max : TREE_SMALL_ENTRIES_MAX;
}

static inline bool tree_fits_small(const struct tree *tree, size_t size, unsigned count)
{
    return size <= PAGE_BYTES_MAX && count <= tree_small_entries_max(tree);
}

static inline struct tree_step *search_leaf(struct tree_cursor *cursor)
{
    return &cursor->path[cursor->height - 1];
}

// Returns the entry at a valid cursor.
struct entry search_entry(const struct tree_cursor *cursor);

#endif
