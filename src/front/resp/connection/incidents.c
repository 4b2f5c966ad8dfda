#include "front/resp/connection/incidents.h"

#include "base/log.h"
#include "base/sha1.h"
#include "front/resp/connection/client_socket.h"

#include <inttypes.h>

enum { PERIOD_US = 1000 * 1000, LINES_PER_PERIOD_MAX = 20, DESCRIPTION_BYTES_MAX = 512 };

// Names the command, and its script or function. Other arguments may be confidential.
static void describe_command(struct buf *out, struct client *client, struct arguments arguments)
{
    const struct command *command =
        command_resolve(&client->resp->commands.table, arguments, &client->resp->discarded);
    buf_append_format(out, "%s", command->name);
    if ((command->flags & SCRIPTED) == 0 || arguments.count < 2)
        return;
    struct sha1_hex digest = sha1_hex_of(arguments.items[1]);
    bool has_body =
        argument_is(arguments.items[0], "eval") || argument_is(arguments.items[0], "eval_ro");
    struct slice name = has_body ? sha1_hex_slice(&digest) : arguments.items[1];
    if (script_check_name(name) == NULL)
        buf_append_format(out, " %.*s", (int)name.length, (const char *)name.bytes);
}

void incidents_note_stopped(struct client *client, struct arguments arguments, struct slice reply)
{
    enum { PREFIX_BYTES = sizeof "-ERR " - 1, ENDING_BYTES = 2 };
    char address[CLIENT_ADDRESS_BYTES];
    struct buf text;
    client->resp->incidents.stopped_count++;
    client_address(client, true, address);
    buf_init(&text, DESCRIPTION_BYTES_MAX);
    describe_command(&text, client, arguments);
    if (reply.length > PREFIX_BYTES + ENDING_BYTES)
        log_line(LOG_WARNING, "%.*s from the Redis client %s: %.*s", (int)text.length,
                 (const char *)text.bytes, address,
                 (int)(reply.length - PREFIX_BYTES - ENDING_BYTES),
                 (const char *)reply.bytes + PREFIX_BYTES);
    buf_release(&text);
}

void incidents_update(struct incidents *incidents, uint64_t now_us)
{
    if (now_us < incidents->period_us + PERIOD_US)
        return;
    if (incidents->disconnections.unlogged > 0)
        log_line(LOG_WARNING, "disconnected %" PRIu64 " more Redis clients",
                 incidents->disconnections.unlogged);
    if (incidents->commands.unlogged > 0)
        log_line(LOG_INFO, "Redis clients sent %" PRIu64 " more administrative commands",
                 incidents->commands.unlogged);
    incidents->period_us = now_us;
    incidents->disconnections = incidents->commands = (struct line_limit){0};
}

static bool may_log(struct line_limit *limit)
{
    if (limit->logged == LINES_PER_PERIOD_MAX) {
        limit->unlogged++;
        return false;
    }
    limit->logged++;
    return true;
}

// The only writes that the server implements itself are flushes and changes of function libraries.
static bool is_administrative(const struct command *command)
{
    return command->serve != NULL && ((command->flags & (ADMINISTERS | WRITES)) != 0 ||
                                      strcmp(command->name, "script|flush") == 0 ||
                                      strcmp(command->name, "client|kill") == 0);
}

void incidents_note_command(const struct client *client, const struct command *command)
{
    char address[CLIENT_ADDRESS_BYTES];
    if (!is_administrative(command) || !may_log(&client->resp->incidents.commands))
        return;
    client_address(client, true, address);
    log_line(LOG_INFO, "the Redis client %s with the token \"%s\" sent %s in database %" PRIu32,
             address, access_name(&client->access), command->name, client->database);
}

void incidents_note_disconnection(struct client *client, const char *reason)
{
    struct incidents *incidents = &client->resp->incidents;
    char address[CLIENT_ADDRESS_BYTES];
    if (client->closing == CLOSE_NOW)
        return;
    incidents->disconnected_count++;
    if (!may_log(&incidents->disconnections))
        return;
    client_address(client, true, address);
    log_line(LOG_WARNING, "disconnecting the Redis client %s: %s", address, reason);
}
