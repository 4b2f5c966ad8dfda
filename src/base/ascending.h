// Sorts and searches arrays that are ordered by a uint64_t.
#ifndef BRUSIO_BASE_ASCENDING_H
#define BRUSIO_BASE_ASCENDING_H

#include <stddef.h>
#include <stdint.h>
#include <string.h>

// Compares two elements of an array of uint64_t, for qsort and bsearch.
static inline int ascending_compare(const void *left, const void *right)
{
    uint64_t a = *(const uint64_t *)left;
    uint64_t b = *(const uint64_t *)right;
    return (a > b) - (a < b);
}

// The layout of an array of structs: the size of an element and the offset of the sort key within
// it.
struct ascending {
    size_t item_bytes;
    size_t offset;
};

#define ASCENDING(item, number) ((struct ascending){sizeof(item), offsetof(item, number)})

// Returns the index of the first element at or after `start` whose key is at least `wanted`, or
// `count` if there is none. The cost is logarithmic in the distance from `start`, so a series of
// seeks through the whole array takes linear time.
static inline uint32_t ascending_seek(struct ascending of, const void *list, uint32_t count,
                                      uint32_t start, uint64_t wanted)
{
    uint64_t number;
    uint32_t end = start;
    for (uint32_t step = 1; end < count; step *= 2) {
        memcpy(&number, (const char *)list + end * of.item_bytes + of.offset, sizeof number);
        if (number >= wanted)
            break;
        start = end + 1;
        end = step < count - end ? end + step : count;
    }
    while (start < end) {
        uint32_t middle = start + (end - start) / 2;
        memcpy(&number, (const char *)list + middle * of.item_bytes + of.offset, sizeof number);
        if (number < wanted)
            start = middle + 1;
        else
            end = middle;
    }
    return start;
}

#endif
