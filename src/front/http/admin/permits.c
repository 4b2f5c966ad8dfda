// Lists, creates and revokes named tokens. The cluster stores only a token's hash, so the token
// appears only in the response that creates it. Restoring a backup recreates tokens from their
// hashes.
#include "front/http/admin/permits.h"

#include "base/check.h"
#include "base/log.h"
#include "base/percent.h"
#include "base/text.h"
#include "base/utc_time.h"
#include "front/http/server/current_map.h"
#include "front/http/server/fields.h"
#include "front/http/server/handlers.h"
#include "front/http/server/target.h"
#include "json/members.h"
#include "redis_format/acl_commands.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/random.h>

enum { SECRET_BYTES = 20, TOKEN_TEXT_BYTES = sizeof ACCESS_TOKEN_START + 2 * SECRET_BYTES };

// --- listing

void permits_put_scope(json_t *object, const struct cluster_map *map, const struct permit *permit)
{
    if (permit->keyspace_count > 0) {
        json_t *names = json_array();
        for (unsigned i = 0; i < permit->keyspace_count; i++) {
            const char *name = cluster_map_keyspace_name(map, permit->keyspaces[i]);
            if (name != NULL)
                members_append(names, json_string(name));
        }
        members_put(object, "keyspaces", names);
    }
    if (permit->prefix_bytes > 0)
        members_put(object, "prefix", members_new_string("", permit_prefix(permit)));
}

static json_t *commands_json(const struct permit *permit)
{
    struct buf text;
    buf_init(&text, SIZE_MAX);
    acl_commands_describe(&text, &permit->denied);
    json_t *rules = members_new_string("", buf_slice(&text));
    buf_release(&text);
    return rules;
}

static void put_permit(json_t *object, const struct cluster_map *map, const struct permit *permit)
{
    members_put(object, "name", json_string(permit->name));
    members_put(object, "role", json_string(role_name(permit->role)));
    members_put(object, "made", members_new_time(permit->made_ms));
    if (permit->denies_flush)
        members_put(object, "no_flush", json_true());
    if (permit->has_scripts)
        members_put(object, "scripts", json_true());
    if (permit->pubsub[0] != '\0')
        members_put(object, "pubsub", json_string(permit->pubsub));
    if (permit->has_password)
        members_put(object, "password", json_true());
    if (permit->accepts_any_password)
        members_put(object, "nopass", json_true());
    if (permit->has_only_pubsub)
        members_put(object, "only_pubsub", json_true());
    if (permit->denies_commands)
        members_put(object, "commands", commands_json(permit));
    permits_put_scope(object, map, permit);
}

static json_t *hash_json(const struct sha256 *sum)
{
    struct buf text;
    buf_init(&text, (size_t)2 * SHA256_BYTES);
    text_append_hex(&text, slice_of(sum->bytes, SHA256_BYTES));
    json_t *hash = members_new_string("", buf_slice(&text));
    buf_release(&text);
    return hash;
}

static void put_hashes(json_t *object, const struct permit *permit)
{
    members_put(object, "sha256", hash_json(&permit->sum));
    if (permit->more_sum_count == 0)
        return;
    json_t *more = json_array();
    for (unsigned i = 0; i < permit->more_sum_count; i++)
        members_append(more, hash_json(&permit->more_sums[i]));
    members_put(object, "more_sha256", more);
}

void handle_tokens(struct exchange *exchange)
{
    bool with_hashes = slice_equal(exchange_argument(exchange, "hashes"), slice_of_text("true"));
    const struct cluster_map *map = target_map(exchange);
    if (map == NULL)
        return;
    json_t *answer = exchange_success();
    json_t *tokens = json_array();
    for (unsigned i = 0; i < map->permit_count; i++) {
        json_t *object = json_object();
        put_permit(object, map, &map->permits[i]);
        if (with_hashes)
            put_hashes(object, &map->permits[i]);
        members_append(tokens, object);
    }
    members_put(answer, "tokens", tokens);
    members_put(answer, "passwords", json_boolean(cluster_map_speaks(map, LEVEL_0_8)));
    exchange_answer(exchange, 200, answer);
}

// --- creating

static void respond_make(struct exchange *exchange, const struct reply *reply)
{
    const struct permit *permit = &exchange->change.permit;
    if (reply->error == ERR_EXISTS) {
        exchange_fail(exchange, 409, "exists",
                      "cannot create token \"%s\": a token with this name%s already exists; "
                      "revoke it first",
                      permit->name,
                      exchange->work == NULL && !permit->has_password ? " or hash" : "");
        return;
    }
    if (reply->error == ERR_TOO_LARGE) {
        exchange_fail(exchange, 413, "too_large",
                      "cannot create token \"%s\": the limit is %d tokens; revoke one first",
                      permit->name, PERMITS_MAX);
        return;
    }
    if (reply->error != ERR_OK) {
        exchange_fail_reply(exchange, reply);
        return;
    }
    log_line(LOG_INFO, "token \"%s\" with role %s was created by \"%s\"", permit->name,
             role_name(permit->role), access_name(&exchange->access));
    json_t *answer = exchange_success();
    put_permit(answer, host_map(exchange->front->host), permit);
    if (exchange->work != NULL)
        members_put(answer, "token", json_string(exchange->work));
    exchange_answer(exchange, 201, answer);
}

// Generates a random token and stores its hash in `permit`. The token's text is saved in
// `exchange->work` for the response.
static bool generate_token(struct exchange *exchange, struct permit *permit)
{
    uint8_t secret[SECRET_BYTES];
    struct buf text;
    if (getrandom(secret, sizeof secret, 0) != (ssize_t)sizeof secret) {
        exchange_fail(exchange, 500, "io", "cannot get random bytes: %s", strerror(errno));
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
                          "the field \"keyspaces\" must be a list of 1 to %d names; omit it "
                          "to allow all keyspaces",
                          PERMIT_KEYSPACES_MAX);
    for (size_t i = 0; i < count; i++) {
        const json_t *item = json_array_get(names, i);
        struct slice name = slice_of_json(item);
        const struct map_keyspace *strong = cluster_map_keyspace_named(map, name);
        const struct optimistic_keyspace *optimistic = cluster_map_optimistic_named(map, name);
        if ((strong == NULL && optimistic == NULL) || keyspace_name_is_reserved(name))
            return errmsg_set(problem, ERR_NOT_FOUND,
                              "keyspace \"%.*s\" does not exist; see /v1/keyspaces",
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
        return errmsg_set(problem, ERR_INVALID, "the prefix is too long: the limit is %d bytes",
                          PERMIT_PREFIX_BYTES_MAX);
    memcpy(permit->prefix, prefix.bytes, prefix.length);
    permit->prefix_bytes = (uint8_t)prefix.length;
    return ERR_OK;
}

static enum err take_pubsub(const json_t *fields, struct permit *permit, struct errmsg *problem)
{
    struct slice list = members_slice(fields, "pubsub");
    bool is_valid = list.length > 0 && list.length <= PERMIT_PUBSUB_BYTES_MAX;
    for (size_t i = 0; is_valid && i < list.length; i++) {
        bool is_last = i + 1 == list.length || list.bytes[i + 1] == ',';
        is_valid = list.bytes[i] == ',' ? i > 0 && !is_last
                                        : list.bytes[i] != 0 && (list.bytes[i] != '*' || is_last);
    }
    if (!is_valid)
        return errmsg_set(problem, ERR_INVALID,
                          "the pub/sub channels must be a comma-separated list of at most %d "
                          "bytes, with * only at the end of a name",
                          PERMIT_PUBSUB_BYTES_MAX);
    if (!permit_is_limited(permit) && !permit->has_only_pubsub)
        return errmsg_set(problem, ERR_INVALID,
                          "an unrestricted token can use all pub/sub channels; add keyspaces or "
                          "a prefix, or omit the channels");
    memcpy(permit->pubsub, list.bytes, list.length);
    return ERR_OK;
}

// Reads the fields that describe an existing token: its hash and its creation time.
static enum err take_imported(const json_t *fields, struct permit *permit, struct errmsg *problem)
{
    if (members_have(fields, "sha256") &&
        !text_read_hex(members_slice(fields, "sha256"), permit->sum.bytes, SHA256_BYTES))
        return errmsg_set(problem, ERR_INVALID,
                          "the field \"sha256\" must be 64 lowercase hexadecimal digits");
    if (members_have(fields, "made") &&
        (!members_have(fields, "sha256") ||
         utc_time_parse(members_slice(fields, "made"), &permit->made_ms) != ERR_OK))
        return errmsg_set(
            problem, ERR_INVALID,
            "the field \"made\" (the token's creation time) must be a UTC time, and is allowed "
            "only with \"sha256\"");
    return ERR_OK;
}

static enum err take_more_hashes(const json_t *fields, struct permit *permit,
                                 struct errmsg *problem)
{
    const json_t *hashes = json_object_get(fields, "more_sha256");
    bool is_valid = json_is_array(hashes) && json_array_size(hashes) <= PERMIT_MORE_SUMS_MAX;
    for (size_t i = 0; is_valid && i < json_array_size(hashes); i++)
        is_valid = text_read_hex(slice_of_json(json_array_get(hashes, i)),
                                 permit->more_sums[permit->more_sum_count++].bytes, SHA256_BYTES);
    return is_valid ? ERR_OK
                    : errmsg_set(problem, ERR_INVALID,
                                 "the field \"more_sha256\" must be a list of up to %d hashes",
                                 PERMIT_MORE_SUMS_MAX);
}

static enum err take_command_rules(const json_t *fields, struct permit *permit,
                                   struct errmsg *problem)
{
    struct command_set denied;
    struct slice rules = members_slice(fields, "commands");
    (void)acl_commands_apply(&denied, slice_of_text("-@all"));
    if (rules.length == 0 || !acl_commands_apply_all(&denied, rules))
        return errmsg_set(problem, ERR_INVALID,
                          "the field \"commands\" must have Redis' rules for commands, such as "
                          "\"+@all -@dangerous +info\"");
    permit_set_denied(permit, &denied);
    return ERR_OK;
}

// Reads the fields of a password token.
static enum err take_login(const json_t *fields, struct permit *permit, struct errmsg *problem)
{
    enum err error = ERR_OK;
    if (members_have(fields, "password"))
        error = members_boolean(fields, "password", &permit->has_password, problem);
    if (error == ERR_OK && members_have(fields, "nopass"))
        error = members_boolean(fields, "nopass", &permit->accepts_any_password, problem);
    if (error == ERR_OK && members_have(fields, "only_pubsub"))
        error = members_boolean(fields, "only_pubsub", &permit->has_only_pubsub, problem);
    if (error == ERR_OK && members_have(fields, "more_sha256"))
        error = take_more_hashes(fields, permit, problem);
    if (error == ERR_OK && members_have(fields, "commands"))
        error = take_command_rules(fields, permit, problem);
    if (error != ERR_OK)
        return error;
    if (permit->has_password && !members_have(fields, "sha256"))
        return errmsg_set(problem, ERR_INVALID,
                          "a password token needs the password's hash in the field \"sha256\"");
    if (!permit->has_password && (permit->has_only_pubsub || permit->accepts_any_password ||
                                  permit->more_sum_count > 0 || members_have(fields, "commands")))
        return errmsg_set(problem, ERR_INVALID,
                          "only a password token can have the fields \"commands\", \"nopass\", "
                          "\"only_pubsub\" and \"more_sha256\"");
    return ERR_OK;
}

static enum err take_token_name(const json_t *fields, struct permit *permit, struct errmsg *problem)
{
    struct slice name;
    enum err error = members_text(fields, "name", &name, problem);
    if (error != ERR_OK)
        return error;
    if (permit->has_password && !permit_user_name_is_valid(name))
        return errmsg_set(problem, ERR_INVALID,
                          "the name of a password token must have 1 to %d letters, digits and "
                          "characters from - _ . : @ + =, start with a letter, digit or _, and "
                          "not be \"" PERMIT_ANONYMOUS_NAME "\"",
                          PERMIT_NAME_BYTES_MAX);
    if (permit->accepts_any_password && slice_equal(name, slice_of_text(PERMIT_DEFAULT_NAME)))
        return errmsg_set(problem, ERR_INVALID,
                          "the user \"default\" cannot have \"nopass\"; start the nodes with "
                          "--redis-no-password instead");
    if (!permit->has_password && !permit_name_is_valid(name))
        return errmsg_set(problem, ERR_INVALID,
                          "a token name must have 1 to %d characters from a-z 0-9 - _ ., start "
                          "with a letter or digit, and not be \"default\"",
                          PERMIT_RANDOM_NAME_BYTES_MAX);
    memcpy(permit->name, name.bytes, name.length);
    return ERR_OK;
}

static enum err take_permit(const struct cluster_map *map, const json_t *fields,
                            struct permit *permit, struct errmsg *problem)
{
    static const char *const known[] = {
        "name", "role",     "keyspaces", "prefix", "scripts",     "pubsub",   "sha256",
        "made", "no_flush", "password",  "nopass", "only_pubsub", "commands", "more_sha256"};
    struct slice role;
    enum err error = members_only(fields, known, sizeof known / sizeof *known, problem);
    if (error == ERR_OK)
        error = take_login(fields, permit, problem);
    if (error == ERR_OK)
        error = take_token_name(fields, permit, problem);
    if (error == ERR_OK)
        error = members_text(fields, "role", &role, problem);
    if (error == ERR_OK && role_parse(role, &permit->role) != ERR_OK)
        error = errmsg_set(problem, ERR_INVALID, "the role must be read, write, drill or admin");
    if (error == ERR_OK)
        error = take_keyspaces(map, fields, permit, problem);
    if (error == ERR_OK)
        error = take_prefix(fields, permit, problem);
    if (error == ERR_OK && members_have(fields, "pubsub"))
        error = take_pubsub(fields, permit, problem);
    if (error == ERR_OK && members_have(fields, "scripts"))
        error = members_boolean(fields, "scripts", &permit->has_scripts, problem);
    if (error == ERR_OK && members_have(fields, "no_flush"))
        error = members_boolean(fields, "no_flush", &permit->denies_flush, problem);
    if (error == ERR_OK)
        error = take_imported(fields, permit, problem);
    if (error != ERR_OK)
        return error;
    if (!permit_is_valid(permit))
        return errmsg_set(problem, ERR_INVALID,
                          "an admin token cannot be restricted; omit keyspaces and prefix");
    return ERR_OK;
}

static void permits_ask(struct exchange *exchange, exchange_respond *respond)
{
    struct request request = {.kind = REQUEST_CHANGE, .change = &exchange->change};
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
    bool imports = members_have(fields, "sha256");
    if (error == ERR_OK && (imports || generate_token(exchange, permit)))
        permits_ask(exchange, respond_make);
    else if (error != ERR_OK && (error != ERR_NOT_FOUND || current_map_require(exchange)))
        exchange_fail(exchange, error == ERR_NOT_FOUND ? 404 : 400, err_name(error), "%s",
                      problem.text);
    json_decref(fields);
}

// --- revoking

static void respond_revoke(struct exchange *exchange, const struct reply *reply)
{
    if (reply->error != ERR_OK) {
        exchange_fail_reply(exchange, reply);
        return;
    }
    log_line(LOG_INFO, "token \"%s\" was revoked by \"%s\"", exchange->change.permit.name,
             access_name(&exchange->access));
    exchange_empty(exchange, 204);
}

void handle_token_revoke(struct exchange *exchange)
{
    const struct cluster_map *map = target_map(exchange);
    uint8_t name[PERMIT_NAME_BYTES_MAX];
    size_t length = 0;
    if (map == NULL)
        return;
    const struct permit *permit =
        percent_decode(exchange->rest, name, sizeof name, &length) == ERR_OK
            ? cluster_map_permit_named(map, slice_of(name, length))
            : NULL;
    if (permit == NULL) {
        exchange_fail(exchange, 404, "not_found", "no token has this name; see /v1/tokens");
        return;
    }
    exchange->change = (struct change){.kind = CHANGE_PERMIT_REVOKE, .permit = *permit};
    permits_ask(exchange, respond_revoke);
}
