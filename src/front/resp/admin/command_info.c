// COMMAND and its subcommands, which describe the supported commands to clients.
#include "base/glob.h"
#include "base/text.h"
#include "core/command/help.h"
#include "front/resp/admin/command_metadata.h"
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

static size_t count_subcommands(const struct command *command)
{
    size_t count = 0;
    while (command->subcommands != NULL && command->subcommands[count].name != NULL)
        count++;
    return count;
}

// Finds XGROUP for both "xgroup" and "xgroup|create".
static const struct command *find_top_level(const struct client *client, struct slice name)
{
    size_t length = 0;
    while (length < name.length && name.bytes[length] != '|')
        length++;
    return command_table_find(&client->resp->commands.table, slice_of(name.bytes, length));
}

static const struct command *find_named(const struct client *client, size_t i)
{
    const struct command *command = find_top_level(client, client_argument(client, i));
    if (command == NULL || client_argument_is(client, i, command->name))
        return command;
    for (size_t k = 0; k < count_subcommands(command); k++)
        if (client_argument_is(client, i, command->subcommands[k].name))
            return &command->subcommands[k];
    return NULL;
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

static void write_info(struct client *client, const struct command *command)
{
    struct writer *out = &client->out;
    struct key_range keys = command_metadata_keys(command);
    writer_array(out, 10);
    writer_text(out, command->name);
    writer_integer(out, command->arity);
    command_metadata_write_flags(out, command);
    writer_integer(out, keys.first);
    writer_integer(out, keys.last);
    writer_integer(out, keys.step);
    writer_set(out, 0); // there are no ACL categories
    command_metadata_write_tips(out, command);
    command_metadata_write_key_specs(out, command);
    writer_array(out, count_subcommands(command));
    for (size_t i = 0; i < count_subcommands(command); i++)
        write_info(client, &command->subcommands[i]);
}

// Clients ask for all commands when they connect, and the reply never changes.
static void write_all_infos(struct client *client)
{
    struct writer *out = &client->out;
    struct buf *known = &client->resp->command_infos[out->version == RESP3];
    if (known->length > 0) {
        buf_append_slice(&out->bytes, buf_slice(known));
        return;
    }
    size_t mark = writer_mark(out);
    writer_array_at(out, mark, write_all(client, write_info));
    buf_init(known, SIZE_MAX);
    if (!out->bytes.overflown)
        buf_append(known, out->bytes.bytes + mark, writer_mark(out) - mark);
}

static void command_info(struct client *client)
{
    size_t count = client_argument_count(client);
    if (count <= 2) {
        write_all_infos(client);
        return;
    }
    writer_array(&client->out, count - 2);
    for (size_t i = 2; i < count; i++) {
        if (find_named(client, i) != NULL)
            write_info(client, find_named(client, i));
        else
            writer_null(&client->out);
    }
}

// --- COMMAND DOCS, which redis-cli uses for its help and hints

// Instead of describing each argument, this reports the whole syntax as the name of a single one.
static void write_arguments(struct writer *out, const struct command *command)
{
    writer_text(out, "arguments");
    writer_array(out, 1);
    writer_map(out, 2);
    writer_text(out, "name");
    writer_text(out, command->syntax);
    writer_text(out, "type");
    writer_text(out, "string");
}

static void write_doc(struct client *client, const struct command *command)
{
    struct writer *out = &client->out;
    const struct command *top = find_top_level(client, slice_of_text(command->name));
    const char *group = find_group(client->resp->families, top);
    bool has_arguments = command->syntax[0] != '\0';
    writer_text(out, command->name);
    writer_map(out, 3 + (size_t)has_arguments + (command->subcommands != NULL));
    writer_text(out, "summary");
    writer_text(out, command->summary);
    writer_text(out, "since");
    writer_text(out, "1.0.0");
    writer_text(out, "group");
    writer_text(out, group != NULL ? group : find_group(command_families, top));
    if (has_arguments)
        write_arguments(out, command);
    if (command->subcommands == NULL)
        return;
    writer_text(out, "subcommands");
    writer_map(out, count_subcommands(command));
    for (size_t i = 0; i < count_subcommands(command); i++)
        write_doc(client, &command->subcommands[i]);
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

// Writes the matching names of a command and its subcommands, and returns their number.
static size_t write_names(struct writer *out, const struct command *command, struct slice pattern)
{
    size_t count = glob_matches(pattern, slice_of_text(command->name));
    if (count > 0)
        writer_text(out, command->name);
    for (size_t i = 0; i < count_subcommands(command); i++)
        count += write_names(out, &command->subcommands[i], pattern);
    return count;
}

static void list_matching(struct client *client, struct slice pattern)
{
    const struct command_table *table = &client->resp->commands.table;
    size_t mark = writer_mark(&client->out);
    size_t count = 0;
    struct buf lower;
    buf_init(&lower, pattern.length);
    for (size_t i = 0; i < pattern.length; i++)
        buf_append_u8(&lower, text_lower(pattern.bytes[i]));
    for (size_t i = 0; i < COMMAND_TABLE_SLOTS; i++)
        if (table->slots[i] != NULL)
            count += write_names(&client->out, table->slots[i], buf_slice(&lower));
    writer_array_at(&client->out, mark, count);
    buf_release(&lower);
}

static void command_list(struct client *client)
{
    size_t count = client_argument_count(client);
    bool filters = count == 5 && client_argument_is(client, 2, "filterby");
    if (count == 2)
        list_matching(client, slice_of_text("*"));
    else if (filters && client_argument_is(client, 3, "pattern"))
        list_matching(client, client_argument(client, 4));
    else if (filters &&
             (client_argument_is(client, 3, "module") || client_argument_is(client, 3, "aclcat")))
        writer_array(&client->out, 0);
    else
        writer_error(&client->out, "ERR syntax error");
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
    {"command|count", NULL, 2, DISCOVERY, .serve = command_count, .syntax = "",
     .summary = "Count the commands"},
    {"command|docs", NULL, -2, DISCOVERY, .serve = command_docs, .syntax = "[name ...]",
     .summary = "Return the documentation of commands"},
    {"command|getkeys", NULL, -3, DISCOVERY, .serve = command_getkeys,
     .syntax = "command [argument ...]", .summary = "Return the keys that a command would use"},
    HELP_SUBCOMMAND("command"),
    {"command|info", NULL, -2, DISCOVERY, .serve = command_info, .syntax = "[name ...]",
     .summary = "Return the arity, flags and key positions of commands"},
    {"command|list", NULL, -2, 0, .serve = command_list, .syntax = "[FILTERBY PATTERN pattern]",
     .summary = "List the names of the commands"},
    {0},
};

const struct command command_info_commands[] = {
    {"command", NULL, -1, DISCOVERY, .serve = command_info,
     .syntax = "[COUNT|DOCS|GETKEYS|INFO|LIST]", .summary = "List the supported commands",
     .subcommands = command_subcommands},
    {0},
};
