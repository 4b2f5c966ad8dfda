#include "front/http/server/admission.h"

#include "front/http/server/bearer.h"
#include "front/http/server/browser_session.h"
#include "front/http/server/login.h"
#include "front/http/server/personal.h"
#include "front/http/server/router.h"
#include "front/http/server/sign_out.h"

#include <stdio.h>

enum { WHAT_BYTES = 256 };

static bool reads(const struct exchange *exchange)
{
    return exchange->method == METHOD_GET || exchange->method == METHOD_HEAD;
}

// --- authentication

static void refuse_unauthenticated(struct exchange *exchange, struct slice token)
{
    if (token.length > 0)
        exchange_log_refusal(exchange, NULL, "invalid token in an HTTP request");
    exchange_fail(exchange, 401, "unauthorized", "%s",
                  personal_looks_like_token(token)
                      ? PERSONAL_REFUSAL
                      : "send the header Authorization: Bearer <token> with this cluster's token");
    exchange->answer.authenticate = true;
}

// Authenticates by bearer token or session cookie. Sets an error response and returns false if
// neither is valid. A write that uses a cookie must also come from this server's own web page.
static bool authenticate(struct exchange *exchange)
{
    struct slice token = bearer_token(exchange_header(exchange, "Authorization"));
    enum err error = login_check(exchange, token, &exchange->access);
    if (error == ERR_OK)
        return true;
    enum err session = browser_session_check(exchange, &exchange->access);
    bool has_session = session == ERR_OK;
    if (has_session && (reads(exchange) || browser_session_is_of_page(exchange))) {
        exchange->uses_cookie = true;
        exchange->session = browser_session_of(exchange);
        return true;
    }
    if (has_session)
        exchange_fail(exchange, 403, "not_from_page",
                      "a write that is authenticated by a session cookie requires the header "
                      "X-Brusio-Page: 1, which only this cluster's web page can send");
    else if (error == ERR_BUSY)
        login_fail_throttled(exchange);
    else if (error == ERR_VERSION || session == ERR_VERSION)
        exchange_fail(exchange, 403, "forbidden",
                      "this peer refuses named tokens, because the cluster runs a newer release "
                      "whose revocations it cannot read: upgrade it, or use the root token");
    else if (error == ERR_UNAVAILABLE || session == ERR_UNAVAILABLE)
        exchange_fail(exchange, 503, "unavailable", "this node is starting: retry in a moment");
    else
        refuse_unauthenticated(exchange, token);
    return false;
}

// --- authorization

static enum role needed_role(const struct exchange *exchange)
{
    const struct route *route = exchange->route;
    if (!reads(exchange))
        return route->changer;
    return route->reader != ROLE_NONE ? route->reader : ROLE_READ;
}

// Checks that the route accepts personal tokens and that the token is still valid. Also loads the
// token's owner into `exchange->person` for the handler.
static bool admits_person(struct exchange *exchange)
{
    if (!exchange->route->personal) {
        exchange_log_refusal(exchange, access_name(&exchange->access), REFUSAL_OUT_OF_SCOPE);
        exchange_fail(exchange, 403, "forbidden",
                      "a personal token gives access only to the notes in its channels");
        return false;
    }
    return admission_recheck(exchange);
}

static bool admission_has_role(struct exchange *exchange)
{
    if (exchange->access.is_personal && !admits_person(exchange))
        return false;
    enum role needed = needed_role(exchange);
    enum role role = exchange->access.permit.role;
    char what[WHAT_BYTES];
    if (role_includes(role, needed))
        return true;
    // Log only the route's pattern, because the full path may contain a key.
    snprintf(what, sizeof what, "%s%s requires the role %s, but the token has %s",
             exchange->route->path, exchange->route->suffix != NULL ? exchange->route->suffix : "",
             role_name(needed), role_name(role));
    exchange_log_refusal(exchange, access_name(&exchange->access), what);
    exchange_fail(exchange, 403, "forbidden",
                  "this request requires a token with the role %s, but \"%s\" has the role %s",
                  role_name(needed), access_name(&exchange->access), role_name(role));
    return false;
}

// Whether the token's scope covers everything that the route can read or change.
static bool has_scope(struct exchange *exchange)
{
    const struct route *route = exchange->route;
    const struct access *access = &exchange->access;
    if (!permit_is_limited(&access->permit) || (!route->tells_all && route->keyspace == NULL))
        return true;
    const struct cluster_map *map = host_map(exchange->front->host);
    const struct optimistic_keyspace *keyspace =
        route->tells_all || map == NULL
            ? NULL
            : cluster_map_optimistic_named(map, slice_of_text(route->keyspace));
    if (keyspace != NULL && access_has_all_of(access, keyspace->id))
        return true;
    exchange_log_refusal(exchange, access_name(access), REFUSAL_OUT_OF_SCOPE);
    exchange_fail(
        exchange, 403, "forbidden",
        "this request requires a token for %s%s, but the token \"%s\" has a narrower scope",
        route->tells_all ? "all keyspaces" : "all of the keyspace ",
        route->tells_all ? "" : route->keyspace, access_name(access));
    return false;
}

// --- other checks that need only the headers

static bool has_header(const struct exchange *exchange, const char *name)
{
    return exchange_header(exchange, name).bytes != NULL;
}

static void check_change(struct exchange *exchange)
{
    enum body_rule body = exchange->route->body;
    bool is_json = body == BODY_FIELDS || body == BODY_DOCUMENT || body == BODY_RECORD;
    struct slice coding = exchange_header(exchange, "Content-Encoding");
    if (exchange->route->untagged &&
        (has_header(exchange, "If-Match") || has_header(exchange, "If-None-Match")))
        exchange_fail(exchange, 412, "mismatch",
                      "this resource has no ETag: omit If-Match and "
                      "If-None-Match");
    else if (is_json && coding.length > 0 && !slice_equal(coding, slice_of_text("identity")))
        exchange_fail(exchange, 415, "unsupported",
                      "compressed bodies are not supported: send JSON without a Content-Encoding");
}

void admission_check(struct exchange *exchange)
{
    const struct route *route = exchange->route;
    bool is_open = route != NULL && route->open;
    exchange->token_generation = exchange->front->token_generation;
    if (caller_is_refused(exchange->caller)) {
        exchange_fail_busy(exchange);
        exchange->answer.close = true;
    } else if (!is_open && !authenticate(exchange)) {
        return;
    } else if (route == NULL) {
        exchange_fail(exchange, 404, "not_found", "there is no such path: see /openapi.json");
    } else if (exchange->method == METHOD_COUNT || route->handlers[exchange->method] == NULL) {
        exchange_fail(exchange, 405, "method_not_allowed", "this path allows only %s",
                      route->allow);
        exchange->answer.allow = route->allow;
    } else if ((is_open || (admission_has_role(exchange) && has_scope(exchange))) &&
               !reads(exchange)) {
        check_change(exchange);
    }
}

bool admission_is_valid(struct exchange *exchange)
{
    const struct front *front = exchange->front;
    if (exchange->uses_cookie &&
        sign_out_check(front, &exchange->access, exchange->session) == ERR_DENIED)
        return false;
    if (exchange->access.is_personal)
        return personal_load(exchange) == ERR_OK;
    if (access_is_root(&exchange->access))
        return exchange->token_generation == front->token_generation;
    return access_is_valid(&exchange->access, host_map(front->host));
}

bool admission_recheck(struct exchange *exchange)
{
    if (admission_is_valid(exchange))
        return true;
    refuse_unauthenticated(exchange, slice_of(NULL, 0));
    return false;
}
