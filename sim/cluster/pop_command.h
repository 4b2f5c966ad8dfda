// A Redis command that only simulated nodes have:
//
//     BLPOPAPPEND list timeout string value
//
// It runs BLPOP and, once that has popped an element, APPEND in the same transaction. Its reply is
// an array of both replies. A workload cannot record a blocking pop in any other way, because a pop
// does not block inside a MULTI or a script, and a pipeline may stop after any transaction.
#ifndef BRUSIO_SIM_CLUSTER_POP_COMMAND_H
#define BRUSIO_SIM_CLUSTER_POP_COMMAND_H

#include "host/host.h"

// Adds the command to the host's node, unless that node has not begun yet or already has it.
void pop_command_install(const struct host *host);

#endif
