// Rejects requests whose body length is ambiguous (RFC 9112 section 6.3).
//
// The HTTP library uses the first of several length headers, but a proxy might use another. Part of
// the body would then be read as a new request (request smuggling). Such a request is therefore
// refused and its connection is closed.
#ifndef BRUSIO_FRONT_HTTP_SERVER_FRAMING_H
#define BRUSIO_FRONT_HTTP_SERVER_FRAMING_H

#include "front/http/server/exchange.h"

// Sets an error response and returns false if the body's length is ambiguous or the transfer coding
// is unsupported. Also sets the exchange's `has_length` and `has_conditions`, which avoids later
// header lookups.
bool framing_check(struct exchange *exchange);

#endif
