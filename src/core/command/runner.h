// Runs the transactions of a program (program.h) on a transaction view.
#ifndef BRUSIO_CORE_COMMAND_RUNNER_H
#define BRUSIO_CORE_COMMAND_RUNNER_H

#include "core/command/context.h"

// No further transaction of a request starts after it has read, written or replied this much.
#define RUNNER_REQUEST_BYTES (1u << 20)

// Writes the results to `txn->output`. Returns ERR_RETRY or ERR_BUSY if the first transaction
// cannot run on this node or at this time, and ERR_INVALID if it is malformed.
WARN_UNUSED enum err runner_run(struct command_context *context, struct txn *txn,
                                struct slice program);

#endif
