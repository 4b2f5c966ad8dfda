// Sends one request of the transaction workload to a simulated node, and records the request and
// its reply as one transaction in a history (check/serial.h).
//
// A WATCH is recorded as a read. The same read is recorded again in the transaction that the WATCH
// guards, because that transaction may commit only if the key is unchanged.
//
// This is the only part of the workload that knows how a transaction is encoded as a request.
// Writes and transactions are Redis commands; a WATCH is the read that front/resp sends for it.
#ifndef BRUSIO_SIM_RUNS_TRANSACTION_CALL_H
#define BRUSIO_SIM_RUNS_TRANSACTION_CALL_H

#include "sim/cluster/cluster_sim.h"
#include "sim/runs/transaction_keys.h"

#define TRANSACTION_STEPS_MAX 5
#define TRANSACTION_WATCHES_MAX 3

enum transaction_call_kind {
    TRANSACTION_CALL_PLAIN, // one read or write outside a transaction
    TRANSACTION_CALL_WATCH, // one read; the next transaction aborts if the key has changed
    TRANSACTION_CALL_MULTI  // several reads and writes that take effect atomically
};

struct transaction_step {
    struct transaction_key *key; // the key to read or write; not owned
    bool is_write;
    struct transaction_write write;
};

struct transaction_watch {
    struct transaction_key *key; // the watched key (not owned)
    bool exists;
    struct stamp stamp; // the key's version, or its watermark if it is absent
    struct transaction_observation observation;
};

struct transaction_call {
    // The caller sets these fields. All pointers are borrowed.
    struct cluster_sim *cluster;
    struct serial_history *history;
    void (*on_end)(void *context, enum serial_outcome outcome);
    void *context;
    enum transaction_call_kind kind;
    struct transaction_step steps[TRANSACTION_STEPS_MAX];
    unsigned step_count;

    // A successful WATCH adds one. The next TRANSACTION_CALL_MULTI uses them and clears them.
    struct transaction_watch watches[TRANSACTION_WATCHES_MAX];
    unsigned watch_count;
    uint32_t transaction; // the number that serial_begin assigned to this call
};

// Sends the call. `on_end` runs exactly once, possibly before this function returns. `call` must
// not be moved or freed until `on_end` has run.
void transaction_call_send(struct transaction_call *call, struct sim_node *node);

#endif
