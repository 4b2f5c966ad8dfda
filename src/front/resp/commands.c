#include "front/resp/commands.h"

#include "base/text.h"
#include "front/resp/handlers.h"
#include "front/resp/routes.h"
#include "front/resp/transaction.h"

#include <stdio.h>
#include <stdlib.h>

enum {
    NAME_BYTES_MAX = 32,
    ECHOED_BYTES_MAX = 128, // how much of an unknown command an error message quotes
    REFUSAL_BYTES = 128,
    R = COMMAND_READS,
    W = COMMAND_WRITES,
    OPEN = COMMAND_OPEN,
    ALWAYS = COMMAND_ALWAYS,
    SUB = COMMAND_SUBSCRIBER,
    POSTS = COMMAND_POSTS,
    ALL = COMMAND_ALL,
    ALONE = COMMAND_ALONE,
};

const struct command commands[] = {
    {"append", 3, W, 1, 1, 1, handle_append},
    {"asking", 1, 0, 0, 0, 0, handle_asking},
    {"auth", -2, OPEN, 0, 0, 0, handle_auth},
    {"client", -2, 0, 0, 0, 0, handle_client},
    {"cluster", -2, 0, 0, 0, 0, handle_clustering},
    {"command", -1, 0, 0, 0, 0, handle_command},
    {"config", -2, 0, 0, 0, 0, handle_config},
    {"copy", -3, W, 1, 2, 1, handle_copy},
    {"dbsize", 1, R | ALONE, 0, 0, 0, handle_dbsize},
    {"decr", 2, W, 1, 1, 1, handle_decr},
    {"decrby", 3, W, 1, 1, 1, handle_decrby},
    {"del", -2, W, 1, -1, 1, handle_del},
    {"delex", -2, W, 1, 1, 1, handle_delex},
    {"delifeq", 3, W, 1, 1, 1, handle_delifeq},
    {"discard", 1, ALWAYS, 0, 0, 0, handle_discard},
    {"dump", 2, R, 1, 1, 1, handle_dump},
    {"echo", 2, 0, 0, 0, 0, handle_echo},
    {"exec", 1, ALWAYS, 0, 0, 0, handle_exec},
    {"exists", -2, R, 1, -1, 1, handle_exists},
    {"expire", -3, W, 1, 1, 1, handle_expire},
    {"expireat", -3, W, 1, 1, 1, handle_expireat},
    {"expiretime", 2, R, 1, 1, 1, handle_expiretime},
    {"flushall", -1, W | ALONE, 0, 0, 0, handle_flushall},
    {"flushdb", -1, W | ALONE, 0, 0, 0, handle_flushdb},
    {"get", 2, R, 1, 1, 1, handle_get},
    {"getdel", 2, W, 1, 1, 1, handle_getdel},
    {"getex", -2, W, 1, 1, 1, handle_getex},
    {"getrange", 4, R, 1, 1, 1, handle_getrange},
    {"getset", 3, W, 1, 1, 1, handle_getset},
    {"hello", -1, OPEN, 0, 0, 0, handle_hello},
    {"incr", 2, W, 1, 1, 1, handle_incr},
    {"incrby", 3, W, 1, 1, 1, handle_incrby},
    {"incrbyfloat", 3, W, 1, 1, 1, handle_incrbyfloat},
    {"info", -1, 0, 0, 0, 0, handle_info},
    {"keys", 2, R | ALONE, 0, 0, 0, handle_keys},
    {"latency", -2, 0, 0, 0, 0, handle_latency},
    {"lcs", -3, R, 1, 2, 1, handle_lcs},
    {"memory", -2, R, 2, 2, 1, handle_memory},
    {"mget", -2, R, 1, -1, 1, handle_mget},
    {"module", -2, 0, 0, 0, 0, handle_module},
    {"mset", -3, W, 1, -1, 2, handle_mset},
    {"msetnx", -3, W, 1, -1, 2, handle_msetnx},
    {"multi", 1, ALWAYS, 0, 0, 0, handle_multi},
    {"object", -2, R, 2, 2, 1, handle_object},
    {"persist", 2, W, 1, 1, 1, handle_persist},
    {"pexpire", -3, W, 1, 1, 1, handle_pexpire},
    {"pexpireat", -3, W, 1, 1, 1, handle_pexpireat},
    {"pexpiretime", 2, R, 1, 1, 1, handle_pexpiretime},
    {"ping", -1, SUB, 0, 0, 0, handle_ping},
    {"psetex", 4, W, 1, 1, 1, handle_psetex},
    {"psubscribe", -2, SUB | ALONE | ALL, 0, 0, 0, handle_psubscribe},
    {"pttl", 2, R, 1, 1, 1, handle_pttl},
    {"publish", 3, POSTS | ALL, 0, 0, 0, handle_publish},
    {"pubsub", -2, ALL, 0, 0, 0, handle_pubsub},
    {"punsubscribe", -1, SUB | ALONE, 0, 0, 0, handle_punsubscribe},
    {"quit", -1, OPEN | ALWAYS | SUB, 0, 0, 0, handle_quit},
    {"randomkey", 1, R | ALONE, 0, 0, 0, handle_randomkey},
    {"readonly", 1, 0, 0, 0, 0, handle_readonly},
    {"readwrite", 1, 0, 0, 0, 0, handle_readwrite},
    {"rename", 3, W, 1, 2, 1, handle_rename},
    {"renamenx", 3, W, 1, 2, 1, handle_renamenx},
    {"reset", 1, OPEN | ALWAYS | SUB, 0, 0, 0, handle_reset},
    {"restore", -4, W, 1, 1, 1, handle_restore},
    {"scan", -2, R | ALONE, 0, 0, 0, handle_scan},
    {"select", 2, ALONE, 0, 0, 0, handle_select},
    {"set", -3, W, 1, 1, 1, handle_set},
    {"setex", 4, W, 1, 1, 1, handle_setex},
    {"setnx", 3, W, 1, 1, 1, handle_setnx},
    {"setrange", 4, W, 1, 1, 1, handle_setrange},
    {"slowlog", -2, 0, 0, 0, 0, handle_slowlog},
    {"strlen", 2, R, 1, 1, 1, handle_strlen},
    {"subscribe", -2, SUB | ALONE | ALL, 0, 0, 0, handle_subscribe_to},
    {"substr", 4, R, 1, 1, 1, handle_getrange},
    {"time", 1, 0, 0, 0, 0, handle_time},
    {"touch", -2, R, 1, -1, 1, handle_exists},
    {"ttl", 2, R, 1, 1, 1, handle_ttl},
    {"type", 2, R, 1, 1, 1, handle_type},
    {"unlink", -2, W, 1, -1, 1, handle_del},
    {"unsubscribe", -1, SUB | ALONE, 0, 0, 0, handle_unsubscribe_from},
    {"unwatch", 1, 0, 0, 0, 0, handle_unwatch},
    {"wait", 3, 0, 0, 0, 0, handle_wait},
    {"watch", -2, ALWAYS, 1, -1, 1, handle_watch_keys},
};
const size_t command_count = sizeof commands / sizeof commands[0];

// Redis commands that brusio does not support, with the reason for each.
struct refusal {
    const char *names; // each name is surrounded by spaces
    const char *why;
};

static const struct refusal refusals[] = {
    {" move swapdb ", "commands cannot span databases"},
    {" waitaof ",
     "with `durability = commit` on every node, a write is on disk before it is acknowledged"},
};

static int compare(const void *name, const void *entry)
{
    return strcmp(name, ((const struct command *)entry)->name);
}

// Copies argument `i` in lowercase. A long argument is truncated, but stays longer than any command
// name, so it cannot match one.
static void take_name(const struct client *client, size_t i, char out[NAME_BYTES_MAX])
{
    struct slice text = client_argument(client, i);
    size_t length = text.length < NAME_BYTES_MAX - 1 ? text.length : NAME_BYTES_MAX - 1;
    for (size_t at = 0; at < length; at++)
        out[at] = (char)text_lower(text.bytes[at]);
    out[length] = '\0';
}

static void refuse_unknown(struct client *client)
{
    char name[NAME_BYTES_MAX];
    take_name(client, 0, name);
    char sought[NAME_BYTES_MAX + 2];
    snprintf(sought, sizeof sought, " %s ", name);
    for (size_t i = 0; i < sizeof refusals / sizeof refusals[0]; i++) {
        if (strstr(refusals[i].names, sought) != NULL) {
            writer_error(&client->out, "ERR '%s' is not supported yet: %s", name, refusals[i].why);
            return;
        }
    }
    struct buf begin;
    struct slice text = client_argument(client, 0);
    int length = (int)(text.length < ECHOED_BYTES_MAX ? text.length : ECHOED_BYTES_MAX);
    buf_init(&begin, 4 * ECHOED_BYTES_MAX);
    for (size_t i = 1; i < client_argument_count(client) && begin.length < ECHOED_BYTES_MAX; i++) {
        struct slice word = client_argument(client, i);
        size_t room = ECHOED_BYTES_MAX - begin.length;
        buf_append_format(&begin, "'%.*s' ", (int)(word.length < room ? word.length : room),
                          (const char *)word.bytes);
    }
    writer_error(&client->out, "ERR unknown command '%.*s', with args beginning with: %.*s", length,
                 (const char *)text.bytes, (int)begin.length,
                 begin.length > 0 ? (const char *)begin.bytes : "");
    buf_release(&begin);
}

static bool has_arity(const struct client *client, const struct command *command)
{
    size_t count = client_argument_count(client);
    return command->arity > 0 ? count == (size_t)command->arity : count >= (size_t)-command->arity;
}

bool commands_allow(struct client *client, const char *name, enum role needed)
{
    const char *role = role_name(client->access.permit.role);
    char what[REFUSAL_BYTES];
    if (role_includes(client->access.permit.role, needed))
        return true;
    snprintf(what, sizeof what, "the Redis command %s requires the role %s, but the token has %s",
             name, role_name(needed), role);
    resp_log_refusal(client->resp, client->socket, access_name(&client->access), what);
    writer_error(&client->out,
                 "NOPERM User %s has no permissions to run the '%s' command: it needs a token with "
                 "the role %s, and this one has the role %s",
                 access_name(&client->access), name, role_name(needed), role);
    return false;
}

void commands_refuse_scope(struct client *client)
{
    resp_log_refusal(client->resp, client->socket, access_name(&client->access),
                     REFUSAL_OUT_OF_SCOPE);
    client_fail(client, ERR_FORBIDDEN);
}

static bool has_all_keys(const struct client *client, const struct command *command)
{
    int64_t count = (int64_t)client_argument_count(client);
    int64_t last = command->last_key < 0 ? count + command->last_key : command->last_key;
    for (int64_t i = command->first_key; i > 0 && i <= last && i < count; i += command->key_step)
        if (!access_has_key(&client->access, client->database, client_argument(client, (size_t)i)))
            return false;
    return true;
}

// Checks the token's role and scope, and replies with NOPERM if they do not allow the command. All
// keys of a write are checked before it starts, so that a refused command changes nothing.
// client_ask checks the keys of other commands.
static bool is_allowed(struct client *client, const struct command *command)
{
    bool changes = (command->flags & (COMMAND_WRITES | COMMAND_POSTS)) != 0;
    if (!commands_allow(client, command->name, changes ? ROLE_WRITE : ROLE_READ))
        return false;
    if (!permit_is_limited(&client->access.permit) ||
        ((command->flags & ALL) == 0 && (!changes || has_all_keys(client, command))))
        return true;
    commands_refuse_scope(client);
    return false;
}

const struct command *commands_find(const struct client *client)
{
    char name[NAME_BYTES_MAX];
    if (client->recent != NULL && client_argument_is(client, 0, client->recent->name))
        return client->recent;
    take_name(client, 0, name);
    return bsearch(name, commands, command_count, sizeof commands[0], compare);
}

bool commands_may_join(const struct client *client)
{
    const struct command *command =
        client_argument_count(client) > 0 ? commands_find(client) : NULL;
    return command != NULL && has_arity(client, command) && command->first_key > 0 &&
           (command->flags & COMMAND_WRITES) != 0 && (command->flags & COMMAND_ALONE) == 0;
}

void commands_execute(struct client *client)
{
    const struct command *command = commands_find(client);
    bool is_good = command != NULL && has_arity(client, command);
    client->active_us = client->resp->run_us;
    if (command != NULL)
        client->recent = command;
    if (!client->has_token && (command == NULL || (command->flags & OPEN) == 0)) {
        writer_error(&client->out, "NOAUTH Authentication required.");
    } else if (command == NULL) {
        refuse_unknown(client);
    } else if (!is_good) {
        writer_error(&client->out, "ERR wrong number of arguments for '%s' command", command->name);
    } else if (client_is_subscriber(client) && (command->flags & SUB) == 0) {
        writer_error(&client->out,
                     "ERR Can't execute '%s': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT "
                     "/ RESET are allowed in this context",
                     command->name);
    } else if (((command->flags & OPEN) == 0 && !is_allowed(client, command)) ||
               routes_redirect(client, command)) {
        is_good = false; // the error reply has been written
    } else if (client_queues(client) && (command->flags & ALWAYS) == 0) {
        transaction_queue(client, command);
    } else {
        if (!transaction_joins(client))
            command->handle(client);
    }
    if (!is_good && client_queues(client))
        transaction_break(client);
}

void commands_execute_sub(struct client *client, const char *name, const struct command *table)
{
    char sub[NAME_BYTES_MAX];
    take_name(client, 1, sub);
    while (table->name != NULL && strcmp(table->name, sub) != 0)
        table++;
    struct slice typed = client_argument(client, 1);
    int length = (int)(typed.length < ECHOED_BYTES_MAX ? typed.length : ECHOED_BYTES_MAX);
    if (table->name == NULL)
        writer_error(&client->out, "ERR unknown subcommand '%.*s'. See docs/redis.md.", length,
                     (const char *)typed.bytes);
    else if (!has_arity(client, table))
        writer_error(&client->out, "ERR wrong number of arguments for '%s|%s' command", name, sub);
    else
        table->handle(client);
}
