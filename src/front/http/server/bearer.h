// The bearer token of a request (RFC 6750 section 2.1).
#ifndef BRUSIO_FRONT_HTTP_SERVER_BEARER_H
#define BRUSIO_FRONT_HTTP_SERVER_BEARER_H

#include "base/slice.h"

// The token of "Bearer <token>", an Authorization header's value, borrowed from it; empty when
// there is none.
struct slice bearer_token(struct slice header);

#endif
