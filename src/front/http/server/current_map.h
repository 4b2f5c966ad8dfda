// Keeps a node with an outdated cluster map from reporting that a keyspace does not exist.
#ifndef BRUSIO_FRONT_HTTP_SERVER_CURRENT_MAP_H
#define BRUSIO_FRONT_HTTP_SERVER_CURRENT_MAP_H

#include "front/http/server/exchange.h"

// Returns true if the node's map has every keyspace that was created before the request arrived.
// Otherwise the handler must return without answering. It is then called again from its start, or
// the request fails with 503 if no quorum confirms the map in time.
WARN_UNUSED bool current_map_require(struct exchange *exchange);

#endif
