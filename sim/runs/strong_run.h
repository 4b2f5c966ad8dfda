// One simulated run of a cluster: it comes up, clients and faults go on, faults stop, and the
// cluster must become whole. Clients use a strong keyspace; or an optimistic one
// (optimistic_load.h), which roaming peers keep as well.
//
// Promise: two runs with equal settings are the same, event for event.
#ifndef BRUSIO_SIM_RUNS_STRONG_RUN_H
#define BRUSIO_SIM_RUNS_STRONG_RUN_H

#include "sim/cluster/choices.h"
#include "sim/cluster/coverage.h"
#include "sim/cluster/ledger.h"
#include "sim/cluster/fault_plan.h"

#include <stdbool.h>
#include <stdint.h>

#define STRONG_RUN_STEPS_DEFAULT 250
#define STRONG_RUN_STEPS_MAX 20000
#define STRONG_RUN_NODES_LEAST 3

struct strong_run_setting {
    uint64_t seed;
    unsigned nodes;                  // 0: drawn, 3 to 7
    unsigned steps;                  // operations of clients
    unsigned rounds;                 // of faults: 1 to FAULT_ROUNDS_MAX
    uint64_t only;                   // kinds of faults, as FAULT_KIND_BIT; 0: each seed's own mix
    struct choices pinned;           // by a preset and by the command line
    const struct fault_plan *saved;  // replaces the drawn faults; borrowed, or NULL
    bool trace;                      // print every event
    uint8_t without[FAULTS_MAX + 1]; // faults that are left out, by number
};

struct strong_run_result {
    bool passed;
    unsigned excused_slots;
    bool excuses[EXCUSE_COUNT]; // that it needed to pass
    char violation[256];
    const char *fault; // of a script, as in struct scripted_run; otherwise NULL
    char outcome[128];
    struct choices choices;
    uint64_t faults[FAULT_ROUNDS_MAX]; // that took effect, as FAULT_KIND_BIT
    bool reached[LIMIT_COUNT];
    uint64_t virtual_us;
    uint64_t operations;
    uint64_t epochs;
    uint64_t messages;
    uint64_t events;
    uint64_t trace_hash;
    struct coverage coverage;
};

void strong_run(const struct strong_run_setting *setting, struct strong_run_result *out);

// What the seed and the setting decide before the run begins.
struct run_plan {
    struct choices choices;
    enum scene_kind scene;
    unsigned node_count;
    struct fault_plan faults;
};

void strong_run_draw(const struct strong_run_setting *setting, struct run_plan *out);

#endif
