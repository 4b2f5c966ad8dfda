#include "front/resp/keys/script_gateway.h"

#include "core/command/function_commands.h"
#include "core/command/function_lookup.h"
#include "core/command/help.h"
#include "core/command/script_store.h"
#include "front/resp/keys/batch.h"
#include "front/resp/keys/transaction.h"
#include "front/resp/topology/routes.h"

enum { CHANGE_WORDS_MAX = 4 }; // as in FUNCTION LOAD REPLACE code

// Runs a SCRIPT or FUNCTION command in the keyspace `default`, which holds the scripts and
// libraries of all databases.
static void ask_store(struct client *client, struct arguments arguments, client_respond *respond)
{
    struct slice action = arguments.items[1];
    struct buf program;
    buf_init(&program, RUN_BYTES_MAX);
    program_append_header(&program, &(struct program_header){.version = client->out.version,
                                                             .caller = client_caller(client)});
    program_append_command(&program, arguments);
    struct request request = {.kind = REQUEST_RUN,
                              .keyspace = SCRIPT_STORE_KEYSPACE,
                              .slot = SCRIPT_STORE_SLOT,
                              .run.for_primary =
                                  !argument_is(action, "show") && !argument_is(action, "exists"),
                              .value = buf_slice(&program)};
    if (program.overflown)
        respond(client, 0, &(struct reply){.error = ERR_TOO_LARGE});
    else
        client_submit_unscoped(client, &request, respond);
    buf_release(&program);
}

static enum err read_result(const struct reply *reply, struct result *result)
{
    struct cursor in = cursor_of(reply->value);
    if (reply->error != ERR_OK)
        return reply->error;
    if (!result_next(&in, result))
        return ERR_UNKNOWN;
    return result->kind == RESULT_FAILED ? (enum err)result->body.bytes[0] : ERR_OK;
}

// --- attachments

// Returns the contents of a bulk string, or nothing for another reply.
static struct slice bulk_contents(struct slice reply)
{
    const uint8_t *line_end = memchr(reply.bytes, '\n', reply.length);
    if (!slice_begins(reply, slice_of_text("$")) || line_end == NULL)
        return slice_of(NULL, 0);
    size_t start = (size_t)(line_end + 1 - reply.bytes);
    return slice_of(line_end + 1, reply.length >= start + 2 ? reply.length - start - 2 : 0);
}

// Receives the result of fetching or storing a script's body, and passes it to the waiting command.
// If the script store stays unavailable, EVALSHA replies NOSCRIPT, FCALL fails, and EVAL runs
// without storing its script.
static void respond_attachment(struct client *client, unsigned place, const struct reply *reply)
{
    struct result result;
    (void)place;
    enum err error = read_result(reply, &result);
    if (client_dismiss_for(client, error))
        return;
    bool has_reply = error == ERR_OK && result.body.length > 0;
    batch_attach(client->batch, has_reply ? bulk_contents(result.body) : slice_of(NULL, 0));
}

static void supply_function(struct client *client, struct slice query)
{
    const struct slice words[] = {slice_of_text("function"), slice_of_text("show"), query};
    ask_store(client, (struct arguments){words, 3}, respond_attachment);
}

static void supply_script(struct client *client, struct slice name)
{
    struct sha1_hex digest;
    struct slice body;
    bool is_digest = sha1_hex_parse(name, &digest);
    const struct slice words[] = {slice_of_text("script"),
                                  slice_of_text(is_digest ? "show" : "keep"), name};
    if (is_digest && transaction_find_script(client, &digest, &body))
        batch_attach(client->batch, body);
    else
        ask_store(client, (struct arguments){words, 3}, respond_attachment);
}

void script_gateway_supply(struct client *client)
{
    struct slice name = buf_slice(&client->batch->missing);
    (function_lookup_is_query(name) ? supply_function : supply_script)(client, name);
}

// --- SCRIPT and FUNCTION

static void respond_script(struct client *client, unsigned place, const struct reply *reply)
{
    struct result result;
    enum err error = read_result(reply, &result);
    (void)place;
    if (error != ERR_OK) {
        client_fail(client, error);
        return;
    }
    writer_reply(&client->out, result.body);
    buf_append_slice(&client->batch->messages, result.messages);
}

static void handle_script(struct client *client)
{
    uint32_t keyspace = 0;
    if (client_keyspace(client, &keyspace))
        ask_store(client, client->arguments, respond_script);
}

// A Redis Cluster client sends a change of the libraries to every master, but the masters share one
// store. Returns the subcommand that also succeeds if another master has already made the change,
// or NULL if the client's own subcommand applies.
static const char *find_idempotent_form(const struct client *client)
{
    struct routes routes;
    if (!client_finds_nodes(client) || !routes_find(client, &routes) ||
        node_set_count(routes.owners) < 2)
        return NULL;
    return client_argument_is(client, 1, "load")      ? "ensure-loaded"
           : client_argument_is(client, 1, "restore") ? "ensure-restored"
           : client_argument_is(client, 1, "delete")  ? "ensure-deleted"
                                                      : NULL;
}

static void handle_function(struct client *client)
{
    const char *subcommand = find_idempotent_form(client);
    size_t count = client_argument_count(client);
    struct slice words[CHANGE_WORDS_MAX];
    if (subcommand == NULL || count > CHANGE_WORDS_MAX) {
        handle_script(client);
        return;
    }
    memcpy(words, client->arguments.items, count * sizeof *words);
    words[1] = slice_of_text(subcommand);
    ask_store(client, (struct arguments){words, count}, respond_script);
}

// KILL never finds a running script. Scripts are stopped automatically at their time limit,
// and the node runs no other command while one is executing.
static void handle_kill(struct client *client)
{
    writer_error(&client->out, "NOTBUSY No scripts in execution right now.");
}

static const struct command subcommands[] = {
    {"script|exists", NULL, -3, SCRIPTED, .serve = handle_script, .syntax = "sha1 [sha1 ...]",
     .summary = "Report whether scripts are stored"},
    {"script|flush", NULL, -2, SCRIPTED | UNSCOPED, .serve = handle_script,
     .syntax = "[ASYNC|SYNC]", .summary = "Remove all stored scripts"},
    {"script|kill", NULL, 2, SCRIPTED, .serve = handle_kill, .syntax = "",
     .summary = "Report that no script is running"},
    {"script|load", NULL, 3, SCRIPTED, .serve = handle_script, .syntax = "script",
     .summary = "Store a script for EVALSHA on all nodes"},
    {"script|show", NULL, 3, SCRIPTED, .serve = handle_script, .syntax = "sha1",
     .summary = "Return the text of a stored script"},
    HELP_SUBCOMMAND("script"),
    {0},
};

// clang-format off
static const struct command function_subcommands[] = {
#define X(name, arity, flags, arguments, purpose) \
    {"function|" #name, NULL, arity, flags, .serve = handle_function, .syntax = (arguments), \
     .summary = (purpose)},
    FUNCTION_SUBCOMMANDS(X)
#undef X
    {"function|kill", NULL, 2, SCRIPTED, .serve = handle_kill, .syntax = "",
     .summary = "Report that no function is running"},
    HELP_SUBCOMMAND("function"),
    {0},
};
// clang-format on

const struct command script_gateway_commands[] = {
    {"function", NULL, -2, SCRIPTED, .syntax = "", .summary = "Manage libraries of Lua functions",
     .subcommands = function_subcommands},
    {"script", NULL, -2, SCRIPTED, .syntax = "", .summary = "Manage stored Lua scripts",
     .subcommands = subcommands},
    {0},
};
