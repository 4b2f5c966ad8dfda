// The settings with which a local cluster serves other computers: `--host`, and the environment
// variable BRUSIOD_GUEST_LISTEN. Both are saved in cluster.json.
#ifndef BRUSIO_CLI_CLUSTER_CLUSTER_SHARING_H
#define BRUSIO_CLI_CLUSTER_CLUSTER_SHARING_H

#include "cli/client/cluster_file.h"

// A node's addresses for browsers and guests. An empty one is left to the daemon's default.
struct cluster_addresses {
    char http[CLUSTER_HOST_BYTES];
    char advertised_http[2 * CLUSTER_HOST_BYTES];
    char guest_listen[CLUSTER_HOST_BYTES];
};

// Applies the option --host, if it is given. Returns ERR_INVALID, and changes nothing, unless it is
// a host name or an IP address. A loopback address ends the sharing.
WARN_UNUSED enum err cluster_sharing_choose(struct cluster_file *file,
                                            const struct options *options, struct errmsg *detail);

// Computes the addresses of the node at index `at`. Records BRUSIOD_GUEST_LISTEN in `file`.
void cluster_sharing_addresses(struct cluster_file *file, size_t at, struct cluster_addresses *out);

// Prints which ports other computers use, if the cluster is shared.
void cluster_sharing_print(const struct cluster_file *file);

#endif
