// Moves the pages of a renamed collection to the slot of its key.
//
// RENAME moves only the head, which is enough while all slots have the same primary. Before the
// slots are spread over several primaries, this task moves the pages in the order of their numbers.
// The head's extent records the progress, so the collection stays usable meanwhile.
#ifndef BRUSIO_CORE_TREE_RELOCATION_H
#define BRUSIO_CORE_TREE_RELOCATION_H

#include "core/txn/txn.h"

// Performs one step of the relocation record `name`.
void relocation_step(struct txn *txn, struct slice name);

#endif
