// Moves the pages of a renamed collection to the slot of its key.
//
// RENAME moves only the key's own record, which is enough while all slots have the same primary.
// Before the slots are spread over several primaries, this background task moves the pages in the
// order of their numbers. The key's record tracks the progress, so the collection stays usable
// meanwhile.
#ifndef BRUSIO_CORE_TREE_RELOCATION_H
#define BRUSIO_CORE_TREE_RELOCATION_H

#include "core/txn/txn.h"

// Moves the next pages of a renamed collection. `name` is the store key of the background task.
void relocation_step(struct txn *txn, struct slice name);

// Removes the relocation records of the slot's heads that were lost and then replaced, and
// schedules searches for their pages (orphans.h). It examines the first `count_max` records of the
// keyspace; relocation_step deals with any others.
void relocation_end_replaced(struct txn *txn, uint16_t slot, unsigned count_max);

#endif
