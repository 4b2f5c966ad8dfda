// Frees space in the keyspaces that exceed their size limits (rule 68).
//
// Invariants
//  1. An eviction is an ordinary delete, which the key's primary orders and replicates.
//  2. A key is evicted only while the primary exceeds its allowance (execution/quota.h), and only
//     if the policy allows that for the key's newest record. No policy evicts a lock.
//  3. The background tasks that free space run first. The pages of a large collection would
//     otherwise count after its eviction, and cause the eviction of many more keys.
#ifndef BRUSIO_CORE_STRONG_CLEANUP_EVICTION_H
#define BRUSIO_CORE_STRONG_CLEANUP_EVICTION_H

#include "core/strong/cleanup/cleanup.h"

void eviction_release(struct cleanup *cleanup);
// Must be called after quota_set_on_map.
void eviction_on_map(struct cleanup *cleanup);

// Performs one bounded step. Call it before the batches of an event loop iteration are sealed, so
// that evictions share a batch and an fsync with the writes that caused them.
void eviction_step(struct cleanup *cleanup, struct effects *effects);

#endif
