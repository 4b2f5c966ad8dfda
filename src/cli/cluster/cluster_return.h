// Restarts the nodes of a local cluster on their existing data.
//
// A node that cannot start does not prevent the others from starting. Each failure is reported with
// a command that fixes it. The lock on the cluster's directory is held while the processes are
// spawned, but not while they become ready.
#ifndef BRUSIO_CLI_CLUSTER_CLUSTER_RETURN_H
#define BRUSIO_CLI_CLUSTER_CLUSTER_RETURN_H

#include "cli/cluster/cluster.h"
#include "cli/session/session.h"

// Starts the stopped nodes among `chosen` (one flag per node), releases the lock on the cluster's
// directory, and waits until the running nodes serve. Prints the result for each node. Returns
// EXIT_CODE_OK if every chosen node serves or is waiting for a quorum. After an interrupt, it stops
// the nodes that it started.
enum exit_code cluster_return(const struct session *session, struct cluster *cluster,
                              const bool *chosen);

// Like cluster_return, for all nodes.
enum exit_code cluster_return_all(const struct session *session, struct cluster *cluster);

#endif
