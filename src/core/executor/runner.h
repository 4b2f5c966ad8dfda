// Executes the Redis commands that are encoded in one request (program.h), one transaction at a
// time. Consecutive commands that change the same key are committed together (rule 101).
#ifndef BRUSIO_CORE_EXECUTOR_RUNNER_H
#define BRUSIO_CORE_EXECUTOR_RUNNER_H

#include "core/command/context.h"
#include "model/request.h"

// Once a request has read, written or replied this many bytes, its remaining transactions are not
// started. The sender resends them in a new request. On a node with enough memory, a request that
// writes may read and write up to eight times as much.
#define RUNNER_REQUEST_BYTES (1u << 20)

// The reply to a request that writes is replicated and logged (rule 26). If the reads before its
// first write or after its last one return more than this, they become a request of their own.
#define RUNNER_LOGGED_READ_BYTES (8u << 10)

// Runs the transactions of a REQUEST_RUN and writes their results to `txn->output`. Returns
// ERR_RETRY or ERR_BUSY if the first transaction cannot run on this node or at this time, and
// ERR_INVALID if it is malformed.
WARN_UNUSED enum err runner_run(struct command_context *context, struct txn *txn,
                                const struct request *request);

#endif
