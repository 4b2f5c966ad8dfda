// Collects the cache misses of one request, and has the store fetch them in the background.
#ifndef BRUSIO_CORE_STRONG_STORAGE_PREFETCH_H
#define BRUSIO_CORE_STRONG_STORAGE_PREFETCH_H

#include "core/strong/storage/fetch_retry.h"
#include "core/strong/storage/tail.h"

struct prefetch {
    const struct tail *tail;
    uint64_t handle;          // of the request; the store reports each fetch with it
    struct fetch_retry retry; // counts how often the request has already waited for fetches
    unsigned pending;         // the fetches that the request must wait for
};

static inline bool prefetch_may_wait(const struct prefetch *prefetch)
{
    return fetch_retry_avoids_disk(&prefetch->retry);
}

// Starts the fetch of a span that is known to be missing.
void prefetch_start(struct prefetch *prefetch, const struct store_span *span);

// These functions return true if they have started a fetch. `limit` may be NULL.
bool prefetch_span(struct prefetch *prefetch, const struct store_span *span);
bool prefetch_record(struct prefetch *prefetch, struct slice name, store_value_limit *limit);
// Fetches the records of user keys.
bool prefetch_keys(struct prefetch *prefetch, uint32_t keyspace, const struct slice *keys,
                   size_t count);

#endif
