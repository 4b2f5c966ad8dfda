// A source of records for transactions in tests: one node, no replication, everything in memory.
#ifndef BRUSIO_TESTS_CORE_TXN_MEMORY_SOURCE_H
#define BRUSIO_TESTS_CORE_TXN_MEMORY_SOURCE_H

#include "base/ordered.h"
#include "core/txn/txn.h"

struct memory_source {
    struct ordered records;
    size_t counts[RECORD_KIND_COUNT]; // live records of each kind
    size_t reads;                     // calls of `get`
    size_t writes;                    // calls of `write`
    uint64_t deleted;                 // the version counter of the last delete of a key
    bool lends;                       // all records; false unless a test sets it
    struct rng rng;
    struct txn txn; // tests may change txn.setting, such as `now_ms`, between requests
};

// Starts a request that may write to all slots of keyspace 0.
void memory_source_init(struct memory_source *source, uint64_t seed);
void memory_source_release(struct memory_source *source);

// Starts the next request with the same setting, and returns its transaction.
struct txn *memory_source_begin(struct memory_source *source);

// Deletes expired keys and runs background tasks until nothing more is due.
void memory_source_run_due(struct memory_source *source, const struct executor *executor);

#endif
