// COMMAND and its subcommands, which describe the supported commands to clients.
#include "core/command/help.h"
#include "front/resp/connection/client.h"

typedef void command_writer(struct client *client, const struct command *command);

// Writes all commands and returns their number.
static size_t write_all(struct client *client, command_writer *write)
{
    const struct command_table *table = &client->resp->commands.table;
    for (size_t i = 0; i < COMMAND_TABLE_SLOTS; i++)
        if (table->slots[i] != NULL)
            write(client, table->slots[i]);
    return table->count;
}

static const struct command *find_named(const struct client *client, size_t i)
{
    return command_table_find(&client->resp->commands.table, client_argument(client, i));
}

static const char *find_group(const struct command_family *families, const struct command *command)
{
    for (; families->group != NULL; families++)
        for (const struct command *row = families->commands; row->name != NULL; row++)
            if (row == command)
                return families->group;
    return NULL;
}

// --- COMMAND INFO

static void write_flags(struct client *client, const struct command *command)
{
    struct writer *out = &client->out;
    const char *group = find_group(client->resp->families, command);
    // Redis Cluster clients need this flag to route a command by its channel.
    bool is_pubsub = group != NULL && strcmp(group, "pubsub") == 0;
    static const struct {
        unsigned flag;
        const char *name;
    } names[] = {{WRITES, "write"}, {READS, "readonly"}, {GROWS, "denyoom"}, {BLOCKS, "blocking"}};
    unsigned flags =
        (command->flags & WRITES) != 0 ? command->flags & ~(unsigned)READS : command->flags;
    size_t mark = writer_mark(out);
    size_t count = 0;
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        if ((flags & names[i].flag) == 0)
            continue;
        writer_status(out, names[i].name);
        count++;
    }
    if (is_pubsub)
        writer_status(out, "pubsub");
    if (command->more_keys != NULL)
        writer_status(out, "movablekeys");
    writer_array_at(out, mark, count + is_pubsub + (command->more_keys != NULL));
}

static void write_info(struct client *client, const struct command *command)
{
    struct writer *out = &client->out;
    writer_array(out, 10);
    writer_text(out, command->name);
    writer_integer(out, command->arity);
    write_flags(client, command);
    writer_integer(out, command->keys.first);
    writer_integer(out, command->keys.last);
    writer_integer(out, command->keys.step);
    // Empty arrays for the ACL categories, tips, key specifications and subcommands.
    for (int i = 0; i < 4; i++)
        writer_array(out, 0);
}

static void command_info(struct client *client)
{
    size_t count = client_argument_count(client);
    size_t mark = writer_mark(&client->out);
    for (size_t i = 2; i < count; i++) {
        if (find_named(client, i) != NULL)
            write_info(client, find_named(client, i));
        else
            writer_null(&client->out);
    }
    writer_array_at(&client->out, mark, count > 2 ? count - 2 : write_all(client, write_info));
}

// --- COMMAND DOCS, which redis-cli uses for its help and hints

// Writes one command's entry for COMMAND DOCS. Instead of describing each argument, it reports the
// whole syntax string as the name of a single argument.
static void write_doc(struct client *client, const struct command *command)
{
    struct writer *out = &client->out;
    const char *group = find_group(client->resp->families, command);
    bool has_arguments = command->syntax[0] != '\0';
    writer_text(out, command->name);
    writer_map(out, 3 + (size_t)has_arguments);
    writer_text(out, "summary");
    writer_text(out, command->summary);
    writer_text(out, "since");
    writer_text(out, "1.0.0");
    writer_text(out, "group");
    writer_text(out, group != NULL ? group : find_group(command_families, command));
    if (!has_arguments)
        return;
    writer_text(out, "arguments");
    writer_array(out, 1);
    writer_map(out, 2);
    writer_text(out, "name");
    writer_text(out, command->syntax);
    writer_text(out, "type");
    writer_text(out, "string");
}

static void command_docs(struct client *client)
{
    size_t mark = writer_mark(&client->out);
    size_t count = client_argument_count(client) == 2 ? write_all(client, write_doc) : 0;
    for (size_t i = 2; i < client_argument_count(client); i++) {
        if (find_named(client, i) == NULL)
            continue;
        write_doc(client, find_named(client, i));
        count++;
    }
    writer_map_at(&client->out, mark, count);
}

// --- COMMAND COUNT, LIST and GETKEYS

static void command_count(struct client *client)
{
    writer_integer(&client->out, (int64_t)client->resp->commands.table.count);
}

static void write_name(struct client *client, const struct command *command)
{
    writer_text(&client->out, command->name);
}

static void command_list(struct client *client)
{
    writer_array(&client->out, client->resp->commands.table.count);
    (void)write_all(client, write_name);
}

static void command_getkeys(struct client *client)
{
    struct resp *resp = client->resp;
    struct writer *out = &client->out;
    struct arguments arguments = {client->arguments.items + 2, client->arguments.count - 2};
    const struct command *command =
        command_resolve(&resp->commands.table, arguments, &resp->discarded);
    writer_rewind(&resp->discarded, 0);
    if (command == NULL) {
        writer_error(out, find_named(client, 2) == NULL
                              ? "ERR Invalid command specified"
                              : "ERR Invalid number of arguments specified for command");
        return;
    }
    struct key_iterator keys = command_keys(command, arguments);
    struct slice key;
    size_t mark = writer_mark(out);
    size_t count = 0;
    for (; key_iterator_next(&keys, &key); count++)
        writer_bytes(out, key);
    if (count > 0 || (command->flags & SCRIPTED) != 0)
        writer_array_at(out, mark, count);
    else if (command->more_keys != NULL)
        writer_error(out, "ERR Invalid arguments specified for command");
    else
        writer_error(out, "ERR The command has no key arguments");
}

static const struct command command_subcommands[] = {
    {"command|count", NULL, 2, 0, .serve = command_count, .syntax = "",
     .summary = "Count the commands"},
    {"command|docs", NULL, -2, 0, .serve = command_docs, .syntax = "[name ...]",
     .summary = "Return the documentation of commands"},
    {"command|getkeys", NULL, -3, 0, .serve = command_getkeys, .syntax = "command [argument ...]",
     .summary = "Return the keys that a command would use"},
    HELP_SUBCOMMAND("command"),
    {"command|info", NULL, -2, 0, .serve = command_info, .syntax = "[name ...]",
     .summary = "Return the arity, flags and key positions of commands"},
    {"command|list", NULL, 2, 0, .serve = command_list, .syntax = "",
     .summary = "List the names of the commands"},
    {0},
};

const struct command command_info_commands[] = {
    {"command", NULL, -1, 0, .serve = command_info, .syntax = "[COUNT|DOCS|GETKEYS|INFO|LIST]",
     .summary = "List the supported commands", .subcommands = command_subcommands},
    {0},
};
