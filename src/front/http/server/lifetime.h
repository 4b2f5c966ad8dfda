// How long what is put lives: as clients ask for it, and as they are told.
#ifndef BRUSIO_FRONT_HTTP_SERVER_LIFETIME_H
#define BRUSIO_FRONT_HTTP_SERVER_LIFETIME_H

#include "front/http/server/exchange.h"

// The argument `ttl` of a put, in milliseconds; 0 without one. False when it has answered what is
// wrong with it.
bool lifetime_take(struct exchange *exchange, const struct request *request, uint64_t *ttl_ms);

// Appends until when something is to be read, as date and time.
void lifetime_append(struct buf *out, uint64_t expiry_ms);

// Appends the JSON member that says it, with a comma before; nothing for 0, which is for ever.
void lifetime_append_member(struct buf *out, uint64_t expiry_ms);

#endif
