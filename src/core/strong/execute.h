// Admits client requests to a shard, runs them through the executor, and holds their replies until
// the commit.
#ifndef BRUSIO_CORE_STRONG_EXECUTE_H
#define BRUSIO_CORE_STRONG_EXECUTE_H

#include "core/strong/strong.h"

void execute_request(struct strong *strong, struct effects *effects, uint64_t handle,
                     const struct request *request);

// Runs the parked requests that may proceed, and the blocked ones whose keys were written.
void execute_waiting(struct strong *strong, struct effects *effects);

// Ends the wait of the blocked requests whose deadline has passed.
void execute_tick(struct strong *strong, struct effects *effects);

// Answers every parked and blocked request with ERR_RETRY.
void execute_give_back(struct strong *strong, struct effects *effects);

// Makes all blocked requests run again, as they must in a new epoch.
void execute_unblock_all(struct strong *strong);

#endif
