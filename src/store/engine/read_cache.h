// Small values that were read from the base lately, so that the next reading looks at memory twice
// and not at each level of a tree.
//
// Promise: a value is given as it was kept, or not at all.
//
// Its owner forgets a key before the base may have something else under it. The hash of a key is
// the owner's, and always the same.
#ifndef BRUSIO_STORE_ENGINE_READ_CACHE_H
#define BRUSIO_STORE_ENGINE_READ_CACHE_H

#include "port/store.h"

#include <stddef.h>

// What a key and its value may have together.
#define READ_CACHE_PAIR_BYTES_MAX 248

struct read_place;

struct read_cache {
    size_t bytes_max;
    size_t count;   // of places: 0 or a power of two
    uint32_t *tags; // what stands at each place, by its hash; 0: nothing
    struct read_place *places;
    size_t kept; // values since it was last enlarged
};

// It grows to `bytes_max` when more is read than it has place for.
void read_cache_init(struct read_cache *cache, size_t bytes_max);
void read_cache_release(struct read_cache *cache);

// Asks for the memory that a search for `hash` will need, in the steps of hot_table_fetch.
void read_cache_fetch(const struct read_cache *cache, uint64_t hash, int step);

// Borrowed until the next change.
bool read_cache_find(const struct read_cache *cache, uint64_t hash, enum store_table table,
                     struct slice key, struct slice *value);

// Nothing is kept of a pair that is too long.
void read_cache_keep(struct read_cache *cache, uint64_t hash, enum store_table table,
                     struct slice key, struct slice value);

void read_cache_forget(struct read_cache *cache, uint64_t hash);

#endif
