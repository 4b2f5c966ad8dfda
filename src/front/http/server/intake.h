// Large bodies wait here for their turn instead of being refused: first unread in the socket, until
// there is memory for all of the body; then whole, until the node works on less.
//
// Promise
//  1. A body of up to FRONT_SMALL_BYTES never waits.
//  2. At each gate the others pass in the order in which they came, at most `bytes_max` at once, or
//     one that is larger, alone.
//  3. Whoever waits for too long is answered that the node is busy; nothing was done.
//
// A body counts at both gates until nobody works on it any more, also when its caller has left.
#ifndef BRUSIO_FRONT_HTTP_SERVER_INTAKE_H
#define BRUSIO_FRONT_HTTP_SERVER_INTAKE_H

#include "front/http/server/exchange.h"

// May the exchange go on with a body of `bytes`? Otherwise its connection is suspended, and the
// library calls again for the same piece, or end, once it may, or once it was answered.
WARN_UNUSED bool intake_pass(struct exchange *exchange, enum gate_kind kind, size_t bytes);

// The body is complete, and has no more than `bytes`.
void intake_shrink(struct exchange *exchange, size_t bytes);

// Nobody works on the body any more.
void intake_leave(struct exchange *exchange);

// Lets those pass for whom there is room now.
void intake_run(struct front *front);

#endif
