// A browser's session: a cookie that stands for the token.
//
// Promise
//  1. It counts at every node that has the same token and cluster, also after a start, until its
//     time is over or the token changes, or the permit is revoked with which it was begun: no node
//     keeps anything of it.
//  2. It holds no token. Who has stolen one can act as its browser, and try guesses of a token that
//     is short; so it is HttpOnly, and only as long as needed.
//
// Its name holds the cluster's, for all ports of a host share their cookies. What it is:
//
//     brusio-<cluster, 8 digits>=<expiry, seconds since 1970>.<HMAC by the token of both>
//
// and of a permit
//
//     brusio-<cluster, 8 digits>=<expiry>.<name>.<HMAC by the cluster's token of these and its sum>
//
// Other sites on the same host are of the same site to a browser, so that SameSite does not keep
// them out: whoever changes something with a cookie shows by a header that it is the page.
#ifndef BRUSIO_FRONT_HTTP_SERVER_BROWSER_SESSION_H
#define BRUSIO_FRONT_HTTP_SERVER_BROWSER_SESSION_H

#include "front/http/server/exchange.h"

#define BROWSER_SESSION_DAYS 30u

// Whether the exchange's cookie counts; then `out` is whose it is.
bool browser_session_counts(const struct exchange *exchange, struct access *out);

// Was a cookie sent that may count, once this node knows its cluster?
bool browser_session_is_early(const struct exchange *exchange);

// Whether the header is there that only a page of this node can send.
bool browser_session_is_of_page(const struct exchange *exchange);

// Sets the cookie with the answer, from now on, and gives its end in milliseconds since 1970; or
// removes it. `map` is the front's.
uint64_t browser_session_begin(struct exchange *exchange, const struct cluster_map *map,
                               const struct access *access);
void browser_session_end(struct exchange *exchange, const struct cluster_map *map);

#endif
