// Request counters and latency histograms since the node started, by request kind and outcome. They
// cover all front ends, such as HTTP and Redis.
#ifndef BRUSIO_HOST_REQUEST_STATS_H
#define BRUSIO_HOST_REQUEST_STATS_H

#include "model/request.h"

enum { REQUEST_STATS_BOUNDS = 14 };

// Upper bounds of the histogram buckets, in seconds, ascending.
extern const double request_stats_bounds_s[REQUEST_STATS_BOUNDS];

struct request_stats {
    uint64_t outcomes[REQUEST_KIND_COUNT][ERR_COUNT];
    // Requests per latency bucket. The last bucket has no upper bound.
    uint64_t within[REQUEST_KIND_COUNT][REQUEST_STATS_BOUNDS + 1];
    uint64_t total_us[REQUEST_KIND_COUNT];
};

void request_stats_count(struct request_stats *stats, enum request_kind kind, enum err outcome,
                         uint64_t took_us);

#endif
