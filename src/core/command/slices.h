// A growable array of slices, which can also serve as a set. It borrows the slices' bytes.
#ifndef BRUSIO_CORE_COMMAND_SLICES_H
#define BRUSIO_CORE_COMMAND_SLICES_H

#include "base/slice.h"

// A zeroed struct is an empty array. The array has no size limit of its own, because a transaction
// can read only a limited amount of data.
struct slices {
    struct slice *items; // in the order in which they were added
    size_t count;
    size_t capacity;
    uint64_t seed;                 // the key of the hash function; a set should have a random one
    struct slices_bucket *buckets; // open addressing
    size_t bucket_count;
};

void slices_release(struct slices *slices);

void slices_append(struct slices *slices, struct slice item);

// These functions treat the array as a set, and must not be mixed with slices_append.
bool slices_contain(const struct slices *slices, struct slice item);
// Returns false if the set already contains the item.
bool slices_add(struct slices *slices, struct slice item);
// Starts to load the memory that those two functions will read for the item.
void slices_prefetch(const struct slices *slices, struct slice item);

#endif
