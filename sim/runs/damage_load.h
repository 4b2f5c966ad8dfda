// The clients of a damage run, and the values that they expect.
//
// Counters are incremented all the time. Plain keys share their slots, and are written only when
// the run says so, because a write that reads unnoticed damage has no defined result.
#ifndef BRUSIO_SIM_RUNS_DAMAGE_LOAD_H
#define BRUSIO_SIM_RUNS_DAMAGE_LOAD_H

#include "model/store_key.h"
#include "sim/runs/scripted_run.h"

enum { DAMAGE_TAGS = 3, DAMAGE_KEYS = 48 };

struct damage_counter {
    struct damage_load *load;
    uint64_t acknowledged;
    uint64_t in_doubt; // increments with an unknown outcome
};

struct damage_load {
    struct scripted_run *script;
    unsigned values[DAMAGE_KEYS]; // 0 if the key is absent
    unsigned last_value;
    struct damage_counter counters[DAMAGE_TAGS];
    bool has_ended;
};

// Writes all keys and a hash of several pages, and starts the counters. `script` is borrowed.
void damage_load_start(struct damage_load *load, struct scripted_run *script);

void damage_load_key_name(unsigned key, struct store_key *out);
void damage_load_counter_name(unsigned tag, struct store_key *out);

// Overwrites or deletes a key, and returns when that is acknowledged.
void damage_load_write(struct damage_load *load, unsigned key, bool deletes);

// Sends a write without waiting.
void damage_load_begin_write(struct damage_load *load, struct sim_node *node, unsigned key);
// Reads whether that write has taken effect. A primary with a full window may never have run it.
void damage_load_end_write(struct damage_load *load, struct sim_node *node, unsigned key);

// Reads a key at a node, and reports a wrong value as a violation. Returns false after an error.
bool damage_load_read(struct damage_load *load, struct sim_node *node, unsigned key);

#endif
