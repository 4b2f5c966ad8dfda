// Removes the records of a slot that has moved to other nodes. The work is done in bounded steps
// (sweep.c).
#ifndef BRUSIO_CORE_STRONG_CLEANUP_LEFTOVERS_H
#define BRUSIO_CORE_STRONG_CLEANUP_LEFTOVERS_H

#include "core/strong/cleanup/cleanup.h"

// Continues `cleanup->sweep_scan`, and returns whether it is finished. It removes all records of a
// slot that this node does not hold. A moved slot with a damaged record is taken out of
// `cleanup->swept`, so that it is swept again.
bool leftovers_remove(struct cleanup *cleanup, struct effects *effects);

#endif
