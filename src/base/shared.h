// Reference-counted memory, for bytes that several modules need at the same time.
//
// Invariants
//  1. Bytes that were handed out in a `struct shared_slice` never change.
//  2. Only one thread changes the reference count. Other threads may read the bytes while that
//     thread holds a reference for them.
#ifndef BRUSIO_BASE_SHARED_H
#define BRUSIO_BASE_SHARED_H

#include "base/slice.h"

struct shared {
    uint32_t references;
    uint32_t pooled_bytes; // the size of the block if it may return to its pool, and otherwise 0
    void *adopted;         // memory from malloc that is freed with the last reference, or NULL
    uint8_t bytes[];
};

// Borrowed bytes. If `owner` is not NULL, a reference to it keeps the bytes valid.
struct shared_slice {
    struct slice slice;
    struct shared *owner;
};

// Both return one reference, which the caller releases. shared_new leaves `bytes` uninitialized,
// and aligned for pointers. shared_adopt takes ownership of `memory`.
struct shared *shared_new(size_t length);
struct shared *shared_adopt(void *memory);

static inline struct shared *shared_retain(struct shared *shared)
{
    shared->references++;
    return shared;
}

// Accepts NULL.
void shared_release(struct shared *shared);

#endif
