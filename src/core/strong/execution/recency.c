#include "core/strong/execution/recency.h"

#include "base/check.h"
#include "base/hash.h"
#include "base/prefetch.h"

#include <stdlib.h>

enum { NO_FINGERPRINT = 0, FINGERPRINT_BITS = 16, FIRST_FREQUENCY = 5, LOG_FACTOR = 10 };

struct recency_bucket {
    _Alignas(RECENCY_BUCKET_BYTES) uint16_t fingerprints[RECENCY_BUCKET_KEYS];
    uint8_t frequencies[RECENCY_BUCKET_KEYS]; // as of the last use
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
    // The entry has only the low 32 bits of its time, so the age is computed in 32 bits.
    return recency->time - (uint32_t)(recency->time - bucket->times[index]);
}

static uint8_t frequency_of(const struct recency *recency, const struct recency_bucket *bucket,
                            unsigned index)
{
    uint64_t time = time_of(recency, bucket, index);
    uint8_t frequency = time != 0 ? bucket->frequencies[index] : 0;
    // The frequency falls by one for each whole minute since the last use. The ring's index wraps.
    for (uint8_t minute = (uint8_t)(recency->minute - 1);
         frequency > 0 && time <= recency->minute_starts[minute]; minute--)
        frequency--;
    return frequency;
}

static unsigned find_replaceable(const struct recency *recency, const struct recency_bucket *bucket)
{
    unsigned chosen = 0;
    uint64_t lowest = UINT64_MAX;
    for (unsigned index = 0; index < RECENCY_BUCKET_KEYS && lowest != 0; index++) {
        uint64_t frequency = recency->keeps_frequent ? frequency_of(recency, bucket, index) : 0;
        uint64_t rank = frequency * RECENCY_TIME_END + time_of(recency, bucket, index);
        chosen = rank < lowest ? index : chosen;
        lowest = rank < lowest ? rank : lowest;
    }
    return chosen;
}

uint8_t recency_frequency(const struct recency *recency, uint64_t hash)
{
    const struct recency_bucket *bucket = bucket_of(recency, hash);
    return frequency_of(recency, bucket, find(bucket, hash));
}

void recency_set_minute(struct recency *recency, uint64_t minute)
{
    // The ring has 256 minutes, so a longer pause needs to overwrite it only once.
    if (minute > recency->minute + UINT8_MAX)
        recency->minute = minute - UINT8_MAX - 1;
    while (recency->minute < minute)
        recency->minute_starts[(uint8_t)++recency->minute] = recency->time;
}

uint64_t recency_last_use(const struct recency *recency, uint64_t hash)
{
    const struct recency_bucket *bucket = bucket_of(recency, hash);
    return time_of(recency, bucket, find(bucket, hash));
}

void recency_prefetch(const struct recency *recency, uint64_t hash)
{
    prefetch_line(bucket_of(recency, hash));
}

// The probability falls as the frequency rises, which makes the counter logarithmic.
static bool should_raise(const struct recency *recency, uint8_t frequency)
{
    if (frequency <= FIRST_FREQUENCY || frequency == UINT8_MAX)
        return frequency < UINT8_MAX;
    // Hashing the use counter yields a random number without a generator's state.
    uint32_t random = (uint32_t)hash64(slice_of_text(""), recency->time);
    return random % (uint32_t)((frequency - FIRST_FREQUENCY) * LOG_FACTOR + 1) == 0;
}

static uint64_t record_use(struct recency *recency, uint64_t hash, bool counts)
{
    struct recency_bucket *bucket = bucket_of(recency, hash);
    unsigned index = find(bucket, hash);
    uint64_t previous = time_of(recency, bucket, index);
    uint8_t frequency = previous != 0 ? frequency_of(recency, bucket, index) : FIRST_FREQUENCY;
    if (counts && should_raise(recency, frequency))
        frequency++;
    if (index == RECENCY_BUCKET_KEYS)
        index = find_replaceable(recency, bucket);
    bucket->frequencies[index] = frequency;
    bucket->fingerprints[index] = fingerprint_of(hash);
    bucket->times[index] = (uint32_t)++recency->time;
    return previous;
}

uint64_t recency_use(struct recency *recency, uint64_t hash)
{
    return record_use(recency, hash, true);
}

void recency_touch(struct recency *recency, uint64_t hash)
{
    (void)record_use(recency, hash, false);
}

void recency_forget(struct recency *recency, uint64_t hash)
{
    struct recency_bucket *bucket = bucket_of(recency, hash);
    unsigned index = find(bucket, hash);
    if (index < RECENCY_BUCKET_KEYS)
        bucket->fingerprints[index] = NO_FINGERPRINT;
}
