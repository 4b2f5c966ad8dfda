#include "cli/commands/token_commands.h"

#include "base/percent.h"
#include "cli/client/keyspace_list.h"
#include "cli/client/token_json.h"
#include "cli/util/file.h"
#include "json/members.h"
#include "model/database.h"

#include <stdio.h>
#include <string.h>

static const char tokens_path[] = "/v1/tokens";

static const char *text_of(const json_t *object, const char *name)
{
    const char *text = json_string_value(json_object_get(object, name));
    return text != NULL ? text : "";
}

// --- list

static void add_keyspaces(struct grid *grid, const json_t *token)
{
    const json_t *names = json_object_get(token, "keyspaces");
    struct buf text;
    if (!json_is_array(names)) {
        grid_add(grid, COLOR_DIM, "all");
        return;
    }
    buf_init(&text, 4096);
    for (size_t i = 0; i < json_array_size(names); i++) {
        const char *name = json_string_value(json_array_get(names, i));
        buf_append_format(&text, "%s%s", i == 0 ? "" : ",", name != NULL ? name : "");
    }
    grid_add_bytes(grid, buf_slice(&text));
    buf_release(&text);
}

static void print_logins(const json_t *tokens)
{
    const char *title = "\nPassword tokens, which are valid only on the Redis ports:\n";
    struct buf text;
    buf_init(&text, SIZE_MAX);
    for (size_t i = 0; i < json_array_size(tokens); i++) {
        const json_t *token = json_array_get(tokens, i);
        if (!json_is_true(json_object_get(token, "password")))
            continue;
        buf_clear(&text);
        buf_append_format(&text, "%s: ", text_of(token, "name"));
        token_json_describe(&text, token);
        fputs(title, stdout);
        output_printable(stdout, buf_slice(&text));
        putchar('\n');
        title = "";
    }
    buf_release(&text);
}

static void print_list(const struct session *session, const json_t *tokens)
{
    static const char *const titles[] = {"NAME",    "ROLE",    "KEYSPACES", "PREFIX",
                                         "CREATED", "SCRIPTS", "PUBSUB",    "FLUSH"};
    struct grid grid;
    if (json_array_size(tokens) == 0) {
        printf("there are no named tokens; use 'brusio tokens create' to create one\n");
        return;
    }
    grid_init(&grid, sizeof titles / sizeof *titles, titles);
    for (size_t i = 0; i < json_array_size(tokens); i++) {
        const json_t *token = json_array_get(tokens, i);
        const char *prefix = text_of(token, "prefix");
        grid_add_bytes(&grid, slice_of_text(text_of(token, "name")));
        grid_add_bytes(&grid, slice_of_text(text_of(token, "role")));
        add_keyspaces(&grid, token);
        grid_add_bytes(&grid, slice_of_text(prefix[0] != '\0' ? prefix : "-"));
        grid_add_bytes(&grid, slice_of_text(text_of(token, "made")));
        bool has_scripts = json_is_true(json_object_get(token, "scripts")) ||
                           strcmp(text_of(token, "role"), "admin") == 0;
        grid_add_bytes(&grid, slice_of_text(has_scripts ? "yes" : "no"));
        const char *pubsub = text_of(token, "pubsub");
        grid_add_bytes(&grid, slice_of_text(pubsub[0] != '\0' ? pubsub : "-"));
        bool denies_flush = json_is_true(json_object_get(token, "no_flush"));
        grid_add_bytes(&grid, slice_of_text(denies_flush ? "denied" : "-"));
    }
    grid_print(&grid, &session->output);
    grid_release(&grid);
    print_logins(tokens);
}

enum exit_code tokens_list_command(struct session *session)
{
    struct errmsg detail = {0};
    json_t *answer = NULL;
    enum err e = client_ask_json(&session->client, METHOD_GET, tokens_path, NULL, &answer, &detail);
    if (e != ERR_OK)
        return session_fail(session, e, &detail);
    if (session->output.json)
        output_json(json_incref(answer));
    else
        print_list(session, json_object_get(answer, "tokens"));
    json_decref(answer);
    return session_finish(session);
}

// --- create

// Splits a comma-separated list into a JSON array.
static json_t *split(const char *names)
{
    json_t *list = json_array();
    for (const char *at = names; at != NULL;) {
        const char *end = strchr(at, ',');
        size_t length = end != NULL ? (size_t)(end - at) : strlen(at);
        json_array_append_new(list, json_stringn(at, length));
        at = end != NULL ? end + 1 : NULL;
    }
    return list;
}

static json_t *request_body(const struct session *session)
{
    const struct options *options = &session->options;
    const char *role = options->text[OPTION_ROLE];
    json_t *body =
        json_pack("{ss ss}", "name", session->words[0], "role", role != NULL ? role : "read");
    if (body != NULL && options_have(options, OPTION_KEYSPACE))
        json_object_set_new(body, "keyspaces", split(options->text[OPTION_KEYSPACE]));
    if (body != NULL && options_have(options, OPTION_PREFIX))
        json_object_set_new(body, "prefix", json_string(options->text[OPTION_PREFIX]));
    if (body != NULL && options_have(options, OPTION_SCRIPTS))
        json_object_set_new(body, "scripts", json_true());
    if (body != NULL && options_have(options, OPTION_NO_FLUSH))
        json_object_set_new(body, "no_flush", json_true());
    if (body != NULL && options_have(options, OPTION_PUBSUB))
        json_object_set_new(body, "pubsub", json_string(options->text[OPTION_PUBSUB]));
    return body;
}

// Prints only the new API token to standard output, so that a script can capture it.
static void print_created(const json_t *answer)
{
    if (!members_have(answer, "token")) {
        fprintf(stderr, "created the password token %s with the role %s\n", text_of(answer, "name"),
                text_of(answer, "role"));
        return;
    }
    fprintf(stderr, "created a token with the role %s; it is shown only once:\n",
            text_of(answer, "role"));
    printf("%s\n", text_of(answer, "token"));
}

// Only the hash leaves this process.
static enum err add_password(json_t *body, const char *path, struct errmsg *detail)
{
    char password[SECRET_BYTES_MAX];
    enum err error = file_read_secret(password, path, detail);
    if (error != ERR_OK)
        return error;
    const struct sha256 sum = sha256_of(slice_of_text(password));
    members_put(body, "password", json_true());
    members_put(body, "sha256", token_json_hash(&sum));
    return ERR_OK;
}

// A scope such as db3 may name a database that no client has written to yet. The token could not
// create its keyspace.
static enum err create_scoped_databases(struct client *client, const json_t *names,
                                        struct errmsg *detail)
{
    struct keyspace_list list;
    keyspace_list_init(&list);
    enum err error = names != NULL ? keyspace_list_fetch(&list, client, detail) : ERR_OK;
    for (size_t i = 0; i < json_array_size(names) && error == ERR_OK; i++) {
        const char *name = json_string_value(json_array_get(names, i));
        uint32_t number = 0;
        if (!database_parse_name(name, &number) || keyspace_list_find(&list, name) != NULL)
            continue;
        const struct keyspace_entry *holder = keyspace_list_find_database(&list, number);
        error = holder == NULL ? keyspace_create_database(client, &list, number, detail)
                               : errmsg_set(detail, ERR_NOT_FOUND,
                                            "keyspace '%s' does not exist; database %u is the "
                                            "keyspace '%.64s'",
                                            name, (unsigned)number, holder->name);
    }
    keyspace_list_release(&list);
    return error;
}

enum exit_code tokens_create_command(struct session *session)
{
    struct errmsg detail = {0};
    json_t *answer = NULL;
    json_t *body = request_body(session);
    if (body == NULL)
        return session_usage(session, "the name and the prefix must be valid UTF-8");
    const char *password_file = session->options.text[OPTION_PASSWORD_FILE];
    enum err e = password_file != NULL ? add_password(body, password_file, &detail) : ERR_OK;
    if (e == ERR_OK)
        e = create_scoped_databases(&session->client, json_object_get(body, "keyspaces"), &detail);
    if (e == ERR_OK)
        e = client_ask_json(&session->client, METHOD_POST, tokens_path, body, &answer, &detail);
    json_decref(body);
    if (e != ERR_OK)
        return session_fail(session, e, &detail);
    if (session->output.json)
        output_json(json_incref(answer));
    else
        print_created(answer);
    json_decref(answer);
    return session_finish(session);
}

// --- revoke

enum exit_code tokens_revoke_command(struct session *session)
{
    struct errmsg detail = {0};
    struct buf path;
    buf_init(&path, 4096);
    buf_append_format(&path, "%s/", tokens_path);
    percent_append(&path, slice_of_text(session->words[0]));
    buf_append_u8(&path, 0);
    enum err e = path.overflown ? errmsg_set(&detail, ERR_TOO_LARGE,
                                             "the token name is too long: the limit is %d bytes",
                                             PERMIT_NAME_BYTES_MAX)
                                : client_ask_json(&session->client, METHOD_DELETE,
                                                  (const char *)path.bytes, NULL, NULL, &detail);
    buf_release(&path);
    if (e != ERR_OK)
        return session_fail(session, e, &detail);
    if (session->output.json)
        output_json(json_pack("{ss ss}", "status", "success", "name", session->words[0]));
    else
        printf("revoked the token %s\n", session->words[0]);
    return session_finish(session);
}
