// Authentication and authorization of HTTP requests.
#ifndef BRUSIO_FRONT_HTTP_SERVER_ADMISSION_H
#define BRUSIO_FRONT_HTTP_SERVER_ADMISSION_H

#include "front/http/server/exchange.h"

// Authenticates the request by its token or session cookie, and checks that its role and scope
// allow the route and method. Runs before the body is read, and sets an error response if a check
// fails.
void admission_check(struct exchange *exchange);

// Whether the token of an admitted request is still valid: it has been neither revoked nor
// replaced.
bool admission_is_valid(struct exchange *exchange);

// Like admission_is_valid, but also sets a 401 response when it returns false.
bool admission_recheck(struct exchange *exchange);

#endif
