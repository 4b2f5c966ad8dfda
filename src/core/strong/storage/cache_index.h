// The index of the cache of collections, which maps a 64-bit hash to one record.
//
// Unlike base/table.h, it keeps the hashes in its own array. A lookup thus touches no record, which
// would be a miss in the CPU cache. The index is partitioned, so that its growth does not stall the
// event loop.
#ifndef BRUSIO_CORE_STRONG_STORAGE_CACHE_INDEX_H
#define BRUSIO_CORE_STRONG_STORAGE_CACHE_INDEX_H

#include <stdint.h>

#define CACHE_INDEX_PARTITIONS 256u

struct cached_record;

// A zeroed struct is an empty index. It borrows the records.
struct cache_index {
    struct cache_partition {
        struct cache_slot *slots;
        uint32_t capacity; // 0 or a power of two
        uint32_t count;
    } partitions[CACHE_INDEX_PARTITIONS];
};

void cache_index_release(struct cache_index *index);

// Returns NULL if the hash is absent.
struct cached_record *cache_index_find(const struct cache_index *index, uint64_t hash);
// Starts to load the memory that cache_index_find will read for the hash.
void cache_index_prefetch(const struct cache_index *index, uint64_t hash);
// The hash must be absent for cache_index_add, and present for cache_index_remove.
void cache_index_add(struct cache_index *index, uint64_t hash, struct cached_record *record);
void cache_index_remove(struct cache_index *index, uint64_t hash);

#endif
