// Waits until a node of a local cluster is ready to serve.
//
// The caller does not need the lock on the local cluster's directory: changes that other commands
// make meanwhile are noticed. The wait ends early if too few nodes are running for a quorum.
#ifndef BRUSIO_CLI_CLUSTER_CLUSTER_AWAIT_H
#define BRUSIO_CLI_CLUSTER_CLUSTER_AWAIT_H

#include "cli/cluster/cluster.h"

enum { CLUSTER_READY_MS = 60000 };

// Waits until node `number` is ready and its node list shows it as up. With `others`, that list
// must also show every other running node as up, except nodes that are leaving. A node in a failure
// drill (a simulated outage) counts as up. Gives up when interrupt_now_ms reaches `end_ms`, but
// always checks once.
//
// Returns ERR_CUT_OFF if no majority of the voters is running, ERR_IO if the node's process has
// exited, ERR_LOCKED if another command stopped it, ERR_TIMEOUT, or ERR_RETRY after an interrupt.
WARN_UNUSED enum err cluster_await(struct cluster *cluster, unsigned number, bool others,
                                   uint64_t end_ms, struct errmsg *detail);

#endif
