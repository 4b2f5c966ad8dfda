// Decides how often a read that has missed the page cache is repeated after a fetch (rule 59).
//
// Requests, scans, background tasks and snapshots all read with `avoids_disk` first. After a miss,
// they start a fetch and try again when it has finished. The cache can lose pages faster than they
// are fetched, so the attempts must end. The last one reads from the disk on the event loop.
#ifndef BRUSIO_CORE_STRONG_STORAGE_FETCH_RETRY_H
#define BRUSIO_CORE_STRONG_STORAGE_FETCH_RETRY_H

#include <stdbool.h>

#define FETCH_RETRY_MISSES_MAX 64u
#define FETCH_RETRY_STALLS_MAX 3u

// Belongs to one read, and is zeroed when that begins.
struct fetch_retry {
    unsigned misses;
    unsigned stalls; // the misses of the attempts that got no further than an earlier one
};

static inline bool fetch_retry_avoids_disk(const struct fetch_retry *retry)
{
    return retry->misses < FETCH_RETRY_MISSES_MAX && retry->stalls < FETCH_RETRY_STALLS_MAX;
}

static inline void fetch_retry_add_miss(struct fetch_retry *retry, bool has_advanced)
{
    retry->misses++;
    if (!has_advanced)
        retry->stalls++;
}

// Makes the next attempt the last one.
static inline void fetch_retry_give_up(struct fetch_retry *retry)
{
    retry->stalls = FETCH_RETRY_STALLS_MAX;
}

#endif
