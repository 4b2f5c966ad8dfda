// Redis workloads in which one operation is a whole pipeline. A replicated Redis then needs only
// one WAIT per pipeline, which is the cheapest way to get acknowledged replication from it.
#ifndef BRUSIO_BENCH_BATCH_H
#define BRUSIO_BENCH_BATCH_H

#include "base/sha1.h"
#include "workload.h"

#define BATCH_PREFIX "redis-batch:"
// The same workloads, but they add each of the workload's keys or elements in turn.
#define FILL_PREFIX "redis-fill:"

struct batch_kind;

struct batch {
    struct workload *workload;
    const struct batch_kind *kind;
    unsigned commands; // per pipeline
    uint64_t keys;     // chosen uniformly; 0 means all keys, with a Zipf distribution
    unsigned waits;    // the replicas that a WAIT awaits: 0, 1 or 2
    bool fills;
    uint64_t sent;
    uint64_t first_member;
    struct sha1_hex limiter; // names the rate-limiter script
};

// Parses a prefix and "KIND:COMMANDS:KEYS:WAITS". Returns false if `name` has another form.
bool batch_init(struct batch *batch, struct workload *workload, const char *name);

// Returns the number of replies to one pipeline.
unsigned batch_replies(const struct batch *batch);

// A load_next with a batch as its context.
void batch_next(void *context, struct buf *out);

#endif
