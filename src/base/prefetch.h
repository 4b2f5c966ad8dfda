// Prefetches a range of memory into the CPU cache, so that a later read does not stall.
#ifndef BRUSIO_BASE_PREFETCH_H
#define BRUSIO_BASE_PREFETCH_H

#include <stddef.h>
#include <stdint.h>

#define CACHE_LINE_BYTES 64u

// Use this instead of __builtin_prefetch. GCC concludes that a function which only prefetches has
// no effect, and removes the calls of it. The empty volatile statement prevents that.
static inline void prefetch_line(const void *address)
{
    __builtin_prefetch(address);
    __asm__ volatile("");
}

static inline void prefetch(const void *bytes, size_t length)
{
#pragma GCC unroll 4
    for (size_t at = 0; at < length; at += CACHE_LINE_BYTES)
        prefetch_line((const void *)((uintptr_t)bytes + at));
}

#endif
