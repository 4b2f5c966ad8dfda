// How long a request's body is, said in one way only (RFC 9112 section 6.3).
//
// The HTTP library takes the first of several answers to that. What stands before this node, or
// behind the client, may take another one, and then the rest of a body is read as a request that
// nobody meant: so what is said twice is refused, and the connection ends.
#ifndef BRUSIO_FRONT_HTTP_SERVER_FRAMING_H
#define BRUSIO_FRONT_HTTP_SERVER_FRAMING_H

#include "front/http/server/exchange.h"

// False, and answered, when it is said twice, or in a way that this server does not know. In the
// same look at the headers it notes which of them later parts need not look for.
bool framing_check(struct exchange *exchange);

#endif
