// What this node did in the last hour, as numbers that operators look at first: for the page, and
// for whoever has no Prometheus.
//
// Promise
//  1. Each step of the last hour has a sample or none. It has none where the process did not run,
//     or stood still; of what was answered, also where the node did not serve and answered nothing.
//  2. It takes no memory but its own.
//
// What it does not do: outlive the process, or tell of other nodes.
#ifndef BRUSIO_FRONT_STATUS_HISTORY_H
#define BRUSIO_FRONT_STATUS_HISTORY_H

#include "host/request_stats.h"

#include <stdbool.h>

#define HISTORY_STEP_S 15u
#define HISTORY_STEPS (3600u / HISTORY_STEP_S)

enum history_series {
    HISTORY_READS, // a second; these two without what failed
    HISTORY_WRITES,
    HISTORY_FAILURES,  // a second; for no fault of who asked
    HISTORY_READ_TIME, // seconds that 99 of 100 took at most; none where nobody asked
    HISTORY_WRITE_TIME,
    HISTORY_ROOM, // bytes that users may still add
    HISTORY_RUMORS,
    HISTORY_SERIES_COUNT
};

// How the node does now.
struct history_state {
    const struct request_stats *stats;
    bool serves;
    double room_bytes; // NAN: not known
    double rumors;
};

struct history {
    uint64_t step; // the number of the newest, by the clock
    uint64_t looked_us;
    struct request_stats before;                         // as it was then
    double samples[HISTORY_STEPS][HISTORY_SERIES_COUNT]; // by number; NAN: none
};

void history_begin(struct history *history, const struct request_stats *stats, uint64_t now_us);

// When the next step ends.
uint64_t history_due_us(const struct history *history);

// To be called when that is past.
void history_look(struct history *history, const struct history_state *state, uint64_t now_us);

// Of the step that ended `ago` steps before the newest one, which is less than HISTORY_STEPS.
double history_sample(const struct history *history, enum history_series series, unsigned ago);

#endif
