#include "cli/backup/import_users.h"

#include "base/check.h"
#include "base/percent.h"
#include "cli/client/redis_link.h"
#include "cli/client/token_json.h"
#include "json/members.h"
#include "model/cluster_map.h"
#include "redis_format/resp.h"

#include <stdlib.h>

#define TOKENS_PATH "/v1/tokens"

void import_users_release(struct import_users *users)
{
    free(users->items);
    *users = (struct import_users){0};
}

struct imported_user *import_users_add(struct import_users *users, const struct acl_user *user)
{
    size_t at = 0;
    while (at < users->count && strcmp(users->items[at].acl.permit.name, user->permit.name) != 0)
        at++;
    if (at == users->count)
        users->items = memory_resize(users->items, ++users->count * sizeof *users->items);
    users->items[at] = (struct imported_user){.acl = *user};
    return &users->items[at];
}

// --- the source

// Reads "user NAME RULE...". Only Redis 6.0 lists no rule for channels, and it allows all.
static void add_listed_user(struct import_users *users, struct slice line, const char *own_name)
{
    struct slice *words = memory_zeroed(line.length + 1, sizeof *words);
    struct acl_user user;
    size_t count = 0;
    for (size_t start = 0, end = 0; start < line.length; start = ++end) {
        while (end < line.length && line.bytes[end] != ' ')
            end++;
        words[count++] = slice_of(line.bytes + start, end - start);
    }
    if (count >= 2) {
        acl_user_parse(words[1], words + 2, count - 2, true, &user);
        struct imported_user *added = import_users_add(users, &user);
        added->is_incidental = strcmp(user.permit.name, PERMIT_DEFAULT_NAME) == 0 ||
                               (own_name != NULL && strcmp(own_name, user.permit.name) == 0);
    }
    free(words);
}

enum err import_users_fetch(struct import_users *users, const char *url, struct key_report *report,
                            struct errmsg *detail)
{
    struct redis_url parsed;
    struct redis_link link = {.url = &parsed, .detail = detail};
    struct slice reply = {0};
    enum err error = redis_url_parse(url, &parsed, detail);
    if (error == ERR_OK)
        error = redis_link_open(&link);
    bool is_open = error == ERR_OK;
    if (is_open)
        error = redis_link_ask(&link, (const char *const[]){"ACL", "LIST"}, 2, &reply);
    for (size_t left = error == ERR_OK ? resp_next(&reply).count : 0; left > 0; left--)
        add_listed_user(users, resp_next(&reply).text, parsed.user);
    // A server without the command has no users either.
    if (is_open && error == ERR_FORBIDDEN) {
        key_report_add(report, KEY_WARNING_UNKNOWN_USERS, 0, redis_link_replied(&link, "-NOPERM"));
        error = ERR_OK;
    }
    redis_link_close(&link);
    redis_url_release(&parsed);
    return error;
}

// --- planning

static void warn_of_user(struct key_report *report, enum key_warning_kind kind,
                         const struct imported_user *user)
{
    key_report_key(report, kind, slice_of_text(user->acl.permit.name));
}

void import_users_omit(struct import_users *users, struct key_report *report)
{
    for (size_t i = 0; i < users->count; i++)
        if (users->items[i].acl.has_login && !users->items[i].is_incidental)
            warn_of_user(report, KEY_WARNING_OMITTED_USER, &users->items[i]);
    import_users_release(users);
}

static void warn_of_gaps(struct key_report *report, const struct acl_user *user)
{
    static const enum key_warning_kind kinds[ACL_GAP_COUNT] = {
        [ACL_GAP_KEYS] = KEY_WARNING_USER_KEYS,
        [ACL_GAP_RULE] = KEY_WARNING_USER_RULE,
        [ACL_GAP_USER] = KEY_WARNING_UNSUPPORTED_USER};
    bool has_token = user->gaps[ACL_GAP_USER][0] == '\0';
    char text[PERMIT_NAME_BYTES_MAX + ACL_GAP_TEXT_BYTES + 1];
    for (unsigned gap = 0; gap < ACL_GAP_COUNT; gap++) {
        if (user->gaps[gap][0] == '\0' || (!has_token && gap != ACL_GAP_USER))
            continue;
        snprintf(text, sizeof text, "%s %s", user->permit.name, user->gaps[gap]);
        key_report_key(report, kinds[gap], slice_of_text(text));
    }
}

static bool wants_token(const struct imported_user *user)
{
    return user->acl.has_login && user->acl.gaps[ACL_GAP_USER][0] == '\0';
}

static json_t *find_listed_token(const json_t *tokens, const char *name)
{
    for (size_t i = 0; i < json_array_size(tokens); i++)
        if (slice_equal(members_slice(json_array_get(tokens, i), "name"), slice_of_text(name)))
            return json_array_get(tokens, i);
    return NULL;
}

// `existing` is the token with the user's name, or NULL.
static enum user_step choose_user_step(const struct imported_user *user, json_t *existing)
{
    if (!wants_token(user))
        return !user->acl.has_login && members_have(existing, "password") ? USER_REVOKE : USER_SKIP;
    if (existing == NULL)
        return USER_CREATE;
    json_t *wanted = token_json_of_user(&user->acl.permit);
    json_object_del(existing, "made");
    bool is_same = json_equal(wanted, existing);
    json_decref(wanted);
    return is_same ? USER_KEEP : USER_REPLACE;
}

// Skips the step, with a warning, unless the import may take it. `room` counts the tokens that the
// cluster can still get.
static void check_user_step(struct imported_user *user, const struct options *options,
                            const json_t *existing, size_t *room, struct key_report *report)
{
    enum key_warning_kind kind = KEY_WARNING_TAKEN_USER;
    if (user->step == USER_SKIP || user->step == USER_KEEP)
        return;
    if (options_have(options, OPTION_COMPARE)) {
        kind = KEY_WARNING_DIFFERENT_USER;
    } else if (user->step != USER_CREATE) {
        if (options_have(options, OPTION_REPLACE) && members_have(existing, "password"))
            return;
    } else if (*room > 0) {
        --*room;
        return;
    } else {
        kind = KEY_WARNING_REFUSED_USER;
    }
    warn_of_user(report, user->is_incidental ? KEY_WARNING_OMITTED_USER : kind, user);
    user->step = USER_SKIP;
}

static void warn_of_extra_tokens(const struct import_users *users, const json_t *tokens,
                                 struct key_report *report)
{
    for (size_t i = 0; i < json_array_size(tokens); i++) {
        const json_t *token = json_array_get(tokens, i);
        struct slice name = members_slice(token, "name");
        bool is_extra = members_have(token, "password");
        for (size_t at = 0; at < users->count; at++)
            is_extra &= !slice_equal(name, slice_of_text(users->items[at].acl.permit.name));
        if (is_extra)
            key_report_key(report, KEY_WARNING_EXTRA_USER, name);
    }
}

enum err import_users_plan(struct import_users *users, struct session *session,
                           struct key_report *report, struct errmsg *detail)
{
    json_t *answer = NULL;
    if (users->count == 0)
        return ERR_OK;
    enum err error = client_ask_json(&session->client, METHOD_GET, TOKENS_PATH "?hashes=true", NULL,
                                     &answer, detail);
    if (error != ERR_OK && error != ERR_FORBIDDEN)
        return error;
    const json_t *tokens = json_object_get(answer, "tokens");
    bool has_room = error == ERR_OK && json_array_size(tokens) < PERMITS_MAX &&
                    json_is_true(json_object_get(answer, "passwords"));
    size_t room = has_room ? PERMITS_MAX - json_array_size(tokens) : 0;
    for (size_t i = 0; i < users->count; i++) {
        struct imported_user *user = &users->items[i];
        json_t *existing = find_listed_token(tokens, user->acl.permit.name);
        if (user->acl.has_login)
            warn_of_gaps(report, &user->acl);
        user->step = choose_user_step(user, existing);
        check_user_step(user, &session->options, existing, &room, report);
    }
    warn_of_extra_tokens(users, tokens, report);
    json_decref(answer);
    return ERR_OK;
}

// --- applying

static enum err revoke_user(struct client *client, const char *name, struct errmsg *detail)
{
    struct buf path;
    buf_init(&path, SIZE_MAX);
    buf_append_format(&path, TOKENS_PATH "/");
    percent_append(&path, slice_of_text(name));
    buf_append_u8(&path, '\0');
    enum err error =
        client_ask_json(client, METHOD_DELETE, (const char *)path.bytes, NULL, NULL, detail);
    buf_release(&path);
    return error;
}

enum err import_users_apply(const struct import_users *users, struct client *client,
                            struct errmsg *detail)
{
    for (size_t i = 0; i < users->count; i++) {
        const struct imported_user *user = &users->items[i];
        struct errmsg reason;
        enum err error = ERR_OK;
        if (user->step == USER_REPLACE || user->step == USER_REVOKE)
            error = revoke_user(client, user->acl.permit.name, &reason);
        if (error == ERR_OK && (user->step == USER_REPLACE || user->step == USER_CREATE)) {
            json_t *token = token_json_of_user(&user->acl.permit);
            error = client_ask_json(client, METHOD_POST, TOKENS_PATH, token, NULL, &reason);
            json_decref(token);
        }
        if (error != ERR_OK)
            return errmsg_set(detail, error, "cannot import the user '%s': %.350s",
                              user->acl.permit.name, reason.text);
    }
    return ERR_OK;
}

// --- reporting

json_t *import_users_json(const struct import_users *users)
{
    json_t *array = json_array();
    for (size_t i = 0; i < users->count; i++) {
        if (users->items[i].step == USER_SKIP || users->items[i].step == USER_REVOKE)
            continue;
        json_t *token = token_json_of_user(&users->items[i].acl.permit);
        json_object_del(token, "sha256");
        json_object_del(token, "more_sha256");
        members_append(array, token);
    }
    return array;
}

size_t import_users_print(const struct import_users *users)
{
    json_t *tokens = import_users_json(users);
    struct buf line;
    buf_init(&line, SIZE_MAX);
    for (size_t i = 0; i < json_array_size(tokens); i++) {
        const json_t *token = json_array_get(tokens, i);
        buf_clear(&line);
        buf_append_format(&line, "user '%s' -> ",
                          json_string_value(json_object_get(token, "name")));
        token_json_describe(&line, token);
        output_printable(stdout, buf_slice(&line));
        putchar('\n');
    }
    for (size_t i = 0; i < users->count; i++)
        if (users->items[i].step == USER_REVOKE)
            printf("user '%s' -> no token\n", users->items[i].acl.permit.name);
    size_t count = json_array_size(tokens);
    buf_release(&line);
    json_decref(tokens);
    return count;
}
