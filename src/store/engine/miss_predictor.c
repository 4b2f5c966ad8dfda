#include "store/engine/miss_predictor.h"

#include "base/check.h"
#include "base/hash.h"
#include "store/lmdb/store_fetcher.h"

#include <stdlib.h>
#include <time.h>

enum {
    // A fault stalls the event loop for about as long as it takes to hand over this many fetches.
    FETCHES_PER_FAULT = 32,
    CREDIT_MAX = 4096,
    RECENT_FETCHES_MAX = 128,
    FETCHED_MAX = 1 << 16
};

void miss_predictor_release(struct miss_predictor *predictor)
{
    free(predictor->fetched);
}

static void add_faults(struct miss_predictor *predictor, uint64_t faults)
{
    uint64_t credit = predictor->credit + faults * FETCHES_PER_FAULT;
    predictor->credit = credit < CREDIT_MAX ? credit : CREDIT_MAX;
    predictor->recent_faults += faults;
}

// The coarse clock needs no system call, and advances only every few milliseconds.
static void sample_faults(struct miss_predictor *predictor)
{
    struct timespec now;
    CHECK(clock_gettime(CLOCK_MONOTONIC_COARSE, &now) == 0);
    uint64_t now_ns = (uint64_t)now.tv_sec * 1000000000 + (uint64_t)now.tv_nsec;
    if (now_ns == predictor->sampled_ns)
        return;
    uint64_t faults = store_fetcher_thread_faults();
    add_faults(predictor, faults - predictor->loop_faults);
    predictor->loop_faults = faults;
    predictor->sampled_ns = now_ns;
}

static uint64_t hash_of(const struct store_span *span)
{
    return hash64(span->first,
                  (uint64_t)span->count << 32 | (uint64_t)span->table << 1 | (span->limit != NULL));
}

bool miss_predictor_expects_miss(struct miss_predictor *predictor, const struct store_span *span)
{
    sample_faults(predictor);
    if (predictor->credit == 0 || predictor->fetched == NULL || span == NULL)
        return predictor->credit > 0;
    uint64_t hash = hash_of(span);
    return predictor->fetched[hash % FETCHED_MAX] != (uint32_t)(hash >> 32);
}

void miss_predictor_on_fetched(struct miss_predictor *predictor, const struct store_span *span,
                               uint64_t faults)
{
    uint64_t hash = hash_of(span);
    if (predictor->fetched == NULL)
        predictor->fetched = memory_zeroed(FETCHED_MAX, sizeof *predictor->fetched);
    predictor->fetched[hash % FETCHED_MAX] = (uint32_t)(hash >> 32);
    predictor->credit -= predictor->credit > 0;
    add_faults(predictor, faults);
    if (++predictor->recent_fetches == RECENT_FETCHES_MAX) {
        predictor->recent_fetches /= 2;
        predictor->recent_faults /= 2;
    }
}

size_t miss_predictor_batch_size(const struct miss_predictor *predictor)
{
    size_t size = (size_t)(predictor->recent_fetches / (predictor->recent_faults + 1));
    return size < FETCHES_PER_FAULT ? size : FETCHES_PER_FAULT;
}
