// Finds repeated keys in a file to import. The last row with a key replaces the earlier ones.
//
// An import writes keys concurrently, so it cannot rely on the order of its writes. It records all
// keys in a first pass over the file, and writes only the last row of each key in the second.
//
// A Bloom filter of fixed size holds the keys seen so far. Only keys that may have been seen before
// get an entry in an exact table, so a file of 10 million distinct keys needs about 18 MiB. Keys
// are compared by their 128-bit hashes.
#ifndef BRUSIO_CLI_KEYFILE_REPEATED_KEYS_H
#define BRUSIO_CLI_KEYFILE_REPEATED_KEYS_H

#include "base/err.h"
#include "base/slice.h"

struct repeated_key;

// A zeroed structure is empty.
struct repeated_keys {
    uint8_t *filter;            // owned; the Bloom filter
    struct repeated_key *slots; // owned; a hash table with open addressing
    size_t slot_count;          // 0 or a power of two
    size_t count;
};

void repeated_keys_release(struct repeated_keys *keys);

// Records that `key` occurs in `row`. Rows must be added in ascending order. Returns ERR_FULL if
// there is not enough memory.
WARN_UNUSED enum err repeated_keys_add(struct repeated_keys *keys, struct slice key, uint64_t row);

// Returns true if `key` was added with a row after `row`.
bool repeated_keys_is_replaced(const struct repeated_keys *keys, struct slice key, uint64_t row);

// In a later pass, which calls it for every row, returns true if the previous row with `key` had
// another `content` hash.
bool repeated_keys_differs(struct repeated_keys *keys, struct slice key, uint64_t row,
                           uint64_t content);

#endif
