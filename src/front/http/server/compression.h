// Compresses response bodies with gzip.
//
// The length of a compressed body can reveal a secret that stands beside text chosen by an attacker
// (BREACH). Only routes whose responses hold no credential therefore set `compressed` (router.h).
#ifndef BRUSIO_FRONT_HTTP_SERVER_COMPRESSION_H
#define BRUSIO_FRONT_HTTP_SERVER_COMPRESSION_H

#include "front/http/server/exchange.h"

// Returns whether the request's Accept-Encoding header allows gzip.
bool compression_is_accepted(const struct exchange *exchange);

// Compresses the response if its route and the client allow that. A response with an ETag is left
// alone, because the ETag names the uncompressed bytes.
void compression_apply(struct exchange *exchange);

#endif
