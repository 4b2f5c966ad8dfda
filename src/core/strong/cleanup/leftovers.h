// Removes the records of a slot that has moved to other nodes, and the tombstones that releases
// up to commit 27053bd left in the store. The work is done in bounded steps (sweep.c).
#ifndef BRUSIO_CORE_STRONG_CLEANUP_LEFTOVERS_H
#define BRUSIO_CORE_STRONG_CLEANUP_LEFTOVERS_H

#include "core/strong/cleanup/cleanup.h"

// Removes some of a slot's records: all kinds if `removes_all`, and otherwise only the tombstones
// of older releases. Subtracts the records that it visits from `budget`. Returns true when the slot
// is finished; otherwise the next call for the same slot continues.
bool leftovers_remove(struct cleanup *cleanup, struct effects *effects, uint32_t keyspace,
                      uint16_t slot, bool removes_all, unsigned *budget);

#endif
