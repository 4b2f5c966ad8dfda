// The view: the part of the cluster map that a guest receives (rule R22).
//
// A view is a cluster map that contains only the cluster ID, the epoch, the settings of the
// annotation and control families, and each member's public key and guest address. The guest
// address is in the field `peer_address`. The certificate authority signs the view, so guests can
// pass it on.
#ifndef BRUSIO_CORE_GUEST_GUEST_VIEW_H
#define BRUSIO_CORE_GUEST_GUEST_VIEW_H

#include "base/signing.h"
#include "model/cluster_map.h"

#define GUEST_VIEW_BYTES_MAX (64u << 10)

// The guest address of each member, by node ID. An unknown address is empty.
struct guest_addresses {
    char of[NODES_MAX + 1][ADDRESS_BYTES_MAX + 1];
};

// Appends the signed view of `map`. Returns ERR_NOT_FOUND if the map lacks one of the families.
WARN_UNUSED enum err guest_view_encode(struct buf *out, const struct cluster_map *map,
                                       const struct guest_addresses *addresses,
                                       const struct signing_secret *authority);

// Verifies and decodes a view into `out`, which must be empty. Accepts any bytes. Returns
// ERR_DENIED if `authority` did not sign the view.
WARN_UNUSED enum err guest_view_decode(struct slice bytes, const struct signing_key *authority,
                                       struct cluster_map *out);

uint64_t guest_view_hash(struct slice bytes);

#endif
