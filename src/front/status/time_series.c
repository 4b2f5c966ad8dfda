#include "front/status/time_series.h"

#include <math.h>

#define STEP_US (TIME_SERIES_STEP_S * UINT64_C(1000000))

static const double latency_quantile = 0.99;

static void clear_step(struct time_series *time_series, uint64_t step)
{
    for (unsigned i = 0; i < METRIC_COUNT; i++)
        time_series->samples[step % TIME_SERIES_STEPS][i] = NAN;
}

void time_series_begin(struct time_series *time_series, const struct request_stats *stats,
                       uint64_t now_us)
{
    time_series->step = now_us / STEP_US;
    time_series->sampled_us = now_us;
    time_series->before = *stats;
    for (unsigned i = 0; i < TIME_SERIES_STEPS; i++)
        clear_step(time_series, i);
}

uint64_t time_series_due_us(const struct time_series *time_series)
{
    return (time_series->step + 1) * STEP_US;
}

// Counts successful requests. Returns NAN (no sample) if there were none and the node is not
// serving. Requests to optimistic (eventually consistent) keyspaces can succeed even while the node
// is not serving.
static double count_succeeded(const struct time_series_state *state,
                              const struct request_stats *before, enum operation_class class)
{
    uint64_t sum = state->stats->operations[class].succeeded - before->operations[class].succeeded;
    return sum > 0 || state->serves ? (double)sum : NAN;
}

static double count_failed(const struct request_stats *now, const struct request_stats *before)
{
    uint64_t sum = 0;
    for (unsigned i = 0; i < CLASS_COUNT; i++)
        sum += now->operations[i].failed - before->operations[i].failed;
    return (double)sum;
}

// Estimates the 99th percentile latency by linear interpolation within a histogram bucket, as
// Prometheus does.
static double latency_p99(const struct request_stats *now, const struct request_stats *before,
                          enum operation_class class)
{
    double within[REQUEST_STATS_BOUNDS + 1] = {0};
    double total = 0;
    for (unsigned bound = 0; bound <= REQUEST_STATS_BOUNDS; bound++) {
        within[bound] = (double)(now->operations[class].within[bound] -
                                 before->operations[class].within[bound]);
        total += within[bound];
    }
    if (total == 0)
        return NAN;
    double rest = latency_quantile * total;
    double from = 0;
    for (unsigned bound = 0; bound < REQUEST_STATS_BOUNDS; bound++) {
        if (rest <= within[bound])
            return from + (request_stats_bounds_s[bound] - from) * rest / within[bound];
        rest -= within[bound];
        from = request_stats_bounds_s[bound];
    }
    return from;
}

static void add(struct time_series *time_series, const struct time_series_state *state,
                uint64_t now_us)
{
    const struct request_stats *now = state->stats;
    const struct request_stats *before = &time_series->before;
    double elapsed_s = (double)(now_us - time_series->sampled_us) / 1e6;
    double *sample = time_series->samples[time_series->step % TIME_SERIES_STEPS];
    sample[METRIC_FAILURES] = count_failed(now, before) / elapsed_s;
    sample[METRIC_ROOM] = state->room_bytes;
    sample[METRIC_RUMORS] = state->rumors;
    sample[METRIC_CLIENTS] = state->load.clients;
    sample[METRIC_MEMORY] = state->load.memory_bytes;
    sample[METRIC_DISK] = state->disk_bytes;
    sample[METRIC_READS] = count_succeeded(state, before, CLASS_READ) / elapsed_s;
    sample[METRIC_WRITES] = count_succeeded(state, before, CLASS_WRITE) / elapsed_s;
    sample[METRIC_READ_TIME] = latency_p99(now, before, CLASS_READ);
    sample[METRIC_WRITE_TIME] = latency_p99(now, before, CLASS_WRITE);
}

void time_series_record(struct time_series *time_series, const struct time_series_state *state,
                        uint64_t now_us)
{
    uint64_t step = now_us / STEP_US;
    bool missed = step != time_series->step + 1;
    if (step - time_series->step > TIME_SERIES_STEPS)
        time_series->step = step - TIME_SERIES_STEPS;
    while (time_series->step < step)
        clear_step(time_series, ++time_series->step);
    // If a whole sampling interval was missed, as in a process pause, the counter differences would
    // cover several intervals. No sample is recorded in that case.
    if (!missed)
        add(time_series, state, now_us);
    time_series->sampled_us = now_us;
    time_series->before = *state->stats;
}

double time_series_sample(const struct time_series *time_series, enum time_series_metric metric,
                          unsigned ago)
{
    return time_series
        ->samples[(time_series->step + TIME_SERIES_STEPS - ago) % TIME_SERIES_STEPS][metric];
}
