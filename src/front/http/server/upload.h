// Streams request bodies of any length (BODY_UPLOAD) to a route's handler. The handler is called
// once per piece, with the piece in `body`. `body_continues` is set for every piece but the last.
// For such a piece, the handler must either fail or submit a request to the node (exchange_ask),
// and its reply callback need not send a response. The connection is not read until that reply
// arrives, so an upload holds only one piece in memory.
//
// The HTTP library cannot respond in the middle of a body. After a handler has failed, the rest of
// the body is therefore read and discarded.
#ifndef BRUSIO_FRONT_HTTP_SERVER_UPLOAD_H
#define BRUSIO_FRONT_HTTP_SERVER_UPLOAD_H

#include "front/http/server/exchange.h"

#define UPLOAD_PIECE_BYTES (64u << 10)

// Returns whether the request has a streamed body (BODY_UPLOAD) and has not been refused. If so,
// sets `body_continues`.
bool upload_begin(struct exchange *exchange);

// Adds received bytes to a streamed request body. Returns the number of bytes consumed: all of
// them, or 0 if the connection was suspended.
size_t upload_take(struct exchange *exchange, struct slice bytes);

#endif
