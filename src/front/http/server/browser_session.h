// Browser sessions: a signed cookie that is accepted in place of a token.
//
// Guarantees
//  1. A cookie is valid at every node of the cluster, also after a restart, until it expires, its
//     session is signed out (sign_out.h) or its own token is revoked. A new root token or a restore
//     ends all sessions except those of people.
//  2. The cookie contains no token. A stolen cookie could still be replayed, or be used to guess a
//     weak root token offline. The cookie is therefore HttpOnly and expires.
//
// Browsers share cookies between all ports of a host, so the cookie's name includes the cluster id:
//
//     brusio-<cluster, 8 digits>=<expiry, Unix seconds>-<session>.<HMAC> brusio-<cluster, 8
//     digits>=<expiry, Unix seconds>-<session>.<token handle (personal.h)>.<HMAC>
//
// Below LEVEL_0_8, a member omits the session's ID, which is random.
//
// The HMAC is keyed with the root token. It covers the cluster id, the expiry and the session, and
// in the second form also the named token's name and hash. A person's HMAC is instead keyed with
// that hash, and omits the cluster id.
//
// The cookie is Secure if the browser uses HTTPS, to the node or to a proxy. Its path is the
// sub-path that a trusted proxy reports, so that other applications on the same host do not receive
// it.
//
// SameSite does not block other servers on the same host. To prevent CSRF, a write that uses the
// cookie must also send the header X-Brusio-Page.
#ifndef BRUSIO_FRONT_HTTP_SERVER_BROWSER_SESSION_H
#define BRUSIO_FRONT_HTTP_SERVER_BROWSER_SESSION_H

#include "front/http/server/exchange.h"

#define BROWSER_SESSION_DAYS 30u

// Whether the request has a valid session cookie. If so, sets `out` to the session's permissions.
bool browser_session_is_valid(const struct exchange *exchange, struct access *out);

// Like browser_session_is_valid, but gives the reason. Returns ERR_DENIED if the cookie has not
// expired but names a token that was revoked, ERR_UNAVAILABLE if this node cannot look the token
// up yet, and ERR_NOT_FOUND if there is no valid cookie for another reason.
WARN_UNUSED enum err browser_session_check(const struct exchange *exchange, struct access *out);

// Whether the request has the X-Brusio-Page header, which a cross-origin page cannot send.
bool browser_session_is_of_page(const struct exchange *exchange);

// Returns the session of a request for which browser_session_check has succeeded.
struct browser_session browser_session_of(const struct exchange *exchange);

// Adds the cookie of a new session to the response. `map` is the current cluster map.
void browser_session_begin(struct exchange *exchange, const struct cluster_map *map,
                           const struct access *access);
// Adds a later cookie of the request's session, and returns its expiry in Unix milliseconds.
uint64_t browser_session_renew(struct exchange *exchange, const struct cluster_map *map,
                               const struct access *access);
// Ends the request's session, if it has one, and answers. The cookie is deleted only once the
// sign-out is stored, so that the browser can repeat a request that fails.
void browser_session_end(struct exchange *exchange, const struct cluster_map *map);

#endif
