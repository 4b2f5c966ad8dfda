// Admission control for large request bodies. A body is read while the input budget has memory for
// it (front/entry/input_budget.h). It then waits until the node has capacity to process it.
//
// Guarantees
//  1. A body of up to FRONT_SMALL_BYTES never waits.
//  2. Complete bodies are processed first in, first out. Those in progress total at most
//     `work_bytes_max`, except that a larger body is admitted when it is the only one.
//  3. A request that waits too long gets a "busy" response and has no effect.
//
// A body counts against both limits until its processing ends, even if the client disconnects.
#ifndef BRUSIO_FRONT_HTTP_SERVER_INTAKE_H
#define BRUSIO_FRONT_HTTP_SERVER_INTAKE_H

#include "front/http/server/exchange.h"

void intake_init(struct front *front, size_t work_bytes_max);

// These two return true if the request may proceed now. Otherwise they queue it and suspend the
// connection. The HTTP library calls the request's callback again once the request has been
// admitted or has timed out. If the first one returns true, the caller must append `piece_bytes` to
// the body, which has at most `bytes_max` in the end.
WARN_UNUSED bool intake_may_read(struct exchange *exchange, size_t piece_bytes, size_t bytes_max);
WARN_UNUSED bool intake_may_process(struct exchange *exchange);

// Releases the request's part of both limits.
void intake_leave(struct exchange *exchange);

// Admits the waiting requests whose bodies now fit within the memory limits.
void intake_run(struct front *front);

#endif
