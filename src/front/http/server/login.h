// Checks a token that an HTTP client presents, subject to the limit on failed logins.
//
// An address that has sent too many wrong tokens gets the same refusal for a wrong token and for
// the root token. The repeats of one wrong token are limited separately, and throttle only that
// token. Generated tokens are too random to guess, so they are neither counted nor
// throttled, and a program with a revoked token locks nobody out.
#ifndef BRUSIO_FRONT_HTTP_SERVER_LOGIN_H
#define BRUSIO_FRONT_HTTP_SERVER_LOGIN_H

#include "front/http/server/exchange.h"

// Like personal_find_token. Also returns ERR_BUSY if the client's address is throttled.
WARN_UNUSED enum err login_check(const struct exchange *exchange, struct slice token,
                                 struct access *out);

// Sets the response for ERR_BUSY.
void login_fail_throttled(struct exchange *exchange);

#endif
