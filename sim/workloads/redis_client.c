#include "sim/workloads/redis_client.h"

#include "base/check.h"
#include "base/text.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

enum { TEXT_BYTES_MAX = 256, WORDS_MAX = 16, REPLY_BYTES_MAX = 1 << 20 };

// --- replies

// Returns the next line, which ends in CRLF, or NULL if it is incomplete.
static const char *next_line(struct cursor *in)
{
    const uint8_t *end = cursor_left(in) > 0 ? memchr(in->next, '\n', cursor_left(in)) : NULL;
    return end == NULL ? NULL : (const char *)cursor_bytes(in, (size_t)(end + 1 - in->next)).bytes;
}

struct slice redis_reply_next(struct cursor *in)
{
    struct cursor at = *in;
    for (long left = 1; left > 0; left--) {
        bool is_first = at.next == in->next;
        const char *line = next_line(&at);
        if (line == NULL)
            return slice_of(NULL, 0);
        CHECK(strchr("+-:_$*%", line[0]) != NULL || (is_first && line[0] == '>'));
        long count = text_is_digit((uint8_t)line[1]) ? strtol(line + 1, NULL, 10) : -1;
        if (count >= 0 && line[0] == '$')
            (void)cursor_bytes(&at, (size_t)count + 2);
        else if (count >= 0 && strchr("*%>", line[0]) != NULL)
            left += line[0] == '%' ? 2 * count : count;
    }
    return at.failed ? slice_of(NULL, 0) : cursor_bytes(in, (size_t)(at.next - in->next));
}

struct cursor redis_reply_elements(struct slice reply)
{
    struct cursor in = cursor_of(reply);
    (void)next_line(&in);
    return in;
}

static bool contains(struct slice reply, const char *text)
{
    return memmem(reply.bytes, reply.length, text, strlen(text)) != NULL;
}

enum err redis_reply_error(struct slice reply)
{
    static const char *const refusals[] = {"-TRYAGAIN", "-CLUSTERDOWN", "-LOADING",
                                           "-OOM",      "-CROSSSLOT",   "-EXECABORT"};
    if (reply.length == 0 || slice_begins(reply, slice_of_text("-ERR outcome unknown")))
        return ERR_UNKNOWN;
    for (size_t i = 0; i < sizeof refusals / sizeof *refusals; i++)
        if (slice_begins(reply, slice_of_text(refusals[i])))
            return ERR_RETRY;
    if (reply.bytes[0] != '-')
        return ERR_OK;
    bool is_lost = contains(reply, "is damaged") || contains(reply, err_sentence(ERR_CORRUPT));
    return is_lost ? ERR_CORRUPT : ERR_INVALID;
}

uint64_t redis_reply_number(struct slice reply)
{
    struct cursor rest = redis_reply_elements(reply);
    if (text_begins(reply, ":"))
        return strtoull((const char *)reply.bytes + 1, NULL, 10);
    return cursor_left(&rest) > 0 ? strtoull((const char *)rest.next, NULL, 10) : 0;
}

// --- receiving

static void end_pipeline(struct redis_client *client)
{
    struct buf replies = client->replies;
    buf_init(&client->replies, REPLY_BYTES_MAX);
    client->awaited = 0;
    client->on_replies(client->context, cursor_of(buf_slice(&replies)));
    buf_release(&replies);
}

static void end_connection(struct redis_client *client)
{
    client->connection = NULL;
    buf_release(&client->in);
    if (client->on_push != NULL)
        client->on_push(client->context, slice_of(NULL, 0));
    if (client->awaited > 0)
        end_pipeline(client);
    free(client->allocation);
}

void redis_client_disconnect(struct redis_client *client)
{
    if (client->connection == NULL)
        return;
    if (client->closes_with_reset)
        client_connection_reset(client->connection);
    else
        client_connection_close(client->connection);
    end_connection(client);
}

static void take_reply(struct redis_client *client, struct slice reply)
{
    if (reply.bytes[0] == '>') {
        CHECK(client->on_push != NULL);
        client->on_push(client->context, reply);
    } else if (client->awaits_login) {
        CHECK(redis_reply_error(reply) == ERR_OK);
        client->awaits_login = false;
    } else {
        CHECK(client->awaited > 0);
        buf_append_slice(&client->replies, reply);
        if (--client->awaited == 0)
            end_pipeline(client);
    }
}

static void receive(void *context, struct slice bytes)
{
    struct redis_client *client = context;
    if (bytes.length == 0) {
        end_connection(client);
        return;
    }
    buf_append_slice(&client->in, bytes);
    struct cursor in = cursor_of(buf_slice(&client->in));
    for (struct slice reply; (reply = redis_reply_next(&in)).length > 0;)
        take_reply(client, reply);
    buf_consume(&client->in, client->in.length - cursor_left(&in));
    if (client->allocation != NULL && client->awaited == 0)
        redis_client_disconnect(client);
}

// --- sending

struct redis_client *redis_client_temporary(struct sim_node *node, redis_replies *on_replies,
                                            void *context)
{
    struct redis_client *client = memory_new(sizeof *client);
    *client = (struct redis_client){
        .node = node, .on_replies = on_replies, .context = context, .allocation = client};
    return client;
}

void redis_client_add_arguments(struct redis_client *client, struct arguments arguments)
{
    client->awaited++;
    if (client->out.bytes.length == 0)
        writer_init(&client->out);
    writer_array(&client->out, arguments.count);
    for (size_t i = 0; i < arguments.count; i++)
        writer_bytes(&client->out, arguments.items[i]);
}

void redis_client_add(struct redis_client *client, const char *format, ...)
{
    char text[TEXT_BYTES_MAX];
    va_list values;
    va_start(values, format);
    int length = vsnprintf(text, sizeof text, format, values);
    va_end(values);
    CHECK(length < TEXT_BYTES_MAX);
    for (char *commands = text; commands != NULL;) {
        struct slice words[WORDS_MAX];
        size_t count = 0;
        for (char *rest = strsep(&commands, ";"); rest != NULL; count++) {
            CHECK(count < WORDS_MAX);
            words[count] = slice_of_text(strsep(&rest, " "));
        }
        redis_client_add_arguments(client, (struct arguments){words, count});
    }
}

static void log_in(struct redis_client *client)
{
    const char *login = client->on_push != NULL ? "HELLO 3 AUTH default " SIM_NODE_TOKEN "\r\n"
                                                : "AUTH " SIM_NODE_TOKEN "\r\n";
    buf_init(&client->in, REPLY_BYTES_MAX);
    buf_init(&client->replies, REPLY_BYTES_MAX);
    client->awaits_login = true;
    client->connection = client_net_sim_connect(client->node->client_net, receive, client);
    if (client->connection != NULL)
        client_connection_send(client->connection, slice_of_text(login), false);
}

void redis_client_send(struct redis_client *client)
{
    if (client->connection == NULL)
        log_in(client);
    if (client->connection != NULL)
        client_connection_send(client->connection, buf_slice(&client->out.bytes),
                               client->sends_one_segment);
    buf_release(&client->out.bytes);
    if (client->connection == NULL)
        end_connection(client);
}
