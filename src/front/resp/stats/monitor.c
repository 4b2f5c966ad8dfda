#include "front/resp/stats/monitor.h"

#include "front/resp/connection/client_push.h"
#include "front/resp/connection/client_socket.h"
#include "front/resp/stats/secrets.h"

#include <inttypes.h>
#include <stdio.h>

static void append_quoted(struct buf *out, struct slice text)
{
    static const char special[] = "\\\"\n\r\t\a\b";
    static const char escapes[] = "\\\"nrtab";
    buf_append_format(out, " \"");
    for (size_t i = 0; i < text.length && !out->overflown; i++) {
        uint8_t byte = text.bytes[i];
        const char *found = memchr(special, byte, sizeof special - 1);
        if (found != NULL)
            buf_append_format(out, "\\%c", escapes[found - special]);
        else if (byte < ' ' || byte > '~')
            buf_append_format(out, "\\x%02x", byte);
        else
            buf_append_u8(out, byte);
    }
    buf_append_u8(out, '"');
}

static void append_line(struct buf *out, const struct client *client)
{
    uint64_t now_ms = resp_utc_ms(client->resp);
    char address[CLIENT_ADDRESS_BYTES];
    client_address(client, true, address);
    if (client->is_unix)
        snprintf(address, sizeof address, "unix:%s", client->resp->settings.socket_path);
    buf_append_format(out, "+%" PRIu64 ".%03" PRIu64 "000 [%" PRIu32 " %s]", now_ms / 1000,
                      now_ms % 1000, client->database, address);
    for (size_t i = 0; i < client_argument_count(client); i++)
        append_quoted(out, secrets_redact(client->arguments, i));
    buf_append_format(out, "\r\n");
}

static bool may_monitor(const struct client *client)
{
    return role_includes(client->access.permit.role, ROLE_ADMIN);
}

// Redis reports a command after it has run, when these two have already ended the monitoring.
static bool ends_monitoring(const struct command *command)
{
    return strcmp(command->name, "reset") == 0 || strcmp(command->name, "quit") == 0;
}

void monitor_report(const struct client *client, const struct command *command)
{
    const struct list *monitors = &client->resp->monitors;
    struct buf line;
    if (list_empty(monitors))
        return;
    buf_init(&line, CLIENT_NEWS_BYTES_MAX);
    append_line(&line, client);
    struct push *push = clients_new_push(client->resp, buf_slice(&line));
    for (struct list *at = monitors->next; at != monitors; at = at->next) {
        struct client *monitor = LIST_ITEM(at, struct client, monitor_link);
        if (monitor == client && ends_monitoring(command))
            continue;
        // The monitor may have logged in with another token since it sent MONITOR.
        if (line.overflown || !may_monitor(monitor))
            client_evict(monitor, "MONITOR cannot show it a command");
        else
            client_push_shared(monitor, push);
    }
    push_release(push);
    buf_release(&line);
}

static void handle_monitor(struct client *client)
{
    if (list_empty(&client->monitor_link))
        list_append(&client->resp->monitors, &client->monitor_link);
    writer_status(&client->out, "OK");
}

const struct command monitor_commands[] = {
    {"monitor", NULL, 1, NO_MULTI | ADMINISTERS, .serve = handle_monitor, .syntax = "",
     .summary = "Stream the commands of this node's clients"},
    {0},
};
