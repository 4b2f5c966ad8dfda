// Remembers in which order and how often keys were used, in a table of a fixed size.
//
// The table is set-associative. A key's hash selects a bucket of one cache line, and a fingerprint
// identifies the key in it. A full bucket drops its least recently used key, so the table holds
// approximately the keys that were used last. About one key in 7,300 is mistaken for another.
//
// Time is the number of uses so far. An entry has only the low 32 bits of it, so the age of a key
// that has been idle for more uses than that is taken modulo 2^32.
//
// A key's frequency is a logarithmic counter (Morris, 1978) with the default parameters of Redis.
// It starts at 5, reaches about 10 after 100 uses, and falls by 1 for each idle minute.
#ifndef BRUSIO_CORE_STRONG_EXECUTION_RECENCY_H
#define BRUSIO_CORE_STRONG_EXECUTION_RECENCY_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

// Only these low bytes of a key's hash are used.
#define RECENCY_HASH_BYTES 5
// No time reaches this value.
#define RECENCY_TIME_END (UINT64_C(1) << 55)
#define RECENCY_BUCKET_BYTES 64u
#define RECENCY_BUCKET_KEYS 9u

struct recency {
    void *memory;
    struct recency_bucket *buckets;
    size_t bucket_count;
    uint64_t time;       // of the last use
    bool keeps_frequent; // a full bucket drops its least frequently used key instead
    uint64_t minute;
    uint64_t minute_starts[UINT8_MAX + 1]; // a ring of the values of `time` when each minute began
};

// `bytes` is a power of two, and at least RECENCY_BUCKET_BYTES.
void recency_init(struct recency *recency, size_t bytes);
void recency_release(struct recency *recency);

// Returns the time of a key's last use, or 0 if the table does not have the key.
uint64_t recency_last_use(const struct recency *recency, uint64_t hash);
// Loads the memory that recency_last_use needs into the CPU cache.
void recency_prefetch(const struct recency *recency, uint64_t hash);
// Records a use, and returns what recency_last_use returned before.
uint64_t recency_use(struct recency *recency, uint64_t hash);
// Records a use that does not raise the key's frequency.
void recency_touch(struct recency *recency, uint64_t hash);
void recency_forget(struct recency *recency, uint64_t hash);

// Returns 0 if the table does not have the key.
uint8_t recency_frequency(const struct recency *recency, uint64_t hash);
// Advances the clock by which frequencies decay.
void recency_set_minute(struct recency *recency, uint64_t minute);

#endif
