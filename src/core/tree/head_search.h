// Rebuilds a relocation record (relocation.h) that was lost to disk damage. The record's name has
// only the ID of the extent, so a background task walks over all keys to find the head.
//
// If the head is lost too, a second walk waits at each lost key until it is repaired or replaced.
// If no key turns out to be the head, the pages are orphans (orphans.h).
//
// Meanwhile, the record holds the next key. Its extent is empty during the first walk, and has the
// end EXTENT_NUMBER_MAX during the second.
//
// Invariants
//  1. The record exists as long as a key may own the extent, so no search for orphans frees it.
//  2. A rename or a delete of the head rewrites the record, so the search cannot miss the head.
#ifndef BRUSIO_CORE_TREE_HEAD_SEARCH_H
#define BRUSIO_CORE_TREE_HEAD_SEARCH_H

#include "core/txn/extent.h"

enum head_search_result { HEAD_SEARCH_ADVANCED, HEAD_SEARCH_BLOCKED };

// Replaces the placeholder of the relocation record `name` with a search.
void head_search_begin(struct txn *txn, struct slice name);

// Returns whether a relocation record with this extent is a search.
static inline bool head_search_is_running(const struct extent *extent)
{
    return extent->end == 0 || extent->end == EXTENT_NUMBER_MAX;
}

// Performs one step. `extent` and `next` are the contents of the record `name`. The search is
// blocked if `next` is a lost key at which it must wait.
enum head_search_result head_search_step(struct txn *txn, struct slice name,
                                         const struct extent *extent, const struct store_key *next);

#endif
