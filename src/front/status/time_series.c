#include "front/status/time_series.h"

#include <math.h>

#define STEP_US (TIME_SERIES_STEP_S * UINT64_C(1000000))

static const double latency_quantile = 0.99;

// The request kinds that count as reads and as writes. Administrative requests are excluded.
static const enum request_kind reads[] = {REQUEST_READ, REQUEST_LIST, REQUEST_RANGE, REQUEST_SCAN};
static const enum request_kind writes[] = {REQUEST_PUT, REQUEST_DELETE};
enum { READS = sizeof reads / sizeof *reads, WRITES = sizeof writes / sizeof *writes };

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

// A missing key or a failed condition is a normal result, not a failure of the node.
static bool is_success(enum err outcome)
{
    return outcome == ERR_OK || outcome == ERR_NOT_FOUND || outcome == ERR_MISMATCH;
}

static uint64_t count(const struct request_stats *now, const struct request_stats *before,
                      enum request_kind kind, bool succeeded)
{
    uint64_t sum = 0;
    for (unsigned outcome = 0; outcome < ERR_COUNT; outcome++) {
        if (is_success(outcome) == succeeded)
            sum += now->outcomes[kind][outcome] - before->outcomes[kind][outcome];
    }
    return sum;
}

// Counts successful requests. Returns NAN (no sample) if there were none and the node is not
// serving. Requests to optimistic (eventually consistent) keyspaces can succeed even while the node
// is not serving.
static double count_succeeded(const struct time_series_state *state,
                              const struct request_stats *before, const enum request_kind *kinds,
                              size_t kind_count)
{
    uint64_t sum = 0;
    for (size_t i = 0; i < kind_count; i++)
        sum += count(state->stats, before, kinds[i], true);
    return sum > 0 || state->serves ? (double)sum : NAN;
}

static double count_failed(const struct request_stats *now, const struct request_stats *before)
{
    uint64_t sum = 0;
    for (unsigned kind = 0; kind < REQUEST_KIND_COUNT; kind++)
        sum += count(now, before, kind, false);
    return (double)sum;
}

// Estimates the 99th percentile latency by linear interpolation within a histogram bucket, as
// Prometheus does.
static double latency_p99(const struct request_stats *now, const struct request_stats *before,
                          const enum request_kind *kinds, size_t kind_count)
{
    double within[REQUEST_STATS_BOUNDS + 1] = {0};
    double total = 0;
    for (size_t i = 0; i < kind_count; i++) {
        for (unsigned bound = 0; bound <= REQUEST_STATS_BOUNDS; bound++) {
            uint64_t more = now->within[kinds[i]][bound] - before->within[kinds[i]][bound];
            within[bound] += (double)more;
            total += (double)more;
        }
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
    sample[METRIC_READS] = count_succeeded(state, before, reads, READS) / elapsed_s;
    sample[METRIC_WRITES] = count_succeeded(state, before, writes, WRITES) / elapsed_s;
    sample[METRIC_READ_TIME] = latency_p99(now, before, reads, READS);
    sample[METRIC_WRITE_TIME] = latency_p99(now, before, writes, WRITES);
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
