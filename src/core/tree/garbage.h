// Deletes the pages that no head refers to any longer.
//
// A garbage record is a background task. The primary runs it in small ordinary transactions, so all
// replicas delete the same pages, and a new primary continues where the old one stopped.
#ifndef BRUSIO_CORE_TREE_GARBAGE_H
#define BRUSIO_CORE_TREE_GARBAGE_H

#include "core/tree/pager.h"

// A decoded garbage record.
struct garbage {
    enum garbage_kind kind;
    struct extent extent;
    struct slice numbers; // 8 big-endian bytes each; borrowed
};

// Returns false if the value is malformed.
bool garbage_decode(struct slice value, struct garbage *out);

// Takes over detached subtrees, whose numbers are 8 big-endian bytes each. A few pages are deleted
// at once, and the others in the background. The function overwrites `subtrees`.
void garbage_add(struct pager *pager, struct buf *subtrees);

// Performs one step of the garbage record `name`. Returns whether the record still exists.
bool garbage_collect(struct txn *txn, struct slice name);

// Removes the last number from a stack of numbers. If that is a page, the function pushes the
// numbers that the page refers to.
uint64_t garbage_pop(struct pager *pager, struct buf *stack);

#endif
