// Executes client requests on a replica of a strong keyspace. A request waits until it can run, and
// its reply waits until the data that it has read or written is committed.
#ifndef BRUSIO_CORE_STRONG_EXECUTION_EXECUTE_H
#define BRUSIO_CORE_STRONG_EXECUTION_EXECUTE_H

#include "core/strong/execution/execution.h"

void execute_request(struct execution *execution, struct effects *effects, uint64_t handle,
                     const struct request *request);

// Runs the waiting requests that can make progress: requests that were postponed ("parked"), and
// blocking commands whose keys have been written.
void execute_waiting(struct execution *execution, struct effects *effects);

// Wakes the blocking commands whose deadline has passed, so that they can reply.
void execute_tick(struct execution *execution, struct effects *effects);

// Answers all postponed ("parked") requests and all waiting blocking commands with ERR_RETRY, so
// that they are sent again. None of them has had any effect.
void execute_give_back(struct execution *execution, struct effects *effects);

// Schedules all waiting blocking commands to run again. This is necessary after each change of the
// cluster map.
void execute_unblock_all(struct execution *execution);

#endif
