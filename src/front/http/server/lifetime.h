// Parses TTLs in requests and formats expiry times in responses.
#ifndef BRUSIO_FRONT_HTTP_SERVER_LIFETIME_H
#define BRUSIO_FRONT_HTTP_SERVER_LIFETIME_H

#include "front/http/server/exchange.h"

// Reads the query parameter `ttl` of a put as milliseconds, or 0 if it is absent. Responds with 400
// and returns false if it is invalid.
bool lifetime_take(struct exchange *exchange, const struct request *request, uint64_t *ttl_ms);

// Reads the expiry time of a put in an optimistic keyspace from the query parameter `ttl` or
// `expires`, or 0 if both are absent. Responds with 400 and returns false if it is invalid.
bool lifetime_take_expiry(struct exchange *exchange, const struct request *request,
                          uint64_t *expiry_ms);

// Appends an expiry time as a UTC timestamp.
void lifetime_append(struct buf *out, uint64_t expiry_ms);

// Appends a comma and the JSON member "expires". Appends nothing if `expiry_ms` is 0 (no expiry).
void lifetime_append_member(struct buf *out, uint64_t expiry_ms);

#endif
