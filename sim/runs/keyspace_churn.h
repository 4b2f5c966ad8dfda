// A workload that repeatedly creates, writes to and deletes a second strong keyspace during faults.
//
// A keyspace that is re-created under the same name must be empty at every node. end_checks.h
// verifies that no store keeps data of a deleted keyspace.
#ifndef BRUSIO_SIM_RUNS_KEYSPACE_CHURN_H
#define BRUSIO_SIM_RUNS_KEYSPACE_CHURN_H

#include "sim/faults/faults.h"

struct keyspace_churn {
    struct faults *faults; // sends the administrative requests
    struct rng rng;
    unsigned waiting; // requests without a reply
    bool found;       // a read found a key in the re-created keyspace
};

void keyspace_churn_init(struct keyspace_churn *load, struct faults *faults, uint64_t seed);

// Creates this workload's keyspace if it does not exist. Otherwise writes to it or deletes it.
void keyspace_churn_act(struct keyspace_churn *load);

// Deletes this workload's keyspace if one of its slots has lost every replica, as an operator
// would. Faults never destroy the last replica of a slot. But a keyspace that is created just after
// a disk was lost may have a slot whose only replica is on the lost disk. The cluster would then
// wait for that disk forever.
void keyspace_churn_delete_if_lost(struct keyspace_churn *load);

// Runs after fault injection has ended. Deletes this workload's keyspace, re-creates it, checks
// that it is empty, and deletes it again.
void keyspace_churn_check(struct keyspace_churn *load);

#endif
