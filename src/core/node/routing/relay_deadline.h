// Ends or repeats the requests that have waited: after a timeout, a new map, a cancellation, a
// pause or a planned stop.
#ifndef BRUSIO_CORE_NODE_ROUTING_RELAY_DEADLINE_H
#define BRUSIO_CORE_NODE_ROUTING_RELAY_DEADLINE_H

#include "core/node/routing/relay_reply.h"

void relay_cancel(struct router *router, struct effects *effects, struct relay *relay);

#endif
