#include "core/strong/execution/recency.h"

#include "base/check.h"

#include <stdlib.h>

enum { NO_FINGERPRINT = 0, FINGERPRINT_BITS = 16 };

struct recency_bucket {
    _Alignas(RECENCY_BUCKET_BYTES) uint16_t fingerprints[RECENCY_BUCKET_KEYS];
    uint32_t times[RECENCY_BUCKET_KEYS];
};

_Static_assert(sizeof(struct recency_bucket) == RECENCY_BUCKET_BYTES, "one cache line");

// The buckets are aligned by hand, because calloc touches no page before it is used.
void recency_init(struct recency *recency, size_t bytes)
{
    size_t count = bytes / RECENCY_BUCKET_BYTES;
    CHECK(count > 0 && (count & (count - 1)) == 0);
    CHECK(count <= (size_t)1 << (8 * RECENCY_HASH_BYTES - FINGERPRINT_BITS));
    uint8_t *memory = memory_zeroed(count + 1, RECENCY_BUCKET_BYTES);
    void *aligned = memory + (-(uintptr_t)memory % RECENCY_BUCKET_BYTES);
    *recency = (struct recency){.memory = memory, .buckets = aligned, .bucket_count = count};
}

void recency_release(struct recency *recency)
{
    free(recency->memory);
}

static struct recency_bucket *bucket_of(const struct recency *recency, uint64_t hash)
{
    return &recency->buckets[hash >> FINGERPRINT_BITS & (recency->bucket_count - 1)];
}

static uint16_t fingerprint_of(uint64_t hash)
{
    return (uint16_t)hash != NO_FINGERPRINT ? (uint16_t)hash : 1;
}

// Returns RECENCY_BUCKET_KEYS if the bucket does not have the key.
static unsigned find(const struct recency_bucket *bucket, uint64_t hash)
{
    unsigned index = 0;
    while (index < RECENCY_BUCKET_KEYS && bucket->fingerprints[index] != fingerprint_of(hash))
        index++;
    return index;
}

static uint64_t time_of(const struct recency *recency, const struct recency_bucket *bucket,
                        unsigned index)
{
    if (index == RECENCY_BUCKET_KEYS || bucket->fingerprints[index] == NO_FINGERPRINT)
        return 0;
    return recency->time - (uint32_t)(recency->time - bucket->times[index]);
}

static unsigned find_oldest(const struct recency *recency, const struct recency_bucket *bucket)
{
    unsigned oldest = 0;
    for (unsigned index = 1; index < RECENCY_BUCKET_KEYS; index++)
        if (time_of(recency, bucket, index) < time_of(recency, bucket, oldest))
            oldest = index;
    return oldest;
}

uint64_t recency_last_use(const struct recency *recency, uint64_t hash)
{
    const struct recency_bucket *bucket = bucket_of(recency, hash);
    return time_of(recency, bucket, find(bucket, hash));
}

void recency_prefetch(const struct recency *recency, uint64_t hash)
{
    __builtin_prefetch(bucket_of(recency, hash));
}

uint64_t recency_use(struct recency *recency, uint64_t hash)
{
    struct recency_bucket *bucket = bucket_of(recency, hash);
    unsigned index = find(bucket, hash);
    uint64_t previous = time_of(recency, bucket, index);
    if (index == RECENCY_BUCKET_KEYS)
        index = find_oldest(recency, bucket);
    bucket->fingerprints[index] = fingerprint_of(hash);
    bucket->times[index] = (uint32_t)++recency->time;
    return previous;
}

void recency_forget(struct recency *recency, uint64_t hash)
{
    struct recency_bucket *bucket = bucket_of(recency, hash);
    unsigned index = find(bucket, hash);
    if (index < RECENCY_BUCKET_KEYS)
        bucket->fingerprints[index] = NO_FINGERPRINT;
}
