#include "core/command/slices.h"

#include "base/check.h"
#include "base/hash.h"

#include <stdlib.h>

enum { FIRST_CAPACITY = 16 };

void slices_release(struct slices *slices)
{
    free(slices->items);
    free(slices->buckets);
    *slices = (struct slices){0};
}

void slices_append(struct slices *slices, struct slice item)
{
    if (slices->count == slices->capacity) {
        slices->capacity = slices->capacity > 0 ? 2 * slices->capacity : FIRST_CAPACITY;
        slices->items = memory_resize(slices->items, slices->capacity * sizeof *slices->items);
    }
    slices->items[slices->count++] = item;
}

// Returns the bucket that refers to `item`, or the free bucket where it belongs.
static uint32_t *find_bucket(const struct slices *slices, struct slice item)
{
    size_t mask = slices->bucket_count - 1;
    size_t at = hash64(item, slices->seed) & mask;
    while (slices->buckets[at] != 0 && !slice_equal(slices->items[slices->buckets[at] - 1], item))
        at = (at + 1) & mask;
    return &slices->buckets[at];
}

static void grow_buckets(struct slices *slices)
{
    free(slices->buckets);
    slices->bucket_count = slices->bucket_count > 0 ? 2 * slices->bucket_count : FIRST_CAPACITY;
    slices->buckets = memory_zeroed(slices->bucket_count, sizeof *slices->buckets);
    for (size_t i = 0; i < slices->count; i++)
        *find_bucket(slices, slices->items[i]) = (uint32_t)i + 1;
}

bool slices_contain(const struct slices *slices, struct slice item)
{
    return slices->count > 0 && *find_bucket(slices, item) != 0;
}

bool slices_add(struct slices *slices, struct slice item)
{
    if (2 * slices->count >= slices->bucket_count)
        grow_buckets(slices);
    uint32_t *bucket = find_bucket(slices, item);
    if (*bucket != 0)
        return false;
    slices_append(slices, item);
    *bucket = (uint32_t)slices->count;
    return true;
}
