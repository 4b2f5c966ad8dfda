// A workload of multi-key transactions, whose history must be strictly serializable.
//
// Clients send transactions, plain reads and plain writes to random nodes. A transaction reads some
// keys and writes others, and a WATCH may guard it. Some values are large, so that small messages
// sent later can arrive first. transaction_keys.h describes the keys.
//
// Clients arrive in bursts, because anomalies need requests that overlap. Most bursts begin around
// the time of a planned fault.
//
// While the keyspace has a single primary, new keys are spread over all slots. Otherwise they share
// a hash tag, because a transaction is then limited to one slot.
#ifndef BRUSIO_SIM_RUNS_TRANSACTION_LOAD_H
#define BRUSIO_SIM_RUNS_TRANSACTION_LOAD_H

#include "sim/cluster/cluster_sim.h"

struct transaction_load;

// Creates the workload, which borrows the simulated cluster. The caller frees the workload with
// transaction_load_free, after the cluster has been released.
// A client watches up to `watches_max` keys, or one key if that is 0.
struct transaction_load *transaction_load_new(struct cluster_sim *cluster, uint64_t seed,
                                              unsigned watches_max);
void transaction_load_free(struct transaction_load *load);

// Schedules `burst_count` bursts of clients for the given round of the fault plan. The round must
// begin now.
void transaction_load_start(struct transaction_load *load, const struct fault_plan *plan,
                            unsigned round, unsigned burst_count);

// Cancels the bursts of clients that have not begun. Clients stop after their current request.
void transaction_load_stop(struct transaction_load *load);
bool transaction_load_ended(const struct transaction_load *load);

// The number of requests that clients have sent.
uint64_t transaction_load_requests(const struct transaction_load *load);

// Runs after fault injection has ended. Checks that a transaction can commit, reads every key
// through every node, and checks that the recorded history is strictly serializable. Then deletes
// all keys. Reports a failure with cluster_sim_violation. If `out` is not NULL, writes the
// explanation of an anomaly to it.
void transaction_load_check(struct transaction_load *load, FILE *out);

#endif
