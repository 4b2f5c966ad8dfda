// Schedules the removal of slots that have moved to other nodes.
#ifndef BRUSIO_CORE_STRONG_CLEANUP_SWEEP_H
#define BRUSIO_CORE_STRONG_CLEANUP_SWEEP_H

#include "core/strong/cleanup/cleanup.h"

// Schedules the slots that the new cluster map has taken from this node.
void sweep_on_map(struct cleanup *cleanup);
void sweep_tick(struct cleanup *cleanup, struct effects *effects);

#endif
