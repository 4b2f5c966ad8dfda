// Conditional requests for a key (RFC 9110 section 13): If-Match and If-None-Match, with any number
// of entity tags and header lines.
//
// A precondition is never ignored, because that could overwrite the data it was meant to protect.
// Weak tags, and tags that are not in this server's format, never satisfy If-Match. A read compares
// the tag of the requested representation (raw or JSON), while a write accepts the tag of either.
//
// If one compare-and-set cannot express the preconditions, the write reads the key, evaluates them,
// and then does a compare-and-set on that version. It retries if the key changed in between.
#ifndef BRUSIO_FRONT_HTTP_SERVER_CONDITIONS_H
#define BRUSIO_FRONT_HTTP_SERVER_CONDITIONS_H

#include "front/http/server/exchange.h"

// Validates If-Match and If-None-Match. Responds with 400 and returns false if one is malformed.
bool conditions_take(struct exchange *exchange);

// Evaluates the preconditions of a read that found version `stamp`. `form` identifies the JSON
// representation, or is 0 for raw bytes. Sets the ETag, and turns a 200 into a 304 if If-None-Match
// matches. Responds with 412 and returns false if If-Match fails.
bool conditions_check_read(struct exchange *exchange, struct stamp stamp, uint64_t form);

// Submits a put or delete under the request's preconditions. `request` must have no condition yet.
// Returns true if the key must be read first. The request's value must then stay valid until the
// exchange ends, so the HTTP body is not freed early.
bool conditions_ask(struct exchange *exchange, const struct request *request,
                    exchange_respond *respond);

#endif
