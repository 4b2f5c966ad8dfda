// Bloom filters that prove that a record is absent: one for each slot that has had misses.
//
// The misses pay for a filter. Each few of them scan one more small part of the slot, so a slot of
// any size gets a filter without a pause. A first pass counts the records, and a second one adds
// them. Deletes leave their bits set, so a filter that puts have filled is dropped and built again.
//
// Invariant: a finished filter has the key of every record of its slot, in a memtable or in LMDB.
//  1. The second pass has covered the whole slot, and has met no damage.
//  2. The owner calls absent_filter_add for every put, or else absent_filter_clear.
//
// Filters are never stored, and dropping one is always safe.
#ifndef BRUSIO_STORE_ENGINE_ABSENT_FILTER_H
#define BRUSIO_STORE_ENGINE_ABSENT_FILTER_H

#include "port/store.h"

#define ABSENT_FILTER_RANGES_MAX 32u

// The owner sets the first two fields, and zeroes the others.
struct absent_filter {
    uint64_t seed; // each `hash` below is hash64 of the key with this seed
    size_t bytes_max;
    size_t bytes;
    size_t refusals; // misses that have found the memory used up
    // A range has the slots of one keyspace and one kind of record.
    unsigned range_count;
    uint64_t range_ids[ABSENT_FILTER_RANGES_MAX];
    struct slot_filter *ranges[ABSENT_FILTER_RANGES_MAX]; // owned
};

// Drops all filters, and frees their memory.
void absent_filter_clear(struct absent_filter *filter);

void absent_filter_prefetch(const struct absent_filter *filter, struct slice key);
bool absent_filter_lacks(const struct absent_filter *filter, struct slice key, uint64_t hash);
void absent_filter_add(struct absent_filter *filter, struct slice key, uint64_t hash);

// Counts a lookup that LMDB had to answer with "absent". Returns whether a step is due.
bool absent_filter_on_miss(struct absent_filter *filter, struct slice key);

// Scans the next part of the key's slot. With `avoids_disk`, a part that is not cached is left
// for later.
void absent_filter_step(struct absent_filter *filter, struct slice key, const struct store *store,
                        bool avoids_disk);

#endif
