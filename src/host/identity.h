// Loads the node's identity from its stores at startup, and assigns a new incarnation.
#ifndef BRUSIO_HOST_IDENTITY_H
#define BRUSIO_HOST_IDENTITY_H

#include "core/map/voter_store.h"
#include "core/node/node.h"

// Reads the identity, or makes one from config->seed on empty stores that may be initialised, and
// writes it raised into both stores (open batches). The new incarnation is the wall-clock time
// `utc_ms`, or the previous incarnation plus one if that is higher. Errors as host_new.
WARN_UNUSED enum err identity_begin(const struct node_config *config, const struct store *data,
                                    const struct store *voter, uint64_t utc_ms,
                                    struct effects *effects, struct identity *out,
                                    struct errmsg *detail);

// The key in STORE_META under which the data store has its node's store ID, in big-endian order.
#define IDENTITY_OWNER_KEY "owner"

#endif
