// Limits that the simulator can shrink, so that small workloads reach their overflow paths.
//
// Each use names the production value. In a normal build, the macros reduce to that constant, as
// RULE does. A limit in this table may change what an operation costs, but not what it returns.
#ifndef BRUSIO_BASE_LIMIT_H
#define BRUSIO_BASE_LIMIT_H

#include <stdbool.h>
#include <stdint.h>

// Each row has the identifier, the name, and the range of values in the simulator.
#define LIMIT_TABLE(X)                                                                             \
    X(BATCHES_IN_FLIGHT, "batches-in-flight", 1, 4)                                                \
    X(CLEANUP_DELAY_US, "cleanup-delay-us", 1, 5000)                                               \
    X(COUNTER_NOTES, "counter-notes", 2, 8)                                                        \
    X(DEFERRED_BYTES, "deferred-bytes", 1, 2000)                                                   \
    X(EXPIRY_STEP_BYTES, "expiry-step-bytes", 100, 1000)                                           \
    X(FETCH_BYTES, "fetch-bytes", 50, 1000)                                                        \
    X(FILTER_STEP_PAIRS, "filter-step-pairs", 1, 4)                                                \
    X(FLUSH_VISITS, "flush-visits", 1, 8)                                                          \
    X(INTENT_CHUNK_BYTES, "intent-chunk-bytes", 8, 100)                                            \
    X(JOURNAL_KEYS, "journal-keys", 1, 30)                                                         \
    X(LEFTOVER_BYTES, "leftover-bytes", 1, 200)                                                    \
    X(LISTING_VISITS, "listing-visits", 4, 30)                                                     \
    X(POP_PART_BYTES, "pop-part-bytes", 40, 100)                                                   \
    X(PUBLISHED_BYTES, "published-bytes", 1, 40)                                                   \
    X(REQUEST_BYTES, "request-bytes", 10, 300)                                                     \
    X(SAVED_VERSION_BYTES, "saved-version-bytes", 1, 1000)                                         \
    X(SHARD_BYTES, "shard-bytes", 200, 4000)                                                       \
    X(SMALL_WRITE_BYTES, "small-write-bytes", 1, 100)                                              \
    X(SNAPSHOT_PAGE_BYTES, "snapshot-page-bytes", 1, 200)                                          \
    X(STAGING_PATIENCE_MS, "staging-patience-ms", 200, 5000)                                       \
    X(STEP_ITEMS, "step-items", 8, 64)                                                             \
    X(STRING_PAGE_BYTES, "string-page-bytes", 100, 1000)                                           \
    X(UNFLUSHED_BYTES, "unflushed-bytes", 1, 1000)                                                 \
    X(WAL_FILE_BYTES, "wal-file-bytes", 4000, 40000)                                               \
    X(WAL_TRIM_BYTES, "wal-trim-bytes", 1000, 4000)

enum limit {
#define X(id, name, least, most) LIMIT_##id,
    LIMIT_TABLE(X)
#undef X
        LIMIT_COUNT
};

#ifdef BRUSIO_MUTANTS
struct simulated_limit {
    unsigned value;   // 0 selects the production value
    uint64_t reached; // how often
};

extern struct simulated_limit simulated_limits[LIMIT_COUNT];

static inline bool limit_is_reached(struct simulated_limit *limit, uint64_t used, uint64_t usual)
{
    if (limit->value == 0)
        return used >= usual;
    limit->reached += used >= limit->value;
    return used >= limit->value;
}

#define LIMIT(id, usual)                                                                           \
    (simulated_limits[LIMIT_##id].value != 0 ? simulated_limits[LIMIT_##id].value : (usual))
#define LIMIT_REACHED(id, used, usual) limit_is_reached(&simulated_limits[LIMIT_##id], used, usual)
#else
#define LIMIT(id, usual) (usual)
#define LIMIT_REACHED(id, used, usual) ((used) >= (usual))
#endif

#endif
