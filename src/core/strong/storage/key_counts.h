// The number of keys in each slot, kept by every replica for itself.
//
// The counters are stored atomically with the records. Each store batch includes a metadata entry
// (a "note") with the counters that it has changed. Every few hundred batches, one note with all
// counters replaces those notes. A keyspace without notes is counted by a background scan.
//
// Invariant: the counters cover exactly the stored keys that the scan has passed and that no
// FLUSHDB has hidden. An expired key is counted until its delete is written.
#ifndef BRUSIO_CORE_STRONG_STORAGE_KEY_COUNTS_H
#define BRUSIO_CORE_STRONG_STORAGE_KEY_COUNTS_H

#include "core/strong/storage/storage.h"

struct key_count {
    uint64_t keys;
    uint64_t expiring;
};

WARN_UNUSED enum err key_counts_load(struct storage *storage);
void key_counts_release(struct storage *storage);
void key_counts_on_map(struct storage *storage, struct effects *effects);

// Performs one step of the background scan, if a keyspace needs it.
void key_counts_tick(struct storage *storage, struct effects *effects);

// Returns the version below which the keyspace's keys are not counted.
struct stamp key_counts_flushed(const struct storage *storage, uint32_t keyspace);

// Returns the version of the FLUSHDB whose keys are still being deleted, or zero. The result does
// not depend on the flush's record, so it survives damage to that record.
struct stamp key_counts_unfinished_flush(const struct storage *storage, uint32_t keyspace);

// The keys that a slot has lost although they were written after an unfinished FLUSHDB.
struct keys_after_flush {
    uint64_t flush; // the counter of its version, or 0 if there are no such keys
    uint32_t count; // 0 if unknown
};

// Compares the slot's counter with a finished tally. Call this before key_counts_correct.
struct keys_after_flush key_counts_missing(const struct storage *storage, const struct tally *tally,
                                           unsigned slot);

// Replaces the counters of a finished tally's slots, which must match their digests.
void key_counts_correct(struct storage *storage, const struct tally *tally);

// Makes the next key_counts_save replace all notes of the keyspace.
void key_counts_rewrite(struct storage *storage, uint32_t keyspace);

// Updates the key counters for a write. Must be called for every record that is queued for the
// store, before the `token` of its tail entry is set.
void key_counts_on_write(struct storage *storage, const struct txn_write *write);
// Writes the changed counters. Must be called before each store batch ends.
void key_counts_save(struct storage *storage, struct effects *effects);

// Adds up this node's counters of `slots`, or of all slots if that is NULL. Returns false while the
// keyspace is still being counted.
bool key_counts_sum(const struct storage *storage, uint32_t keyspace, const struct slot_set *slots,
                    struct key_count *out);

#endif
