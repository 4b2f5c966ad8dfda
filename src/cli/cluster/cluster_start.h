// A local cluster's beginning, node by node (cluster_return.h starts one again).
//
// Promise: on success every node serves. On failure nothing is left but logs.
#ifndef BRUSIO_CLI_CLUSTER_CLUSTER_START_H
#define BRUSIO_CLI_CLUSTER_CLUSTER_START_H

#include "cli/cluster/cluster.h"
#include "cli/session/session.h"

// The directory holds cluster.json.
bool cluster_start_exists(const struct cluster *cluster);

// Makes a new cluster in the locked directory, as the options say. ERR_INVALID when they cannot be.
WARN_UNUSED enum err cluster_start_new(struct cluster *cluster, const struct session *session,
                                       struct errmsg *detail);

// Takes from the options what every start may choose anew: the durability. ERR_MISMATCH while nodes
// run with another one.
WARN_UNUSED enum err cluster_start_change(struct cluster *cluster, const struct options *options,
                                          struct errmsg *detail);

// ERR_MISMATCH when another option contradicts what the loaded cluster was made with.
WARN_UNUSED enum err cluster_start_compare(const struct cluster *cluster,
                                           const struct options *options, struct errmsg *detail);

#endif
