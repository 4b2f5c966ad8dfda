// A histogram of durations, for INFO latencystats. Its buckets are at most an eighth apart.
#ifndef BRUSIO_FRONT_RESP_STATS_LATENCIES_H
#define BRUSIO_FRONT_RESP_STATS_LATENCIES_H

#include <stdint.h>

#define LATENCY_BUCKETS 240u // enough for an hour

// A zeroed struct is empty.
struct latencies {
    uint64_t count;
    uint64_t buckets[LATENCY_BUCKETS];
};

void latencies_add(struct latencies *latencies, uint64_t duration_us);
// Returns an upper bound of the shortest `per_mille` thousandths of the durations.
uint64_t latencies_percentile_us(const struct latencies *latencies, unsigned per_mille);

#endif
