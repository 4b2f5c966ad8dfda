// The entry point of the command layer: runs the requests and background tasks of strong keyspaces
// on a transaction view.
#ifndef BRUSIO_CORE_COMMAND_EXECUTOR_H
#define BRUSIO_CORE_COMMAND_EXECUTOR_H

#include "core/command/scripts.h"

// The result must be released with executor_close.
struct executor executor_open(void);
void executor_close(struct executor *executor);

// Returns the executor's state for scripts, in which the caller sets the engine and the lease.
struct scripts *executor_scripts(const struct executor *executor);

#endif
