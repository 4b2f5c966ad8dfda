// A cache of the heads, pages and blobs of collections, and of long strings, whose checksums the
// store has verified (rule 71).
//
// Invariants
//  1. A cached record is the one that the store has once it has applied all queued writes. The tail
//     (tail.h) may have a newer one.
//  2. The bytes of a record do not change while anyone else holds a reference to them.
//  3. The cached records take at most `bytes_max`, and no call does work that grows with it.
//
// Eviction follows S3-FIFO (Yang et al., SOSP 2023). A new record enters a probationary queue. It
// reaches the main queue only if it is used repeatedly there, or is needed again soon after its
// eviction. A scan therefore displaces at most a tenth of the cache.
//
// A long value is often read only once, as a job is, and copying it would then be wasted. It
// therefore enters the cache only when it is read a second time, and leaves it when it is replaced.
//
// Checks, repairs, catch-up and backups do not use the cache, so it hides no damage from them.
#ifndef BRUSIO_CORE_STRONG_STORAGE_COLLECTION_CACHE_H
#define BRUSIO_CORE_STRONG_STORAGE_COLLECTION_CACHE_H

#include "core/strong/storage/cache_index.h"
#include "core/txn/txn.h"

// The store has its own cache for shorter strings.
#define CACHED_STRING_BYTES_MIN 1024u
// How many first reads of long values the cache remembers at most.
#define CACHE_CANDIDATES 1024u

struct cached_record {
    uint64_t hash;
    uint64_t warm_until_us; // for record_delta.c; 0 at first
    uint32_t generation;
    uint32_t length;   // of the encoded record
    uint32_t capacity; // the room for it
    uint16_t name_length;
    uint8_t uses;
    bool is_in_main;
    bool is_checked; // as in struct txn_loan
    struct list link;
    struct record record;
    uint8_t bytes[]; // the store key, and then the encoded record
};

struct collection_cache {
    size_t bytes_max; // set by the node; 0 disables the cache
    size_t bytes;
    size_t probation_bytes;
    uint32_t generation; // the records of other generations count as absent
    uint64_t hits;
    uint64_t misses;
    struct list probation;
    struct list main;
    uint32_t *ghosts; // hashes of records that were evicted on probation; NULL before the first
    struct cache_index index;
    uint32_t candidates[CACHE_CANDIDATES]; // hashes of long values that have been read once
};

void collection_cache_init(struct collection_cache *cache);
void collection_cache_release(struct collection_cache *cache);

// Invalidates all records in constant time.
void collection_cache_clear(struct collection_cache *cache);

// Returns whether a record is of a kind and size that the cache takes.
bool collection_cache_takes(struct slice name, const struct record *record);
// Returns whether a record is a long value: a string that the cache takes, or a large blob.
bool collection_cache_is_long_value(struct slice name, const struct record *record);

// In the following functions, `hash` is hash64 of `name`, with the seed 0.

// Returns a record, which is borrowed until the cache changes, or NULL. This is not counted as a
// use.
struct cached_record *collection_cache_find(const struct collection_cache *cache, struct slice name,
                                            uint64_t hash);

// Looks a record up for a transaction. Returns false if it is not cached.
bool collection_cache_lend(struct collection_cache *cache, struct slice name, uint64_t hash,
                           struct txn_loan *out);

// Notes a read of a long value from the store. Returns whether the value should now be cached.
bool collection_cache_is_reread(struct collection_cache *cache, uint64_t hash);
// Forgets such a read, because the value has been replaced.
void collection_cache_forget_read(struct collection_cache *cache, uint64_t hash);

// Replaces the cached record with a copy of `encoded`, or adds it if room can be made.
void collection_cache_put(struct collection_cache *cache, struct slice name, uint64_t hash,
                          struct slice encoded);
void collection_cache_remove(struct collection_cache *cache, struct cached_record *cached);

static inline struct slice cached_record_encoded(const struct cached_record *cached)
{
    return slice_of(cached->bytes + cached->name_length, cached->length);
}

#endif
