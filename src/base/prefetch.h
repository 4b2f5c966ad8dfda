// Prefetches a range of memory into the CPU cache, so that a later read does not stall.
#ifndef BRUSIO_BASE_PREFETCH_H
#define BRUSIO_BASE_PREFETCH_H

#include <stddef.h>
#include <stdint.h>

#define CACHE_LINE_BYTES 64u

static inline void prefetch(const void *bytes, size_t length)
{
#pragma GCC unroll 4
    for (size_t at = 0; at < length; at += CACHE_LINE_BYTES)
        __builtin_prefetch((const void *)((uintptr_t)bytes + at));
}

#endif
