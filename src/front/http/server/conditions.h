// Conditional requests for a key (RFC 9110 section 13): If-Match and If-None-Match, with any number
// of entity tags and header lines.
//
// A precondition is never ignored, because that could overwrite the data it was meant to protect.
// Weak tags, and tags that are not in this server's format, never satisfy If-Match. A read compares
// the tag of the requested representation (raw or JSON), while a write accepts the tag of either.
//
// Some preconditions cannot be expressed as a single compare-and-set. For those, the write reads
// the key, evaluates the preconditions, and then does a compare-and-set on the version that it
// read. It retries if the key changed in between.
#ifndef BRUSIO_FRONT_HTTP_SERVER_CONDITIONS_H
#define BRUSIO_FRONT_HTTP_SERVER_CONDITIONS_H

#include "front/http/server/exchange.h"

// Validates If-Match and If-None-Match. Responds with 400 and returns false if one is malformed.
bool conditions_take(struct exchange *exchange);

// Evaluates the preconditions of a read that found version `stamp`. `form` identifies the JSON
// representation, or is 0 for raw bytes. Sets the ETag, and turns a 200 into a 304 if If-None-Match
// matches. Responds with 412 and returns false if If-Match fails.
bool conditions_check_read(struct exchange *exchange, struct stamp stamp, uint64_t form);

// Submits a put or delete, subject to the request's If-Match and If-None-Match headers. `request`
// must have no condition yet. Returns true if the key must be read first to evaluate the headers.
// In that case the caller must keep the value valid until the HTTP request ends, and must not free
// the body early.
bool conditions_ask(struct exchange *exchange, const struct request *request,
                    exchange_respond *respond);

#endif
