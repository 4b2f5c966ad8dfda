// Removes the data of deleted keyspaces in small batches.
//
// Before a node stores any data of a keyspace, it stores a metadata entry that lists its slots of
// that keyspace (prefix.c). If the keyspace of such an entry is no longer in the cluster map, its
// data must be removed. This also works on a node that was down during the deletion. The metadata
// entry is removed last, so the work resumes after a restart.
//
// A scan does not see queued writes, so each batch waits until the previous one is durable.
#ifndef BRUSIO_CORE_STRONG_CLEANUP_CLEAR_H
#define BRUSIO_CORE_STRONG_CLEANUP_CLEAR_H

#include "core/strong/cleanup/cleanup.h"

// To be called once all else that the newest map changes was written.
void clear_on_map(struct cleanup *cleanup, struct effects *effects);
void clear_tick(struct cleanup *cleanup, struct effects *effects);

#endif
