// A strong keyspace of a simulated cluster that comes and goes: it is made, written to, and deleted
// amid faults.
//
// A new keyspace under its name must be empty at every node; that nothing is left of either in any
// store is judged with the rest (end_checks.h).
#ifndef BRUSIO_SIM_RUNS_PASSING_LOAD_H
#define BRUSIO_SIM_RUNS_PASSING_LOAD_H

#include "sim/faults/faults.h"

struct passing_load {
    struct faults *faults; // through which operators ask
    struct rng rng;
    unsigned waiting; // requests without an answer
    bool found;       // a new keyspace was not empty
};

void passing_load_init(struct passing_load *load, struct faults *faults, uint64_t seed);

// Amid faults: makes the keyspace, writes to it, or asks for its end.
void passing_load_act(struct passing_load *load);

// Deletes the keyspace if one of its slots has lost every replica, as an operator would. Faults
// never destroy the last replica of a slot. But a keyspace that is created just after a disk was
// lost may be placed on that disk alone, and the cluster then rightly waits for it.
void passing_load_delete_if_lost(struct passing_load *load);

// Once all is at rest: deletes what is there, looks at a new keyspace of the same name, and deletes
// that.
void passing_load_check(struct passing_load *load);

#endif
