// The checksums of what a store keeps on disk.
//
// Promise: a value whose bytes, key or table changed since it was stored is told apart from one
// that is whole (but for one chance in 2^64), and so is the head of a value that is cut into pieces
// from a whole value.
//
// It does not repair.
#ifndef BRUSIO_STORE_LMDB_STORE_SUM_H
#define BRUSIO_STORE_LMDB_STORE_SUM_H

#include "port/store.h"

#define STORE_SUM_BYTES sizeof(uint64_t)

// Writes `value` and its sum to `out`, which has value.length + STORE_SUM_BYTES bytes.
void store_sum_seal(enum store_table table, struct slice key, struct slice value, uint8_t *out);

// Gives the value within `sealed`, which it borrows; ERR_CORRUPT, and an empty one.
WARN_UNUSED enum err store_sum_open(enum store_table table, struct slice key, struct slice sealed,
                                    struct slice *out);

// What stands in the place of a value that is cut into pieces.
struct store_head {
    uint32_t length; // of the whole value
    uint64_t sum;    // of all its bytes
};

#define STORE_HEAD_BYTES (sizeof(uint32_t) + sizeof(uint64_t) + STORE_SUM_BYTES)

struct store_head store_head_of(enum store_table table, struct slice key, struct slice value);

// Writes the head and its own sum to `out`, which has STORE_HEAD_BYTES bytes.
void store_head_seal(enum store_table table, struct slice key, struct store_head head,
                     uint8_t *out);

// Whether `sealed` is a head, and which.
bool store_head_open(enum store_table table, struct slice key, struct slice sealed,
                     struct store_head *out);

#endif
