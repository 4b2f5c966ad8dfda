// Prepares the slots of a single-primary keyspace for separate primaries (rules 43 and 74).
//
// The primary finishes the background tasks that span slots, and waits until all multi-slot
// transactions are committed. It requests the new map only when every replica has synced them,
// because the slots recover from a power loss independently afterwards.
#ifndef BRUSIO_CORE_STRONG_CLEANUP_PARTING_H
#define BRUSIO_CORE_STRONG_CLEANUP_PARTING_H

#include "core/strong/cleanup/cleanup.h"

void parting_tick(struct cleanup *cleanup, struct effects *effects);

// Takes BARRIER_WANT and BARRIER.
void parting_on_message(struct cleanup *cleanup, struct effects *effects, node_id from,
                        const struct message *message);

void parting_wants(const struct cleanup *cleanup, struct wants *out);

#endif
