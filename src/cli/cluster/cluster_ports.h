// The ports of a local cluster's nodes: laid out, picked, and checked before anything is started.
#ifndef BRUSIO_CLI_CLUSTER_CLUSTER_PORTS_H
#define BRUSIO_CLI_CLUSTER_CLUSTER_PORTS_H

#include "cli/client/cluster_file.h"

// Bound sockets that hold ports until the nodes listen on them. A node can bind a reserved port,
// but no other command can pick it. Starts zeroed; end it with cluster_ports_release.
struct port_reservation {
    int sockets[2 * CLUSTER_NODES_MAX];
    size_t count;
};

void cluster_ports_release(struct port_reservation *reservation);

// Gives node k the ports `http_port` + k - 1 and `peer_port` + k - 1. ERR_INVALID when the two
// ranges overlap or pass 65535.
WARN_UNUSED enum err cluster_ports_lay_out(struct cluster_file *file, unsigned http_port,
                                           unsigned peer_port, struct errmsg *detail);

// Assigns two free ports to every node, and adds them to `reservation`.
WARN_UNUSED enum err cluster_ports_pick(struct cluster_file *file,
                                        struct port_reservation *reservation,
                                        struct errmsg *detail);

// Assigns ports to the node at index `at`, and adds them to `reservation`. Prefers the ports after
// the other nodes' highest ones.
WARN_UNUSED enum err cluster_ports_add(struct cluster_file *file, size_t at,
                                       struct port_reservation *reservation, struct errmsg *detail);

// Assigns the node's Redis, Redis Cluster and Sentinel ports, if the cluster has such ports. The
// node keeps its previous ones if they are free. Returns ERR_EXISTS if no port is free.
WARN_UNUSED enum err cluster_ports_give_redis(struct cluster_file *file, size_t at,
                                              struct errmsg *detail);

// ERR_EXISTS when another process listens on one of the node's ports; the detail says which, and
// what to do.
WARN_UNUSED enum err cluster_ports_check(const struct cluster_file_node *node,
                                         struct errmsg *detail);

// Returns true if a process listens on any port of any node, including the Redis ports.
bool cluster_ports_any_in_use(const struct cluster_file *file);

#endif
