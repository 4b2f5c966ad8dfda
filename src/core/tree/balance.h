// Writes a changed page and restores the invariants of tree.h along the path to the root. Only
// core/tree includes this header.
//
// A page that overflows is split. A page that is less than a quarter full is merged with a sibling
// if both fit in one page. Entries are never moved between siblings otherwise.
#ifndef BRUSIO_CORE_TREE_BALANCE_H
#define BRUSIO_CORE_TREE_BALANCE_H

#include "core/tree/tree.h"

// Replaces the page `cursor->path[depth]` with the new contents in `draft`, and splits or merges
// pages as needed. `added` is the change in the number of leaf entries below the page. The function
// invalidates the cursor and overwrites the draft.
void balance_store(struct tree_cursor *cursor, unsigned depth, struct page_draft *draft,
                   int64_t added);

// Returns whether balance_store would split the page.
bool balance_is_overfull(const struct pager *pager, const struct page *page);

// Builds a copy of `page` in `out` without the entries with first <= index < end. Frees the
// separately stored large values (blobs) of those entries, but not their child pages.
void balance_draft_without(struct pager *pager, const struct page *page, unsigned first,
                           unsigned end, struct page_draft *out);

// Replaces the root with an encoded page, or with nothing. Returns false if the page is malformed.
bool balance_set_root(struct tree *tree, struct slice bytes);

#endif
