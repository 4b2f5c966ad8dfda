#include "cli/commands/txn_command.h"

#include "base/transcode.h"
#include "cli/commands/json_result.h"
#include "cli/commands/outcome_commands.h"
#include "json/members.h"

#include <unistd.h>

static enum err read_input(const struct session *session, struct buf *out, struct errmsg *detail)
{
    const char *path = session->options.text[OPTION_FILE];
    const char *word = session->word_count > 0 ? session->words[0] : "-";
    if (path != NULL && strcmp(path, "-") != 0)
        return file_read(out, path, detail);
    if (strcmp(word, "-") == 0)
        return file_read_descriptor(out, STDIN_FILENO, "standard input", detail);
    buf_append_slice(out, slice_of_text(word));
    return ERR_OK;
}

static enum err parse(struct slice input, json_t **out, struct errmsg *detail)
{
    struct buf room;
    struct slice text;
    json_error_t error;
    if (input.length == 0)
        return errmsg_set(detail, ERR_INVALID, "the transaction is empty: give a JSON object");
    buf_init(&room, 2 * input.length);
    enum err e = transcode_text(input, TRANSCODE_UTF8, &room, &text, detail);
    if (e == ERR_OK) {
        *out = json_loadb((const char *)text.bytes, text.length,
                          JSON_REJECT_DUPLICATES | JSON_ALLOW_NUL, &error);
        if (*out == NULL)
            e = errmsg_set(detail, ERR_INVALID,
                           "the transaction is not valid JSON: %s (line %d, column %d)", error.text,
                           error.line, error.column);
        else if (!json_is_object(*out))
            e = errmsg_set(detail, ERR_INVALID, "the transaction must be a JSON object");
    }
    buf_release(&room);
    return e;
}

static enum err apply_options(struct session *session, json_t *body, struct errmsg *detail)
{
    const char *keyspace = session_keyspace(session);
    if (!members_have(body, "keyspace"))
        output_json_bytes(body, "keyspace", slice_of_text(keyspace));
    else if (options_have(&session->options, OPTION_KEYSPACE) &&
             !slice_equal(members_slice(body, "keyspace"), slice_of_text(keyspace)))
        return errmsg_set(detail, ERR_INVALID,
                          "the transaction names another keyspace than --keyspace");
    // The requests for the outcome go to the transaction's keyspace.
    if (json_is_string(json_object_get(body, "keyspace")))
        session->options.text[OPTION_KEYSPACE] =
            json_string_value(json_object_get(body, "keyspace"));
    if (options_have(&session->options, OPTION_STABLE))
        json_object_set_new(body, "view", json_string("stable"));
    return outcome_check_wait(session, detail);
}

// Replaces the reply's tentative outcome with the one that a written key has after --wait.
static enum err update_outcome(struct session *session, json_t *reply, struct errmsg *detail)
{
    const json_t *results = json_object_get(reply, "results");
    const char *version = json_string_value(json_object_get(reply, "version"));
    json_t *write = NULL;
    struct buf key;
    if (version == NULL || !options_have(&session->options, OPTION_WAIT))
        return ERR_OK;
    buf_init(&key, ANSWER_BYTES_MAX);
    for (size_t i = 0; i < json_array_size(results) && key.length == 0; i++)
        if (!slice_equal(members_slice(json_array_get(results, i), "op"), slice_of_text("get")))
            output_read_bytes(&key, json_array_get(results, i), "key");
    enum err e = outcome_wait(session, buf_slice(&key), version, &write, detail);
    json_object_set(reply, "outcome", json_object_get(write, "outcome"));
    if (members_have(write, "reason"))
        json_object_set(reply, "reason", json_object_get(write, "reason"));
    json_decref(write);
    buf_release(&key);
    return e;
}

static void print_txn_result(const json_t *result)
{
    bool existed = json_is_true(json_object_get(result, "existed"));
    struct slice op = members_slice(result, "op");
    bool reads = slice_equal(op, slice_of_text("get"));
    if (slice_equal(op, slice_of_text("put")))
        fputs(existed ? "updated\t" : "created\t", stdout);
    else if (existed)
        fputs(reads ? "found\t" : "deleted\t", stdout);
    else
        fputs("absent\t", stdout);
    json_result_print(result, "key");
    if (members_have(result, "etag")) {
        putchar('\t');
        json_result_print(result, "etag");
    }
    if (reads && existed) {
        putchar('\t');
        if (slice_equal(members_slice(result, "type"), slice_of_text("string"))) {
            json_result_print(result, "value");
        } else {
            putchar('(');
            json_result_print(result, "type");
            putchar(')');
        }
    }
    putchar('\n');
}

static enum exit_code txn_report(struct session *session, json_t *reply)
{
    const json_t *results = json_object_get(reply, "results");
    for (size_t i = 0; i < json_array_size(results); i++) {
        json_result_unquote_etag(json_array_get(results, i));
        if (!session->output.json)
            print_txn_result(json_array_get(results, i));
    }
    if (session->output.json)
        output_json(json_incref(reply));
    if (!session->output.json && members_have(reply, "outcome")) {
        json_result_print(reply, "outcome");
        putchar('\t');
        json_result_print(reply, "version");
        putchar('\n');
    }
    enum exit_code code = session_finish(session);
    if (code == EXIT_CODE_OK && members_have(reply, "outcome") &&
        (options_have(&session->options, OPTION_WAIT) ||
         slice_equal(members_slice(reply, "outcome"), slice_of_text("rejected"))))
        code = outcome_exit_code(reply);
    if (code != EXIT_CODE_OK || json_is_true(json_object_get(reply, "succeeded")))
        return code;
    if (!session->output.json)
        fprintf(stderr, "brusio: the condition if[%llu] failed, so \"then\" was not run\n",
                (unsigned long long)members_number(reply, "failed_condition"));
    return EXIT_CODE_CONDITION;
}

enum exit_code txn_command(struct session *session)
{
    if (options_have(&session->options, OPTION_FILE) == (session->word_count == 1))
        return session_usage(session, "give the transaction as JSON, - or --file FILE");
    struct errmsg detail = {0};
    struct buf input;
    json_t *body = NULL;
    json_t *reply = NULL;
    buf_init(&input, ANSWER_BYTES_MAX);
    enum err e = read_input(session, &input, &detail);
    if (e == ERR_OK)
        e = parse(buf_slice(&input), &body, &detail);
    if (e == ERR_OK)
        e = apply_options(session, body, &detail);
    if (e == ERR_OK)
        e = client_ask_json(&session->client, METHOD_POST, "/v1/txn", body, &reply, &detail);
    if (e == ERR_OK)
        e = update_outcome(session, reply, &detail);
    enum exit_code code =
        e == ERR_OK ? txn_report(session, reply) : session_fail(session, e, &detail);
    buf_release(&input);
    json_decref(body);
    json_decref(reply);
    return code;
}
