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

// Takes the store's report of a fetch, and continues the request that waited for it.
void execute_on_fetched(struct execution *execution, struct effects *effects, uint64_t handle);
// Gives one suspended read its turn, and stops waiting for fetches that have stalled. Call it in
// each tick, after the other requests have run.
void execute_continue(struct execution *execution, struct effects *effects);
// Abandons the suspended reads, and queues them to run again. Call it before the shards are
// discarded.
void execute_restart_reads(struct execution *execution, struct effects *effects);

// Implements strong_withdraw and strong_delayed_since_us.
bool execute_withdraw(struct execution *execution, uint64_t handle);
uint64_t execute_delayed_since_us(const struct execution *execution);

// Wakes the blocking commands whose deadline has passed, so that they can reply.
void execute_tick(struct execution *execution, struct effects *effects);

// Answers all postponed ("parked") requests and all waiting blocking commands with ERR_RETRY, so
// that they are sent again. None of them has had any effect.
void execute_give_back(struct execution *execution, struct effects *effects);

// Schedules all waiting blocking commands to run again, and marks the waiting writes that must no
// longer run here. Call it for each new cluster map, after `local` is updated.
void execute_on_map(struct execution *execution);

#endif
