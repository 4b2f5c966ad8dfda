// Frees the pages of collections whose heads were lost to disk damage and then overwritten or
// deleted. Such *orphans* can be found only by elimination, because a page does not name its key.
//
// Invariants
//  1. An extent becomes garbage only in a transaction that finds no owner for it in its slot, no
//     relocation record for it, and no lost key in that slot.
//  2. If keys can be in another slot than their pages, a walk over all keys has found no head for
//     it either. The damage may have destroyed a relocation record too.
//
// A slot with more than ORPHANS_SLOT_KEYS_MAX keys keeps its orphans, because the transaction would
// stall the primary.
#ifndef BRUSIO_CORE_TREE_ORPHANS_H
#define BRUSIO_CORE_TREE_ORPHANS_H

#include "core/txn/txn.h"

#define ORPHANS_SLOT_KEYS_MAX 32768u

// Performs one step of the task that extent_search_orphans has scheduled.
void orphans_step(struct txn *txn, struct slice name);

#endif
