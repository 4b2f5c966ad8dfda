// Named tokens: making, showing and revoking them. The secret is told once, by the answer that
// makes it, and kept by nobody but whoever asked.
#include "base/check.h"
#include "base/log.h"
#include "base/text.h"
#include "front/http/server/fields.h"
#include "front/http/server/handlers.h"
#include "front/http/server/target.h"
#include "json/members.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/random.h>

enum { SECRET_BYTES = 20, TOKEN_TEXT_BYTES = sizeof ACCESS_TOKEN_START + 2 * SECRET_BYTES };

// --- showing

// NULL: it was deleted.
static const char *keyspace_name(const struct cluster_map *map, uint32_t id)
{
    const struct map_keyspace *strong = cluster_map_keyspace(map, id);
    const struct optimistic_keyspace *optimistic = cluster_map_optimistic(map, id);
    return strong != NULL ? strong->keyspace.name : optimistic != NULL ? optimistic->name : NULL;
}

static void put_permit(json_t *object, const struct cluster_map *map, const struct permit *permit)
{
    members_put(object, "name", json_string(permit->name));
    members_put(object, "role", json_string(role_name(permit->role)));
    members_put(object, "made", members_new_time(permit->made_ms));
    if (permit->keyspace_count > 0) {
        json_t *names = json_array();
        for (unsigned i = 0; i < permit->keyspace_count; i++) {
            const char *name = keyspace_name(map, permit->keyspaces[i]);
            if (name != NULL)
                members_append(names, json_string(name));
        }
        members_put(object, "keyspaces", names);
    }
    if (permit->prefix_bytes > 0)
        members_put(object, "prefix", members_new_string("", permit_prefix(permit)));
}

void handle_tokens(struct exchange *exchange)
{
    const struct cluster_map *map = target_map(exchange);
    if (map == NULL)
        return;
    json_t *answer = exchange_success();
    json_t *tokens = json_array();
    for (unsigned i = 0; i < map->permit_count; i++) {
        json_t *object = json_object();
        put_permit(object, map, &map->permits[i]);
        members_append(tokens, object);
    }
    members_put(answer, "tokens", tokens);
    exchange_answer(exchange, 200, answer);
}

// --- making

static void respond_make(struct exchange *exchange, const struct reply *reply)
{
    const struct permit *permit = &exchange->change.permit;
    if (reply->error == ERR_EXISTS) {
        exchange_fail(exchange, 409, "exists",
                      "there is a token \"%s\": revoke it first, or choose another name",
                      permit->name);
        return;
    }
    if (reply->error != ERR_OK) {
        exchange_fail_reply(exchange, reply);
        return;
    }
    log_line(LOG_INFO, "the token \"%s\" with the role %s was made by \"%s\"", permit->name,
             role_name(permit->role), access_name(&exchange->access));
    json_t *answer = exchange_success();
    put_permit(answer, host_map(exchange->front->host), permit);
    members_put(answer, "token", json_string(exchange->work));
    exchange_answer(exchange, 201, answer);
}

// The exchange's work is the token's text from now on.
static bool draw_token(struct exchange *exchange, struct permit *permit)
{
    uint8_t secret[SECRET_BYTES];
    struct buf text;
    if (getrandom(secret, sizeof secret, 0) != (ssize_t)sizeof secret) {
        exchange_fail(exchange, 500, "io", "the system gives no random bytes: %s", strerror(errno));
        return false;
    }
    buf_init(&text, TOKEN_TEXT_BYTES);
    buf_append_slice(&text, slice_of_text(ACCESS_TOKEN_START));
    text_append_hex(&text, slice_of(secret, sizeof secret));
    permit->sum = sha256_of(buf_slice(&text));
    buf_append_u8(&text, 0);
    exchange->work = memory_copy(text.bytes, text.length);
    exchange->end_work = free;
    buf_release(&text);
    return true;
}

static enum err take_keyspaces(const struct cluster_map *map, const json_t *fields,
                               struct permit *permit, struct errmsg *problem)
{
    const json_t *names = json_object_get(fields, "keyspaces");
    size_t count = json_array_size(names);
    if (names == NULL)
        return ERR_OK;
    if (!json_is_array(names) || count < 1 || count > PERMIT_KEYSPACES_MAX)
        return errmsg_set(problem, ERR_INVALID,
                          "the field \"keyspaces\" must be a list of 1 to %d names: leave it out "
                          "for all keyspaces",
                          PERMIT_KEYSPACES_MAX);
    for (size_t i = 0; i < count; i++) {
        const json_t *item = json_array_get(names, i);
        struct slice name = slice_of_json(item);
        const struct map_keyspace *strong = cluster_map_keyspace_named(map, name);
        const struct optimistic_keyspace *optimistic = cluster_map_optimistic_named(map, name);
        if (strong == NULL && optimistic == NULL)
            return errmsg_set(problem, ERR_NOT_FOUND,
                              "there is no keyspace \"%.*s\": see /v1/keyspaces",
                              name.length < 64 ? (int)name.length : 64,
                              name.length > 0 ? (const char *)name.bytes : "");
        permit->keyspaces[permit->keyspace_count++] =
            strong != NULL ? strong->keyspace.id : optimistic->id;
    }
    return ERR_OK;
}

static enum err take_prefix(const json_t *fields, struct permit *permit, struct errmsg *problem)
{
    struct slice prefix;
    if (!members_have(fields, "prefix"))
        return ERR_OK;
    enum err error = members_text(fields, "prefix", &prefix, problem);
    if (error != ERR_OK)
        return error;
    if (prefix.length > PERMIT_PREFIX_BYTES_MAX)
        return errmsg_set(problem, ERR_INVALID, "the prefix is too long: at most %d bytes",
                          PERMIT_PREFIX_BYTES_MAX);
    memcpy(permit->prefix, prefix.bytes, prefix.length);
    permit->prefix_bytes = (uint8_t)prefix.length;
    return ERR_OK;
}

static enum err take_permit(const struct cluster_map *map, const json_t *fields,
                            struct permit *permit, struct errmsg *problem)
{
    static const char *const known[] = {"name", "role", "keyspaces", "prefix"};
    struct slice name;
    struct slice role;
    enum err error = members_only(fields, known, sizeof known / sizeof *known, problem);
    if (error == ERR_OK)
        error = members_text(fields, "name", &name, problem);
    if (error == ERR_OK && !permit_name_is_valid(name))
        error = errmsg_set(problem, ERR_INVALID,
                           "the name must be 1 to %d of a-z 0-9 - _ ., beginning with a letter or "
                           "digit, and not \"default\"",
                           PERMIT_NAME_BYTES_MAX);
    if (error == ERR_OK)
        error = members_text(fields, "role", &role, problem);
    if (error == ERR_OK && role_parse(role, &permit->role) != ERR_OK)
        error = errmsg_set(problem, ERR_INVALID, "the role must be read, write, drill or admin");
    if (error == ERR_OK)
        error = take_keyspaces(map, fields, permit, problem);
    if (error == ERR_OK)
        error = take_prefix(fields, permit, problem);
    if (error != ERR_OK)
        return error;
    memcpy(permit->name, name.bytes, name.length);
    if (!permit_is_valid(permit))
        return errmsg_set(problem, ERR_INVALID,
                          "an admin may do everything: leave out keyspaces and prefix");
    return ERR_OK;
}

static void ask(struct exchange *exchange, exchange_respond *respond)
{
    struct request request = {.kind = REQUEST_CHANGE, .change = exchange->change};
    exchange_ask(exchange, &request, respond);
}

void handle_token_make(struct exchange *exchange)
{
    struct clock clock = exchange->front->clock;
    struct errmsg problem;
    json_t *fields = NULL;
    const struct cluster_map *map = target_map(exchange);
    if (map == NULL)
        return;
    exchange->change = (struct change){.kind = CHANGE_PERMIT_MAKE};
    struct permit *permit = &exchange->change.permit;
    permit->made_ms = clock.ops->wall_ms(clock.self);
    enum err error = fields_parse(buf_slice(&exchange->body), &fields, &problem);
    if (error == ERR_OK)
        error = take_permit(map, fields, permit, &problem);
    if (error != ERR_OK)
        exchange_fail(exchange, error == ERR_NOT_FOUND ? 404 : 400, err_name(error), "%s",
                      problem.text);
    else if (draw_token(exchange, permit))
        ask(exchange, respond_make);
    json_decref(fields);
}

// --- revoking

static void respond_revoke(struct exchange *exchange, const struct reply *reply)
{
    if (reply->error != ERR_OK) {
        exchange_fail_reply(exchange, reply);
        return;
    }
    log_line(LOG_INFO, "the token \"%s\" was revoked by \"%s\"", exchange->change.permit.name,
             access_name(&exchange->access));
    exchange_empty(exchange, 204);
}

void handle_token_revoke(struct exchange *exchange)
{
    const struct cluster_map *map = target_map(exchange);
    const struct permit *permit =
        map == NULL ? NULL : cluster_map_permit_named(map, exchange->rest);
    if (map == NULL)
        return;
    if (permit == NULL) {
        exchange_fail(exchange, 404, "not_found", "there is no token of this name: see /v1/tokens");
        return;
    }
    exchange->change = (struct change){.kind = CHANGE_PERMIT_REVOKE, .permit = *permit};
    ask(exchange, respond_revoke);
}
