// Executes the Redis commands that are encoded in one request (program.h), one transaction at a
// time.
#ifndef BRUSIO_CORE_EXECUTOR_RUNNER_H
#define BRUSIO_CORE_EXECUTOR_RUNNER_H

#include "core/command/context.h"

// Once a request has read, written or replied this many bytes, its remaining transactions are not
// started. The sender resends them in a new request.
#define RUNNER_REQUEST_BYTES (1u << 20)

// Runs the transactions encoded in `program` and writes their results to `txn->output`. Returns
// ERR_RETRY or ERR_BUSY if the first transaction cannot run on this node or at this time, and
// ERR_INVALID if it is malformed. `resolved` holds the commands that this node has already looked
// up (program_append_resolved), and may be empty.
WARN_UNUSED enum err runner_run(struct command_context *context, struct txn *txn,
                                struct slice program, struct slice resolved);

#endif
