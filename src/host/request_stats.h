// Request counters and latency histograms since the node started, by request kind and outcome. They
// cover all front ends, such as HTTP and Redis.
#ifndef BRUSIO_HOST_REQUEST_STATS_H
#define BRUSIO_HOST_REQUEST_STATS_H

#include "model/request.h"

enum { REQUEST_STATS_BOUNDS = 14 };

// Upper bounds of the histogram buckets, in seconds, ascending.
extern const double request_stats_bounds_s[REQUEST_STATS_BOUNDS];

// A client operation is one Redis command, or one request of any other front end. Several commands
// can share a request, and one command can need several.
enum operation_class { CLASS_READ, CLASS_WRITE, CLASS_OTHER, CLASS_COUNT };

struct operation_stats {
    uint64_t succeeded;
    uint64_t failed;
    uint64_t within[REQUEST_STATS_BOUNDS + 1];
    uint64_t total_us;
};

struct request_stats {
    struct operation_stats operations[CLASS_COUNT];
    uint64_t outcomes[REQUEST_KIND_COUNT][ERR_COUNT];
    // Requests per latency bucket. The last bucket has no upper bound.
    uint64_t within[REQUEST_KIND_COUNT][REQUEST_STATS_BOUNDS + 1];
    uint64_t total_us[REQUEST_KIND_COUNT];
};

void request_stats_count(struct request_stats *stats, enum request_kind kind, enum err outcome,
                         uint64_t took_us);

enum operation_class request_class(const struct request *request);
// A missing key or a failed condition is a normal result, and counts as a success.
void request_stats_count_operation(struct request_stats *stats, enum operation_class class,
                                   enum err outcome, uint64_t took_us);

#endif
