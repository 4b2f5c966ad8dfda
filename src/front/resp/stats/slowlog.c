#include "front/resp/stats/slowlog.h"

#include "base/check.h"
#include "base/integer.h"
#include "core/command/help.h"
#include "front/resp/connection/client_socket.h"
#include "front/resp/stats/secrets.h"

#include <stdlib.h>

// These defaults and limits of the slow log are the same as in Redis.
enum {
    DEFAULT_GET_COUNT = 10,
    ARGUMENTS_MAX = 32,
    ARGUMENT_BYTES_MAX = 128,
};

struct entry {
    struct list link;
    // The entry encoded as SLOWLOG GET returns it; the encoding is the same in RESP2 and RESP3.
    struct writer reply;
};

void slowlog_init(struct slowlog *slowlog, const struct resp_settings *settings)
{
    *slowlog = (struct slowlog){.settings = settings};
    list_init(&slowlog->entries);
}

void slowlog_trim(struct slowlog *slowlog, int64_t length)
{
    for (; slowlog->length > length; slowlog->length--) {
        struct entry *entry = LIST_ITEM(list_take_first(&slowlog->entries), struct entry, link);
        buf_release(&entry->reply.bytes);
        free(entry);
    }
}

static void write_arguments(struct writer *out, struct arguments arguments)
{
    size_t count = arguments.count < ARGUMENTS_MAX ? arguments.count : ARGUMENTS_MAX;
    struct buf text;
    buf_init(&text, 2 * (size_t)ARGUMENT_BYTES_MAX);
    writer_array(out, count);
    for (size_t i = 0; i < count; i++) {
        struct slice argument = secrets_redact(arguments, i);
        buf_clear(&text);
        if (i == count - 1 && count < arguments.count) {
            buf_append_format(&text, "... (%zu more arguments)", arguments.count - i);
        } else if (argument.length > ARGUMENT_BYTES_MAX) {
            buf_append(&text, argument.bytes, ARGUMENT_BYTES_MAX);
            buf_append_format(&text, "... (%zu more bytes)", argument.length - ARGUMENT_BYTES_MAX);
        } else {
            buf_append_slice(&text, argument);
        }
        writer_bytes(out, buf_slice(&text));
    }
    buf_release(&text);
}

void slowlog_add(struct client *client, struct arguments arguments, uint64_t duration_us)
{
    struct slowlog *slowlog = client->resp->slowlog;
    struct entry *entry = memory_zeroed(1, sizeof *entry);
    struct writer *out = &entry->reply;
    char address[CLIENT_ADDRESS_BYTES];
    client_address(client, true, address);
    writer_init(out);
    writer_array(out, 6);
    writer_integer(out, slowlog->next_id++);
    writer_integer(out, (int64_t)(resp_utc_ms(client->resp) / 1000));
    writer_integer(out, (int64_t)duration_us);
    write_arguments(out, arguments);
    writer_text(out, address);
    writer_bytes(out, buf_slice(&client->profile.name));
    list_init(&entry->link);
    list_append(&slowlog->entries, &entry->link);
    slowlog->length++;
    slowlog_trim(slowlog, slowlog->settings->slowlog_length);
}

void slowlog_write_newest(const struct slowlog *slowlog, int64_t count, struct writer *out)
{
    if (count > slowlog->length)
        count = slowlog->length;
    writer_array(out, (size_t)count);
    for (const struct list *at = slowlog->entries.previous; count > 0; at = at->previous, count--)
        buf_append_slice(&out->bytes,
                         buf_slice(&LIST_ITEM(at, const struct entry, link)->reply.bytes));
}

// --- SLOWLOG

// The log contains the keys and values of all clients, so it appears empty to a scoped token.
static int64_t visible_length(const struct client *client)
{
    return permit_is_limited(&client->access.permit) ? 0 : client->resp->slowlog->length;
}

static void slowlog_get(struct client *client)
{
    int64_t count = DEFAULT_GET_COUNT;
    if (client_argument_count(client) > 2 &&
        (!integer_read(client_argument(client, 2), &count) || count < -1)) {
        writer_error(&client->out, "ERR count should be greater than or equal to -1");
        return;
    }
    if (count == -1 || count > visible_length(client))
        count = visible_length(client);
    slowlog_write_newest(client->resp->slowlog, count, &client->out);
}

static void slowlog_len(struct client *client)
{
    writer_integer(&client->out, visible_length(client));
}

static void slowlog_reset(struct client *client)
{
    slowlog_trim(client->resp->slowlog, 0);
    writer_status(&client->out, "OK");
}

static const struct command slowlog_subcommands[] = {
    {"slowlog|get", NULL, -2, 0, .serve = slowlog_get, .syntax = "[count]",
     .summary = "Return the newest entries of the slow log"},
    HELP_SUBCOMMAND("slowlog"),
    {"slowlog|len", NULL, 2, 0, .serve = slowlog_len, .syntax = "",
     .summary = "Count the entries of the slow log"},
    {"slowlog|reset", NULL, 2, ADMINISTERS, .serve = slowlog_reset, .syntax = "",
     .summary = "Empty the slow log"},
    {0},
};

const struct command slowlog_commands[] = {
    {"slowlog", NULL, -2, 0, .syntax = "GET [count]|LEN|RESET",
     .summary = "Inspect the slow commands of this node's clients",
     .subcommands = slowlog_subcommands},
    {0},
};
