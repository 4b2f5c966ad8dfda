// Signs a browser in and out. Signing in exchanges a token for a session cookie.
#include "base/text.h"
#include "front/http/admin/permits.h"
#include "front/http/server/browser_session.h"
#include "front/http/server/fields.h"
#include "front/http/server/handlers.h"
#include "front/http/server/login.h"
#include "front/http/server/personal.h"
#include "front/http/server/target.h"
#include "json/members.h"
#include "people/registry.h"

static void put_person(json_t *answer, const struct person *person)
{
    struct buf id;
    buf_init(&id, 2 * PERSON_ID_BYTES);
    text_append_hex(&id, slice_of(person->id, PERSON_ID_BYTES));
    members_put(
        answer, "person",
        json_pack("{so,ss}", "id", members_new_string("", buf_slice(&id)), "name", person->name));
    buf_release(&id);
}

void handle_session(struct exchange *exchange)
{
    const struct cluster_map *map = target_map(exchange);
    if (map == NULL)
        return;
    struct access access;
    enum err error = browser_session_check(exchange, &access);
    // The page deletes its offline copy when the response reports a sign-out.
    if (error == ERR_UNAVAILABLE) {
        exchange_fail(exchange, 503, "unavailable", "this node is starting: retry in a moment");
        return;
    }
    bool signed_in = error == ERR_OK;
    json_t *answer = exchange_success();
    members_put(answer, "signed_in", json_boolean(signed_in));
    if (error == ERR_DENIED)
        members_put(answer, "revoked", json_true());
    if (signed_in) {
        members_put(answer, "expires",
                    members_new_time(browser_session_renew(exchange, map, &access)));
        members_put(answer, "name", json_string(access_name(&access)));
        members_put(answer, "role", json_string(role_name(access.permit.role)));
        members_put(answer, "roaming", json_boolean(host_status(exchange->front->host).roams));
        members_put(answer, "guest_node", json_boolean(exchange->front->is_guest));
        permits_put_scope(answer, map, &access.permit);
    }
    struct person person;
    if (signed_in && access.is_personal &&
        registry_person(exchange->front->registry, access.person, &person) == ERR_OK)
        put_person(answer, &person);
    exchange_answer(exchange, 200, answer);
}

static void reject_token(struct exchange *exchange, struct slice token)
{
    exchange_log_refusal(exchange, NULL, "sign-in with a wrong token");
    exchange_fail(exchange, 401, "unauthorized", "%s",
                  personal_looks_like_token(token)
                      ? PERSONAL_REFUSAL
                      : "wrong token; use the root token or one from `brusio tokens create`. The "
                        "root token is in the file that --token-file names (`token` in the "
                        "directory of a local cluster)");
}

// Reads the token to sign in with from the request body. On failure, sends the error response and
// returns false.
static bool take_token(struct exchange *exchange, struct slice *out, json_t **fields)
{
    static const char *const names[] = {"token"};
    struct errmsg problem;
    if (fields_parse(buf_slice(&exchange->body), fields, &problem) == ERR_OK &&
        members_only(*fields, names, 1, &problem) == ERR_OK &&
        members_text(*fields, "token", out, &problem) == ERR_OK)
        return true;
    exchange_fail(exchange, 400, "invalid", "%s", problem.text);
    return false;
}

static void sign_in(struct exchange *exchange, const struct cluster_map *map, struct slice token)
{
    struct access access;
    enum err error = login_check(exchange, token, &access);
    if (error == ERR_BUSY) {
        login_fail_throttled(exchange);
    } else if (error == ERR_OK) {
        exchange_empty(exchange, 204);
        browser_session_begin(exchange, map, &access);
    } else {
        reject_token(exchange, token);
    }
}

void handle_session_begin(struct exchange *exchange)
{
    const struct cluster_map *map = target_map(exchange);
    json_t *fields = NULL;
    struct slice token;
    if (map != NULL && take_token(exchange, &token, &fields))
        sign_in(exchange, map, token);
    json_decref(fields);
}

void handle_session_end(struct exchange *exchange)
{
    const struct cluster_map *map = target_map(exchange);
    if (map != NULL)
        browser_session_end(exchange, map);
}
