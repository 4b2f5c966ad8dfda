// A bounded ring buffer of numbered entries, which subscribers read at their own pace.
//
// A reader that keeps up sees every entry in order. When the buffer is full, the oldest entry is
// evicted, and a reader that still needed it gets an error.
//
// Invariants
//  1. Entries are numbered consecutively from 1. The buffer holds at most `count_max` entries, and
//     evicts older ones to stay within `bytes_max`.
//  2. Nothing is stored until recent_follow is called.
#ifndef BRUSIO_BASE_RECENT_H
#define BRUSIO_BASE_RECENT_H

#include "base/buf.h"

struct recent {
    struct buf *ring;   // the entries, owned; NULL until recent_follow is called
    uint32_t count_max; // recent_follow sets `count_max` and `bytes_max`
    size_t bytes_max;
    uint64_t last;      // number of the newest entry, or 0 if there is none
    uint64_t forgotten; // entries up to this number have been evicted
    size_t bytes;
};

// Frees all entries. A zeroed struct is a valid, disabled buffer.
void recent_release(struct recent *recent);
// Frees all entries. Their numbers are not used again.
void recent_forget_all(struct recent *recent);

// Enables the buffer. Does nothing if it is already enabled.
void recent_follow(struct recent *recent, uint32_t count_max, size_t bytes_max);

static inline bool recent_is_followed(const struct recent *recent)
{
    return recent->ring != NULL;
}

// Adds an entry of `length` bytes (at least 1) and returns its memory, which the caller must fill
// immediately. Returns NULL if the buffer is not enabled.
uint8_t *recent_add(struct recent *recent, size_t length);

// Returns entry number `after` + 1, borrowed until the next recent_add. Fails with ERR_NOT_FOUND if
// that entry does not exist yet, and with ERR_TOO_LARGE if it has been evicted.
WARN_UNUSED enum err recent_after(const struct recent *recent, uint64_t after, struct slice *out);

#endif
