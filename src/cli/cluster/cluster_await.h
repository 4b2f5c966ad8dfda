// Waits until a node of a local cluster is ready to serve.
//
// The caller does not need the directory's lock: changes that other commands make meanwhile are
// noticed. The wait ends early if too few nodes are running for a quorum.
#ifndef BRUSIO_CLI_CLUSTER_CLUSTER_AWAIT_H
#define BRUSIO_CLI_CLUSTER_CLUSTER_AWAIT_H

#include "cli/cluster/cluster.h"

enum { CLUSTER_READY_MS = 60000 };

// Waits until the node is ready and lists itself as up. With `others`, it must also list as up
// every running node that is not leaving. A node in a drill counts as up. Gives up at `end_ms` (a
// time of interrupt_now_ms), but always checks once.
//
// Returns ERR_CUT_OFF if no majority of the voters is running, ERR_IO if the node's process has
// exited, ERR_LOCKED if another command stopped it, ERR_TIMEOUT, or ERR_RETRY after an interrupt.
WARN_UNUSED enum err cluster_await(struct cluster *cluster, unsigned number, bool others,
                                   uint64_t end_ms, struct errmsg *detail);

#endif
