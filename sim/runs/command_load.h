// A workload of real Redis commands, whose history must be strictly serializable.
//
// Clients send pipelines of transactions to random nodes. The commands cover all data types, Lua
// scripts, FLUSHDB and a blocking pop (check/command_model.h). Clients arrive in bursts, most of
// them just before a fault.
//
// While the keyspace has a single primary, transactions span slots. Otherwise they use only the
// keys in the hash slot of the journal key, which records the order of all writes.
#ifndef BRUSIO_SIM_RUNS_COMMAND_LOAD_H
#define BRUSIO_SIM_RUNS_COMMAND_LOAD_H

#include "sim/cluster/cluster_sim.h"

struct command_load;

// Creates the workload, which borrows the simulated cluster. The caller frees the workload with
// command_load_free, after the cluster has been released.
struct command_load *command_load_new(struct cluster_sim *cluster, uint64_t seed);
void command_load_free(struct command_load *load);

// Schedules `burst_count` bursts of clients for a round of the fault plan that begins now.
void command_load_start(struct command_load *load, const struct fault_plan *plan, unsigned round,
                        unsigned burst_count);

// Cancels the bursts that have not begun. Clients stop after their current request.
void command_load_stop(struct command_load *load);
bool command_load_ended(const struct command_load *load);

// The number of transactions that clients have sent.
uint64_t command_load_transactions(const struct command_load *load);

// Runs after the cluster has recovered. Checks that a write commits, reads the keys through every
// node, and checks the history and the replicas. Then deletes all keys. Reports a failure with
// cluster_sim_violation.
void command_load_check(struct command_load *load);

#endif
