#include "core/command/slices.h"

#include "base/check.h"
#include "base/hash.h"
#include "base/prefetch.h"

#include <stdlib.h>

enum { FIRST_CAPACITY = 16 };
// This many buckets stay in the CPU's cache without a prefetch.
enum { CACHED_BUCKETS_MAX = 4096 };

// The hash saves reading the item, which is usually a cache miss.
struct slices_bucket {
    uint32_t hash;
    uint32_t position; // the item's index plus 1, or 0 if the bucket is free
};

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

static uint32_t hash_of_item(const struct slices *slices, struct slice item)
{
    return (uint32_t)hash64(item, slices->seed);
}

// Returns the bucket that refers to `item`, or the free bucket where it belongs.
static struct slices_bucket *find_bucket(const struct slices *slices, struct slice item,
                                         uint32_t hash)
{
    size_t mask = slices->bucket_count - 1;
    for (size_t at = hash & mask;; at = (at + 1) & mask) {
        struct slices_bucket *bucket = &slices->buckets[at];
        if (bucket->position == 0 ||
            (bucket->hash == hash && slice_equal(slices->items[bucket->position - 1], item)))
            return bucket;
    }
}

static void grow_buckets(struct slices *slices)
{
    size_t count = slices->bucket_count > 0 ? 2 * slices->bucket_count : FIRST_CAPACITY;
    struct slices_bucket *buckets = memory_zeroed(count, sizeof *buckets);
    for (size_t i = 0; i < slices->bucket_count; i++) {
        size_t at = slices->buckets[i].hash & (count - 1);
        if (slices->buckets[i].position == 0)
            continue;
        while (buckets[at].position != 0)
            at = (at + 1) & (count - 1);
        buckets[at] = slices->buckets[i];
    }
    free(slices->buckets);
    slices->buckets = buckets;
    slices->bucket_count = count;
}

void slices_prefetch(const struct slices *slices, struct slice item)
{
    if (slices->bucket_count > CACHED_BUCKETS_MAX)
        prefetch_line(&slices->buckets[hash_of_item(slices, item) & (slices->bucket_count - 1)]);
}

bool slices_contain(const struct slices *slices, struct slice item)
{
    return slices->count > 0 &&
           find_bucket(slices, item, hash_of_item(slices, item))->position != 0;
}

bool slices_add(struct slices *slices, struct slice item)
{
    uint32_t hash = hash_of_item(slices, item);
    if (2 * slices->count >= slices->bucket_count)
        grow_buckets(slices);
    struct slices_bucket *bucket = find_bucket(slices, item, hash);
    if (bucket->position != 0)
        return false;
    slices_append(slices, item);
    *bucket = (struct slices_bucket){hash, (uint32_t)slices->count};
    return true;
}
