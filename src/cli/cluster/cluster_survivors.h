// The nodes of a local cluster that go on when others are lost for ever.
#ifndef BRUSIO_CLI_CLUSTER_CLUSTER_SURVIVORS_H
#define BRUSIO_CLI_CLUSTER_CLUSTER_SURVIVORS_H

#include "cli/cluster/cluster.h"

// By number: whether the node is destroyed.
typedef bool cluster_destroyed[CLUSTER_NODES_MAX + 1];

// The data directories of all other nodes, into `paths`. Gives how many.
size_t cluster_survivors(const struct cluster *cluster, const cluster_destroyed destroyed,
                         char paths[CLUSTER_NODES_MAX][FILE_PATH_BYTES_MAX]);

// Takes the destroyed nodes out of the locked cluster's file. What is left of their data goes
// aside, to node-N.destroyed-1 and on, so that no process starts on it again.
WARN_UNUSED enum err cluster_forget(struct cluster *cluster, const cluster_destroyed destroyed,
                                    struct errmsg *detail);

#endif
