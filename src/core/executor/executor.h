// The entry point of the command layer. It executes the client requests and background tasks of
// strong keyspaces, each inside a transaction (core/txn).
#ifndef BRUSIO_CORE_EXECUTOR_EXECUTOR_H
#define BRUSIO_CORE_EXECUTOR_EXECUTOR_H

#include "core/command/scripts.h"

// The result must be released with executor_close.
struct executor executor_open(void);
void executor_close(struct executor *executor);

// Returns the executor's scripting state. The caller uses it to set the script engine and the lease
// length, which determines the scripts' time limit.
struct scripts *executor_scripts(const struct executor *executor);

#endif
