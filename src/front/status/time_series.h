// A time series of this node's main metrics over the last hour, for the web page and for operators
// without Prometheus.
//
// The hour is divided into intervals of TIME_SERIES_STEP_S seconds, called steps. A step has no
// samples if the process was not running or was paused. The read and write rates are also missing
// if the node was not serving and completed no such request.
//
// The samples are kept in a fixed-size ring buffer and are lost when the process exits.
#ifndef BRUSIO_FRONT_STATUS_TIME_SERIES_H
#define BRUSIO_FRONT_STATUS_TIME_SERIES_H

#include "host/request_stats.h"

#include <stdbool.h>

#define TIME_SERIES_STEP_S 15u
#define TIME_SERIES_STEPS (3600u / TIME_SERIES_STEP_S)

enum time_series_metric {
    METRIC_READS, // successful reads per second
    METRIC_WRITES,
    METRIC_FAILURES,  // failed requests per second
    METRIC_READ_TIME, // 99th percentile latency in seconds; missing without requests
    METRIC_WRITE_TIME,
    METRIC_ROOM, // bytes that remain before writes are refused
    METRIC_RUMORS,
    METRIC_CLIENTS, // Redis connections
    METRIC_MEMORY,  // resident bytes
    METRIC_DISK,    // bytes that the store's files occupy
    METRIC_COUNT
};

// What the process around the HTTP server measures. A field is NAN if it is unknown.
struct process_load {
    double clients;
    double memory_bytes;
};

// The current measurements from which a sample is computed.
struct time_series_state {
    const struct request_stats *stats;
    bool serves;
    double room_bytes; // NAN if unknown
    double rumors;
    double disk_bytes;
    struct process_load load;
};

struct time_series {
    uint64_t step; // number of the newest sampling interval: the time divided by its length
    uint64_t sampled_us;
    struct request_stats before; // the counters at `sampled_us`
    // A ring buffer, indexed by the sampling interval's number modulo TIME_SERIES_STEPS. A missing
    // sample is NAN.
    double samples[TIME_SERIES_STEPS][METRIC_COUNT];
};

void time_series_begin(struct time_series *time_series, const struct request_stats *stats,
                       uint64_t now_us);

// Returns the time at which the current sampling interval ends.
uint64_t time_series_due_us(const struct time_series *time_series);

// Records the samples of the sampling interval that has ended. Call it once time_series_due_us has
// passed.
void time_series_record(struct time_series *time_series, const struct time_series_state *state,
                        uint64_t now_us);

// Returns the sample from `ago` sampling intervals before the newest one, or NAN if it is missing.
// `ago` must be less than TIME_SERIES_STEPS.
double time_series_sample(const struct time_series *time_series, enum time_series_metric metric,
                          unsigned ago);

#endif
