// Writes a changed page and restores the invariants of tree.h along the path to the root. Only
// core/tree includes this header.
//
// A page that overflows is split. A page that is less than a quarter full is merged with a sibling
// if both fit in one page. Entries are never moved between siblings otherwise. A change that needs
// neither is made in place, and so are the changes of weights on the path.
#ifndef BRUSIO_CORE_TREE_BALANCE_H
#define BRUSIO_CORE_TREE_BALANCE_H

#include "core/tree/tree.h"

// Replaces the page `cursor->path[depth]` with the new contents in `draft`, and splits or merges
// pages as needed. `added` is the change in the number of leaf entries below the page. The function
// invalidates the cursor and overwrites the draft.
void balance_store(struct tree_cursor *cursor, unsigned depth, struct page_draft *draft,
                   int64_t added);

// Inserts an entry at the cursor or replaces the one there, if that needs no split. Otherwise
// returns false and does nothing. It invalidates the cursor if it returns true.
bool balance_put_in_place(struct tree_cursor *cursor, const struct entry *entry, bool replaces);

// Removes the entries from the cursor's up to `end` from the page `cursor->path[depth]`. `weight`
// is the number of leaf entries among or below them. Frees their blobs, but not their child pages.
// The function invalidates the cursor.
void balance_remove(struct tree_cursor *cursor, unsigned depth, unsigned end, uint64_t weight);

// Returns whether balance_store would split a leaf of `size` bytes and `count` entries.
bool balance_leaf_is_overfull(const struct tree *tree, size_t size, unsigned count);

// Replaces the root with an encoded page, or with nothing. Returns false if the page is malformed.
bool balance_set_root(struct tree *tree, struct slice bytes);

#endif
