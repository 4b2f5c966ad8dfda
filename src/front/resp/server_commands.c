// Server commands: COMMAND, CONFIG, TIME, WAIT and related ones.
#include "base/integer.h"
#include "core/command/glob.h"
#include "front/resp/handlers.h"

#include <stdio.h>

enum { NUMBER_BYTES = 24 };

// --- COMMAND

static void write_command(struct writer *out, const struct command *command)
{
    bool writes = (command->flags & COMMAND_WRITES) != 0;
    bool reads = (command->flags & COMMAND_READS) != 0;
    writer_array(out, 10);
    writer_text(out, command->name);
    writer_integer(out, command->arity);
    writer_array(out, writes || reads);
    if (writes || reads)
        writer_status(out, writes ? "write" : "readonly");
    writer_integer(out, command->first_key);
    writer_integer(out, command->last_key);
    writer_integer(out, command->key_step);
    // Empty arrays for the ACL categories, tips, key specifications and subcommands.
    for (int i = 0; i < 4; i++)
        writer_array(out, 0);
}

static void write_all_commands(struct writer *out)
{
    writer_array(out, command_count);
    for (size_t i = 0; i < command_count; i++)
        write_command(out, &commands[i]);
}

static void command_count_all(struct client *client)
{
    writer_integer(&client->out, (int64_t)command_count);
}

static void command_info(struct client *client)
{
    size_t count = client_argument_count(client);
    if (count == 2) {
        write_all_commands(&client->out);
        return;
    }
    writer_array(&client->out, count - 2);
    for (size_t i = 2; i < count; i++) {
        const struct command *command = commands;
        while (command < commands + command_count && !client_argument_is(client, i, command->name))
            command++;
        if (command < commands + command_count)
            write_command(&client->out, command);
        else
            writer_null(&client->out);
    }
}

static void command_list(struct client *client)
{
    writer_array(&client->out, command_count);
    for (size_t i = 0; i < command_count; i++)
        writer_text(&client->out, commands[i].name);
}

void handle_command(struct client *client)
{
    static const struct command table[] = {
        {.name = "count", .arity = 2, .handle = command_count_all},
        {.name = "docs", .arity = -2, .handle = handle_command_docs},
        {.name = "info", .arity = -2, .handle = command_info},
        {.name = "list", .arity = 2, .handle = command_list},
        {.name = NULL},
    };
    if (client_argument_count(client) > 1) {
        commands_execute_sub(client, "command", table);
        return;
    }
    write_all_commands(&client->out);
}

// --- CONFIG

struct setting {
    const char *name;
    const char *value;
};

static bool is_asked(const struct client *client, const struct setting *setting)
{
    for (size_t i = 2; i < client_argument_count(client); i++)
        if (glob_matches(client_argument(client, i), slice_of_text(setting->name)))
            return true;
    return false;
}

static void config_get(struct client *client)
{
    char clients_max[NUMBER_BYTES];
    char databases[NUMBER_BYTES];
    char argument_bytes_max[NUMBER_BYTES];
    const struct cluster_map *map = host_map(client->resp->host);
    snprintf(databases, sizeof databases, "%u", map == NULL ? 1 : databases_end(map));
    snprintf(clients_max, sizeof clients_max, "%u", client->resp->clients_max);
    snprintf(argument_bytes_max, sizeof argument_bytes_max, "%d", COMMAND_ARGUMENT_BYTES_MAX);
    const struct setting settings[] = {
        {"appendonly", "yes"},
        {"cluster-enabled", client->finds_nodes ? "yes" : "no"},
        {"databases", databases},
        {"maxclients", clients_max},
        {"maxmemory", "0"},
        {"maxmemory-policy", "noeviction"},
        {"notify-keyspace-events", client->resp->topics.notices},
        {"proto-max-bulk-len", argument_bytes_max},
        {"save", ""},
        {"timeout", "0"},
    };
    enum { SETTINGS = sizeof settings / sizeof settings[0] };
    size_t count = 0;
    for (int i = 0; i < SETTINGS; i++)
        count += is_asked(client, &settings[i]);
    writer_map(&client->out, count);
    for (int i = 0; i < SETTINGS; i++) {
        if (!is_asked(client, &settings[i]))
            continue;
        writer_text(&client->out, settings[i].name);
        writer_text(&client->out, settings[i].value);
    }
}

static void config_set(struct client *client)
{
    struct slice value = client_argument(client, 3);
    if (!commands_allow(client, "config|set", ROLE_ADMIN))
        return;
    if (!client_argument_is(client, 2, "notify-keyspace-events"))
        writer_error(
            &client->out,
            "ERR only notify-keyspace-events can be set: other settings are brusiod options");
    else if (topics_set_notices(&client->resp->topics, value))
        writer_status(&client->out, "OK");
    else
        writer_error(&client->out, "ERR CONFIG SET failed (possibly related to argument "
                                   "'notify-keyspace-events') - Invalid event class character. Use "
                                   "'Ag$lshzxeKEtmdn'.");
}

void handle_config(struct client *client)
{
    static const struct command table[] = {
        {.name = "get", .arity = -3, .handle = config_get},
        {.name = "set", .arity = 4, .handle = config_set},
        {.name = NULL},
    };
    commands_execute_sub(client, "config", table);
}

// --- features that brusio lacks, which report empty results

static void answer_none(struct client *client)
{
    writer_array(&client->out, 0);
}

static void answer_zero(struct client *client)
{
    writer_integer(&client->out, 0);
}

void handle_latency(struct client *client)
{
    static const struct command table[] = {
        {.name = "history", .arity = 3, .handle = answer_none},
        {.name = "latest", .arity = 2, .handle = answer_none},
        {.name = "reset", .arity = -2, .handle = answer_zero},
        {.name = NULL},
    };
    commands_execute_sub(client, "latency", table);
}

void handle_module(struct client *client)
{
    static const struct command table[] = {
        {.name = "list", .arity = 2, .handle = answer_none},
        {.name = NULL},
    };
    commands_execute_sub(client, "module", table);
}

void handle_slowlog(struct client *client)
{
    static const struct command table[] = {
        {.name = "get", .arity = -2, .handle = answer_none},
        {.name = "len", .arity = 2, .handle = answer_zero},
        {.name = NULL},
    };
    commands_execute_sub(client, "slowlog", table);
}

// --- TIME and WAIT

void handle_time(struct client *client)
{
    const struct clock *clock = &client->resp->clock;
    uint64_t now_ms = clock->ops->wall_ms(clock->self);
    char text[NUMBER_BYTES];
    writer_array(&client->out, 2);
    snprintf(text, sizeof text, "%llu", (unsigned long long)(now_ms / 1000));
    writer_text(&client->out, text);
    snprintf(text, sizeof text, "%llu", (unsigned long long)(now_ms % 1000 * 1000));
    writer_text(&client->out, text);
}

// Replication is synchronous, so WAIT never blocks. It replies with the number of other live
// replicas that are guaranteed to have every acknowledged write.
void handle_wait(struct client *client)
{
    struct request request = {0};
    int64_t wanted = 0;
    int64_t timeout_ms = 0;
    if (!integer_read(client_argument(client, 1), &wanted)) {
        client_fail(client, ERR_NOT_INTEGER);
        return;
    }
    if (!integer_read(client_argument(client, 2), &timeout_ms) || timeout_ms < 0) {
        writer_error(&client->out, timeout_ms < 0
                                       ? "ERR timeout is negative"
                                       : "ERR timeout is not an integer or out of range");
        return;
    }
    if (!client_keyspace(client, &request))
        return;
    const struct cluster_map *map = host_map(client->resp->host);
    const struct map_keyspace *keyspace = cluster_map_keyspace(map, request.keyspace);
    unsigned least = keyspace == NULL ? 0 : NODES_MAX; // optimistic writes wait for no replica
    for (unsigned i = 0; keyspace != NULL && i < keyspace->set_count; i++) {
        unsigned count = node_set_count(keyspace->sets[i].in_sync & cluster_map_live(map));
        least = count < least ? count : least;
    }
    writer_integer(&client->out, least > 0 ? least - 1 : 0);
}
