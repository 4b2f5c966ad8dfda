// Lists the keys of a strong keyspace in sorted order.
#ifndef BRUSIO_FRONT_HTTP_KEYS_SORTED_LISTING_H
#define BRUSIO_FRONT_HTTP_KEYS_SORTED_LISTING_H

#include "front/http/server/exchange.h"

// The first byte of a cursor for a sorted key listing; the position follows it. The cursor of a
// listing in hash slot order starts with a lower byte, so the two can be told apart.
#define SORTED_CURSOR_TAG 0x80

// Returns whether the request has a query parameter that only a sorted listing supports.
bool sorted_listing_is_required(const struct exchange *exchange);

// Answers with the page that starts at the position `from`, which is copied. `listing` supplies the
// keyspace, the limit and the prefix, which must stay valid until the exchange ends. If a replica's
// index is not ready, `fallback` answers the request instead, unless it is NULL.
void sorted_listing_start(struct exchange *exchange, const struct request *listing,
                          struct slice from, exchange_step *fallback);

#endif
