// Nodes of a local cluster that are started again, on the data that they have.
//
// Promise: each is started whatever keeps another from it. What keeps one is said, with the command
// that helps. The lock is held while processes are started, and not while they get ready.
#ifndef BRUSIO_CLI_CLUSTER_CLUSTER_RETURN_H
#define BRUSIO_CLI_CLUSTER_CLUSTER_RETURN_H

#include "cli/cluster/cluster.h"
#include "cli/session/session.h"

// Starts the nodes of `chosen` (one bool for each) that do not run, gives the lock back, and waits
// until all that run serve. Prints what becomes of each node. EXIT_CODE_OK when all of `chosen`
// serve, or run and wait for others. When it is interrupted it stops what it began.
enum exit_code cluster_return(const struct session *session, struct cluster *cluster,
                              const bool *chosen);

// The same for all nodes.
enum exit_code cluster_return_all(const struct session *session, struct cluster *cluster);

#endif
