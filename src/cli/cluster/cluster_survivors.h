// Supports `brusio recover-voters` on a local cluster, some of whose nodes are permanently lost.
#ifndef BRUSIO_CLI_CLUSTER_CLUSTER_SURVIVORS_H
#define BRUSIO_CLI_CLUSTER_CLUSTER_SURVIVORS_H

#include "cli/cluster/cluster.h"

// Whether each node is destroyed, indexed by node id.
typedef bool cluster_destroyed[CLUSTER_NODES_MAX + 1];

// Fills `paths` with the data directories of the surviving nodes, and returns how many there are.
size_t cluster_survivors(const struct cluster *cluster, const cluster_destroyed destroyed,
                         char paths[CLUSTER_NODES_MAX][FILE_PATH_BYTES_MAX]);

// Removes the destroyed nodes from the local cluster's file; the caller holds the lock on the
// cluster's directory. Renames what is left of their data to node-N.destroyed-K, so that no process
// starts on it again.
WARN_UNUSED enum err cluster_forget(struct cluster *cluster, const cluster_destroyed destroyed,
                                    struct errmsg *detail);

#endif
