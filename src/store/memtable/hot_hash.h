// The memtable's hash index for point lookups: open addressing with linear probing. A lookup
// usually costs two cache misses.
//
// The table grows by doubling. The caller computes the hashes, and must always use the same hash
// for a key.
#ifndef BRUSIO_STORE_MEMTABLE_HOT_HASH_H
#define BRUSIO_STORE_MEMTABLE_HOT_HASH_H

#include "store/memtable/hot_entry.h"

struct hot_bucket;

struct hot_hash {
    struct hot_bucket *buckets;
    size_t capacity; // number of buckets: 0 or a power of two
    size_t count;
};

void hot_hash_release(struct hot_hash *index);

// Prefetches the first bucket for `hash`.
void hot_hash_prefetch(const struct hot_hash *index, uint64_t hash);

// Returns the first entry with this hash, or NULL. It does not compare keys, so use the result only
// for prefetching.
struct hot_entry *hot_hash_guess(const struct hot_hash *index, uint64_t hash);

// Returns the entry of `key`, or NULL.
struct hot_entry *hot_hash_find(const struct hot_hash *index, uint64_t hash, struct slice key);

// Inserts an entry, which the hash table borrows. Its key must not be present. Returns the number
// of bytes by which the table grew.
size_t hot_hash_add(struct hot_hash *index, uint64_t hash, struct hot_entry *entry);

// Iterates in no particular order. Start with `*position` at 0. Returns NULL at the end.
struct hot_entry *hot_hash_next(const struct hot_hash *index, size_t *position);

// Removes an entry, which must be present.
void hot_hash_remove(struct hot_hash *index, uint64_t hash, const struct hot_entry *entry);

#endif
