// The oracle for a first-wins keyspace (rules R30, R31 and R41 to R43). It knows what each writer
// has seen, and compares every decision that reaches any peer with all earlier ones.
//
// The checks return a description of the violation, or NULL.
#ifndef BRUSIO_SIM_CHECK_EPIDEMIC_FINALITY_H
#define BRUSIO_SIM_CHECK_EPIDEMIC_FINALITY_H

#include "core/space/outcome.h"

#define FINALITY_KEYS_MAX 64u

// The parts of a transaction are added in a row, and have the same version.
struct finality_write {
    uint32_t key;
    struct stamp version;
    struct stamp seen; // what a read returned just before the write; zero if the key was absent
    uint64_t value_hash;
    bool is_delete;
    bool is_condition;
    uint64_t expiry_ms; // 0 if the value never expires
    uint64_t handle;    // of the request
    bool is_acknowledged;
    bool is_dismissed;
    bool is_redundant; // a final delete that found no value, and changed nothing
    enum outcome outcome;
    uint32_t rank; // from 1, in the order in which the outcomes appeared
};

// A zeroed struct knows no writes.
struct epidemic_finality {
    struct finality_write *writes; // owned
    uint32_t count;
    uint32_t decided;
    uint32_t first_transaction; // the rank of the first decided one, or 0
    uint32_t keys;              // no write has this key or a higher one
    bool has_transactions;
    uint64_t utc_ms; // no correct clock has passed this time; the caller sets it
};

// What one process has shown so far. A zeroed struct has shown nothing.
struct finality_view {
    uint64_t revision;
    struct knowledge examined;
    uint32_t ranks[FINALITY_KEYS_MAX]; // of each key's stable value
    bool has_served;                   // it accepted reads at the last check
};

void epidemic_finality_release(struct epidemic_finality *oracle);
void finality_view_reset(struct finality_view *view);

void epidemic_finality_add(struct epidemic_finality *oracle, const struct finality_write *write);

// Checks the operations that are new on a peer, the stable view of their keys, and that no view
// shows a part of a transaction.
const char *epidemic_finality_check_step(struct epidemic_finality *oracle,
                                         struct finality_view *view, struct space *space);
// Checks a peer after convergence. Without `may_have_lost`, every acknowledged write must be
// decided.
const char *epidemic_finality_check_end(const struct epidemic_finality *oracle, struct space *space,
                                        bool may_have_lost);

#endif
