// The view: the part of the cluster map that a guest receives (rule R22).
//
// A view is a cluster map that contains only the cluster ID, the epoch, the settings of the
// keyspaces for annotations and their access records, and each member's public key and address for
// guests. That address is in the field `peer_address`. The cluster's certificate authority signs
// the view, so guests can pass it on to each other.
#ifndef BRUSIO_CORE_GUEST_GUEST_VIEW_H
#define BRUSIO_CORE_GUEST_GUEST_VIEW_H

#include "base/signing.h"
#include "model/cluster_map.h"

#define GUEST_VIEW_BYTES_MAX (64u << 10)

// The address at which each member accepts guests, indexed by node ID. An unknown address is empty.
struct guest_addresses {
    char of[NODES_MAX + 1][ADDRESS_BYTES_MAX + 1];
};

// Appends the view of `map`, that is, the part that guests may see, signed by `authority`. Returns
// ERR_NOT_FOUND if the map lacks the keyspace for annotations or for their access records.
WARN_UNUSED enum err guest_view_encode(struct buf *out, const struct cluster_map *map,
                                       const struct guest_addresses *addresses,
                                       const struct signing_secret *authority);

// Verifies the signature of a view (a guest's part of the cluster map), and decodes it into `out`,
// which must be empty. `bytes` may be arbitrary. Returns ERR_DENIED if `authority` did not sign
// them.
WARN_UNUSED enum err guest_view_decode(struct slice bytes, const struct signing_key *authority,
                                       struct cluster_map *out);

uint64_t guest_view_hash(struct slice bytes);

// Returns false if a restore lies between two decoded views.
bool guest_view_is_same_cluster(const struct cluster_map *a, const struct cluster_map *b);

#endif
