// Deletes the pages that no collection refers to any longer.
//
// A garbage record lists such pages, and is run as a background task. The primary runs it in small
// ordinary transactions, so all replicas delete the same pages, and a new primary continues where
// the old one stopped.
#ifndef BRUSIO_CORE_TREE_GARBAGE_H
#define BRUSIO_CORE_TREE_GARBAGE_H

#include "core/tree/pager.h"

// A decoded garbage record, which describes collection pages that remain to be deleted.
struct garbage {
    enum garbage_kind kind;
    struct extent extent;
    struct slice numbers; // page numbers, 8 big-endian bytes each; points into the record
};

// Decodes the value of a garbage record. Returns false if the value is malformed.
bool garbage_decode(struct slice value, struct garbage *out);

// Deletes subtrees that were cut out of a tree. `subtrees` holds the page numbers of their roots, 8
// big-endian bytes each, and is overwritten. A few pages are deleted at once, and the others by a
// background task.
void garbage_add(struct pager *pager, struct buf *subtrees);

// Deletes some of the pages that the garbage record `name` lists. Returns whether any remain.
bool garbage_collect(struct txn *txn, struct slice name);

// One step of a depth-first traversal of a tree. Pops a page or blob number from `stack` and
// returns it. For a page, it also pushes the numbers of the pages and blobs that the page refers
// to.
uint64_t garbage_pop(struct pager *pager, struct buf *stack);

#endif
