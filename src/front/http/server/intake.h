// Admission queues for large request bodies. A body first waits unread in the socket until there is
// memory for all of it. It then waits again until the node has capacity to process it.
//
// Guarantees
//  1. A body of up to FRONT_SMALL_BYTES never waits.
//  2. Each queue is first in, first out. The admitted bodies total at most `bytes_max`, except that
//     a larger body is admitted when it is the only one.
//  3. A request that waits too long gets a "busy" response and has no effect.
//
// A body counts against the limits of both queues until its processing ends, even if the client
// disconnects.
#ifndef BRUSIO_FRONT_HTTP_SERVER_INTAKE_H
#define BRUSIO_FRONT_HTTP_SERVER_INTAKE_H

#include "front/http/server/exchange.h"

// Admission control for a large request body. Returns true if a body of `bytes` may proceed now.
// Otherwise it queues the request and suspends the connection. The HTTP library calls the request's
// callback again once the request has been admitted or has timed out.
WARN_UNUSED bool intake_pass(struct exchange *exchange, enum intake_stage kind, size_t bytes);

// Reduces the request's memory reservation to `bytes` once the body's actual size is known.
void intake_shrink(struct exchange *exchange, size_t bytes);

// Releases the request's reservations in both admission queues (for receiving and for processing a
// body).
void intake_leave(struct exchange *exchange);

// Admits the waiting requests whose bodies now fit within the memory limits.
void intake_run(struct front *front);

#endif
