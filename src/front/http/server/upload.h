// Request bodies of any length (BODY_UPLOAD). The route's handler is called once per piece, with
// the piece in `body`. While `body_continues` is set, the handler must either fail or ask the host,
// and its reply function need not answer. The connection is not read until the host has replied,
// so an upload holds one piece in memory.
//
// The HTTP library cannot respond in the middle of a body. After a handler has failed, the rest of
// the body is therefore read and discarded.
#ifndef BRUSIO_FRONT_HTTP_SERVER_UPLOAD_H
#define BRUSIO_FRONT_HTTP_SERVER_UPLOAD_H

#include "front/http/server/exchange.h"

#define UPLOAD_PIECE_BYTES (64u << 10)

// Returns whether the request is an admitted upload, and sets `body_continues` if it is.
bool upload_begin(struct exchange *exchange);

// Returns the number of bytes consumed: all of them, or 0 if the connection was suspended.
size_t upload_take(struct exchange *exchange, struct slice bytes);

#endif
