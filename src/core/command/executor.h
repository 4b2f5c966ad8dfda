// The entry point of the command layer: runs the requests and background tasks of strong keyspaces
// on a transaction view.
#ifndef BRUSIO_CORE_COMMAND_EXECUTOR_H
#define BRUSIO_CORE_COMMAND_EXECUTOR_H

#include "core/txn/txn.h"

// The result must be released with executor_close.
struct executor executor_open(void);
void executor_close(struct executor *executor);

#endif
