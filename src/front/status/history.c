#include "front/status/history.h"

#include <math.h>

#define STEP_US (HISTORY_STEP_S * UINT64_C(1000000))

static const double slowest_share = 0.99;

// What counts as one of a series: requests for records, and no others.
static const enum request_kind reads[] = {REQUEST_READ, REQUEST_LIST, REQUEST_SCAN};
static const enum request_kind writes[] = {REQUEST_PUT, REQUEST_DELETE, REQUEST_GROUP};
enum { READS = sizeof reads / sizeof *reads, WRITES = sizeof writes / sizeof *writes };

static void forget(struct history *history, uint64_t step)
{
    for (unsigned i = 0; i < HISTORY_SERIES_COUNT; i++)
        history->samples[step % HISTORY_STEPS][i] = NAN;
}

void history_begin(struct history *history, const struct request_stats *stats, uint64_t now_us)
{
    history->step = now_us / STEP_US;
    history->looked_us = now_us;
    history->before = *stats;
    for (unsigned i = 0; i < HISTORY_STEPS; i++)
        forget(history, i);
}

uint64_t history_due_us(const struct history *history)
{
    return (history->step + 1) * STEP_US;
}

// These say something of the question, and nothing of the node.
static bool is_answer(enum err outcome)
{
    return outcome == ERR_OK || outcome == ERR_NOT_FOUND || outcome == ERR_MISMATCH;
}

static uint64_t count(const struct request_stats *now, const struct request_stats *before,
                      enum request_kind kind, bool answered)
{
    uint64_t sum = 0;
    for (unsigned outcome = 0; outcome < ERR_COUNT; outcome++) {
        if (is_answer(outcome) == answered)
            sum += now->outcomes[kind][outcome] - before->outcomes[kind][outcome];
    }
    return sum;
}

// None at all say something only of a node that serves. Others may still answer for optimistic
// keyspaces.
static double count_answered(const struct history_state *state, const struct request_stats *before,
                             const enum request_kind *kinds, size_t kind_count)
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

// Between two bounds it is taken to grow evenly, as Prometheus does.
static double slowest(const struct request_stats *now, const struct request_stats *before,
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
    double rest = slowest_share * total;
    double from = 0;
    for (unsigned bound = 0; bound < REQUEST_STATS_BOUNDS; bound++) {
        if (rest <= within[bound])
            return from + (request_stats_bounds_s[bound] - from) * rest / within[bound];
        rest -= within[bound];
        from = request_stats_bounds_s[bound];
    }
    return from;
}

static void add(struct history *history, const struct history_state *state, uint64_t now_us)
{
    const struct request_stats *now = state->stats;
    const struct request_stats *before = &history->before;
    double passed_s = (double)(now_us - history->looked_us) / 1e6;
    double *sample = history->samples[history->step % HISTORY_STEPS];
    sample[HISTORY_FAILURES] = count_failed(now, before) / passed_s;
    sample[HISTORY_ROOM] = state->room_bytes;
    sample[HISTORY_RUMORS] = state->rumors;
    sample[HISTORY_READS] = count_answered(state, before, reads, READS) / passed_s;
    sample[HISTORY_WRITES] = count_answered(state, before, writes, WRITES) / passed_s;
    sample[HISTORY_READ_TIME] = slowest(now, before, reads, READS);
    sample[HISTORY_WRITE_TIME] = slowest(now, before, writes, WRITES);
}

void history_look(struct history *history, const struct history_state *state, uint64_t now_us)
{
    uint64_t step = now_us / STEP_US;
    bool missed = step != history->step + 1;
    if (step - history->step > HISTORY_STEPS)
        history->step = step - HISTORY_STEPS;
    while (history->step < step)
        forget(history, ++history->step);
    // What was counted since before a pause belongs to no step.
    if (!missed)
        add(history, state, now_us);
    history->looked_us = now_us;
    history->before = *state->stats;
}

double history_sample(const struct history *history, enum history_series series, unsigned ago)
{
    return history->samples[(history->step + HISTORY_STEPS - ago) % HISTORY_STEPS][series];
}
