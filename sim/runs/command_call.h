// Sends a pipeline of Redis transactions to a node through its Redis server or as one REQUEST_RUN,
// and records the outcome of each transaction in a history.
#ifndef BRUSIO_SIM_RUNS_COMMAND_CALL_H
#define BRUSIO_SIM_RUNS_COMMAND_CALL_H

#include "sim/check/command_history.h"
#include "sim/cluster/cluster_sim.h"

enum { COMMAND_PIPELINE_MAX = 3 };

struct command_call {
    struct cluster_sim *cluster;
    struct command_history *history;
    // Each transaction is sent as a MULTI. A blocking pop is allowed only as the sole command of
    // the first transaction.
    struct command_transaction transactions[COMMAND_PIPELINE_MAX];
    unsigned transaction_count;
    uint32_t wait_ms; // how long a blocking pop may wait for an element
    // Called when the request ends, with the number of transactions that are known to have
    // committed. The callback may free this struct.
    void (*on_end)(void *context, unsigned committed);
    void *context;
    // The number that the history gave to this call's first transaction. Set by command_call_send.
    uint32_t first_number;
    size_t command_counts[COMMAND_PIPELINE_MAX];
    unsigned committed;
    uint32_t position; // in the journal, of the last transaction that committed
};

// The call must stay valid until `on_end` runs, which can happen before this function returns.
void command_call_send(struct command_call *call, struct sim_node *node);

#endif
