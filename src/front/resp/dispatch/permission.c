#include "front/resp/dispatch/permission.h"

#include "front/resp/admin/config.h"
#include "front/resp/connection/client_socket.h"
#include "front/resp/pubsub/topics.h"
#include "front/resp/topology/routes.h"
#include "redis_format/acl_commands.h"

#include <stdio.h>

enum { REFUSAL_BYTES = 128 };

// Redis commands that Brusio does not support, with the reason for each. Libraries probe for
// optional commands, and fall back only after "unknown command".
static const struct unsupported {
    const char *name;
    bool is_optional;
    const char *why;
} unsupported[] = {
    {"bgrewriteaof", true, "the write-ahead log is truncated automatically"},
    {"move", false, "commands cannot span databases"},
    {"swapdb", false, "commands cannot span databases"},
};

static void write_unsupported(struct client *client, const struct unsupported *command)
{
    struct slice typed = client_argument(client, 0);
    if (command->is_optional)
        writer_error(&client->out, "ERR unknown command '%.*s': %s", (int)typed.length,
                     (const char *)typed.bytes, command->why);
    else
        writer_error(&client->out, "ERR '%s' is not supported yet: %s", command->name,
                     command->why);
}

const struct command *permission_find_command(struct client *client)
{
    const struct command_table *table = &client->resp->commands.table;
    struct writer *out = &client->out;
    size_t mark = writer_mark(out);
    const struct command *command = command_resolve(table, client->arguments, out);
    if (client_must_log_in(client)) {
        const struct command *named = command_table_find(table, client_argument(client, 0));
        if (named != NULL && (named->flags & NO_AUTH) != 0)
            return command;
        writer_rewind(out, mark);
        client_demand_login(client, client_argument_is(client, 0, "sentinel")
                                        ? "NOAUTH Authentication required. Set the client's "
                                          "sentinel password to a token."
                                        : "NOAUTH Authentication required.");
        return NULL;
    }
    for (size_t i = 0; command == NULL && i < sizeof unsupported / sizeof unsupported[0]; i++) {
        if (!client_argument_is(client, 0, unsupported[i].name))
            continue;
        writer_rewind(out, mark);
        write_unsupported(client, &unsupported[i]);
    }
    return command;
}

// Returns whether all keys of the command are within the token's scope. This is checked before the
// command starts, so that a refused command changes nothing.
static bool is_in_scope(const struct client *client, const struct command *command)
{
    if (!permit_is_limited(&client->access.permit))
        return true;
    struct key_iterator keys = command_keys(command, client->arguments);
    uint32_t keyspace = client_keyspace_id(client);
    struct slice key;
    while (key_iterator_next(&keys, &key))
        if (!access_has_key(&client->access, keyspace, key))
            return false;
    return (command->flags & UNSCOPED) == 0;
}

// Returns whether a member of the cluster may still run a release that lacks the command.
static bool awaits_upgrade(const struct client *client, const struct command *command)
{
    if (command->level <= LEVEL_OLDEST)
        return false;
    const struct cluster_map *map = host_map(client->resp->host);
    return map != NULL && !cluster_map_speaks(map, command->level);
}

static bool needs_connection(const struct command *command)
{
    static const char *const names[] = {"auth", "monitor", "sync", "client|reply",
                                        "client|tracking"};
    for (size_t i = 0; i < sizeof names / sizeof *names; i++)
        if (strcmp(command->name, names[i]) == 0)
            return true;
    return command->serve != NULL && (command->flags & SUBSCRIBER) != 0;
}

// The exceptions to the role that a command needs.
static bool is_open_to_writer(const struct client *client, const struct command *command)
{
    if (!role_includes(client->access.permit.role, ROLE_WRITE))
        return false;
    if (strcmp(command->name, "shutdown") == 0)
        return client->access.is_anonymous && client->resp->settings.has_open_shutdown;
    return strcmp(command->name, "config|set") == 0 && config_asks_for_current_events(client);
}

enum permission permission_check(const struct client *client, const struct command *command)
{
    const struct permit *permit = &client->access.permit;
    if (client_is_subscriber(client) && (command->flags & SUBSCRIBER) == 0)
        return REFUSED_SUBSCRIBER;
    if (client_is_http(client) && needs_connection(command))
        return REFUSED_HTTP;
    if ((command->flags & NO_AUTH) != 0)
        return PERMITTED;
    if (client->port == PORT_SENTINEL && (command->flags & DISCOVERY) == 0)
        return REFUSED_PORT;
    if (client->port == PORT_SENTINEL && (command->flags & ADMINISTERS) == 0)
        return PERMITTED;
    if (permit->denies_commands && acl_commands_deny(&permit->denied, command->name))
        return REFUSED_RULES;
    if (!role_includes(permit->role, command_role(command)) && !is_open_to_writer(client, command))
        return REFUSED_ROLE;
    if ((command->flags & SCRIPTED) != 0 && !permit_allows_scripts(permit))
        return REFUSED_SCRIPTS;
    if (permit->denies_flush && command_is_flush(command))
        return REFUSED_FLUSH;
    if (!is_in_scope(client, command))
        return REFUSED_SCOPE;
    if (awaits_upgrade(client, command))
        return REFUSED_VERSION;
    return client_finds_nodes(client) && routes_redirect(client, command, NULL) ? REFUSED_MOVED
                                                                                : PERMITTED;
}

static void refuse_role(struct client *client, const struct command *command)
{
    struct caller caller = client_caller(client);
    char what[REFUSAL_BYTES];
    snprintf(what, sizeof what, "the Redis command %s requires the role %s, but the token has %s",
             command->name, role_name(command_role(command)), role_name(caller.role));
    client_log_refusal(client, what);
    (void)command_is_allowed(command, client->arguments, &caller, &client->out);
}

static void refuse_by_rules(struct client *client, const struct command *command)
{
    struct caller caller = client_caller(client);
    char what[REFUSAL_BYTES];
    snprintf(what, sizeof what, "the token's rules deny the Redis command %s", command->name);
    client_log_refusal(client, what);
    (void)command_passes_rules(command->name, &caller, &client->out);
}

static void refuse_flush(struct client *client, const struct command *command)
{
    struct caller caller = client_caller(client);
    client_log_refusal(client, "the token may not flush databases");
    (void)command_is_allowed(command, client->arguments, &caller, &client->out);
}

void permission_refuse(struct client *client, const struct command *command,
                       enum permission refusal)
{
    switch (refusal) {
    case PERMITTED:
        break;
    case REFUSED_SUBSCRIBER:
        writer_error(&client->out,
                     "ERR Can't execute '%s': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT "
                     "/ RESET are allowed in this context",
                     command->name);
        break;
    case REFUSED_PORT:
        writer_error(&client->out,
                     "ERR unknown command '%s': this is a Sentinel port, so ask it for the master",
                     command->name);
        break;
    case REFUSED_HTTP:
        writer_error(&client->out, "ERR '%s' is not available over HTTP: connect to a Redis port",
                     command->name);
        break;
    case REFUSED_ROLE:
        if (client_has_token(client))
            refuse_role(client, command);
        else
            writer_error(&client->out, "NOAUTH Authentication required.");
        break;
    case REFUSED_RULES:
        refuse_by_rules(client, command);
        break;
    case REFUSED_FLUSH:
        refuse_flush(client, command);
        break;
    case REFUSED_SCRIPTS:
        client_log_refusal(client, "the token may not run scripts");
        writer_error(&client->out,
                     "NOPERM User %s has no permissions to run the '%s' command: it needs a token "
                     "that was created with --scripts",
                     access_name(&client->access), command->name);
        break;
    case REFUSED_SCOPE:
        client_refuse_scope(client);
        break;
    case REFUSED_VERSION:
        writer_error(&client->out, "ERR '%s' is not available yet: %s", command->name,
                     err_sentence(ERR_NOT_YET));
        break;
    case REFUSED_MOVED:
        (void)routes_redirect(client, command, &client->out);
        break;
    }
}
