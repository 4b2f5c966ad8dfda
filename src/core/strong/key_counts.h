// The number of keys in each slot, kept by every replica for itself.
//
// The counters change with the records. Each store batch carries a note with the slots that it has
// changed, and every few hundred batches one note with all slots replaces those notes. A keyspace
// without notes, such as one of an older release, is counted by a scan in the background.
//
// Invariant: the counters cover exactly the stored keys before the scan's position that no flush
// hides. A key that has expired counts until its delete is written.
#ifndef BRUSIO_CORE_STRONG_KEY_COUNTS_H
#define BRUSIO_CORE_STRONG_KEY_COUNTS_H

#include "core/strong/strong.h"

struct key_count {
    uint64_t keys;
    uint64_t expiring;
};

WARN_UNUSED enum err key_counts_load(struct strong *strong);
void key_counts_release(struct strong *strong);
void key_counts_on_map(struct strong *strong, struct effects *effects);

// Returns true, with the keyspace, if a background scan is unfinished.
bool key_counts_find_scan(const struct strong *strong, uint32_t *keyspace);
// Continues that scan. It would also see the keyspace's open batches, which are counted only when
// they are sealed, so the caller must seal them first.
void key_counts_scan(struct strong *strong, struct effects *effects, uint32_t keyspace);

// Must be called for every record that is queued for the store, before its entry gets a token.
void key_counts_on_write(struct strong *strong, const struct txn_write *write);
// Writes the changed counters. Must be called before each store batch ends.
void key_counts_save(struct strong *strong, struct effects *effects);

// Adds up this node's counters of `slots`, or of all slots if that is NULL. Returns false while the
// keyspace is still being counted.
bool key_counts_sum(const struct strong *strong, uint32_t keyspace, const struct slot_set *slots,
                    struct key_count *out);

#endif
