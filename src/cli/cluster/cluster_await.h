// Waiting until a node of a local cluster serves.
//
// Promise: the directory's lock is not needed, and what other commands do to the cluster meanwhile
// counts. A node that cannot serve because too few others run is not waited for.
#ifndef BRUSIO_CLI_CLUSTER_CLUSTER_AWAIT_H
#define BRUSIO_CLI_CLUSTER_CLUSTER_AWAIT_H

#include "cli/cluster/cluster.h"

enum { CLUSTER_READY_MS = 60000 };

// Waits until the node is ready and lists itself as up, and, with `others`, all nodes of the
// directory that run and stay. One that a drill made fail counts as up. `end_ms` is the time of
// interrupt_now_ms at which it gives up; one look is always taken. ERR_CUT_OFF when no majority of
// the voters runs, ERR_IO when the node's process ended, ERR_LOCKED when another command stopped
// it, ERR_TIMEOUT, ERR_RETRY when interrupted.
WARN_UNUSED enum err cluster_await(struct cluster *cluster, unsigned number, bool others,
                                   uint64_t end_ms, struct errmsg *detail);

#endif
