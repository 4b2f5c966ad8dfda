#include "front/resp/dispatch/http_client.h"

#include "base/check.h"
#include "front/resp/admin/node_survey.h"
#include "front/resp/dispatch/client_loop.h"
#include "front/resp/dispatch/withdrawal.h"

#include <stdlib.h>

enum { COMMANDS_MAX = 10000 };

struct memory_socket {
    struct redis_call *call;
    struct cursor unread;
};

static struct socket_transfer receive_commands(void *self, void *into, size_t room)
{
    struct cursor *unread = &((struct memory_socket *)self)->unread;
    size_t length = cursor_left(unread) < room ? cursor_left(unread) : room;
    if (length == 0)
        return (struct socket_transfer){.status = SOCKET_ENDED};
    memcpy(into, cursor_bytes(unread, length).bytes, length);
    return (struct socket_transfer){length, SOCKET_READY};
}

static struct socket_transfer send_replies(void *self, struct slice bytes)
{
    struct buf *replies = &((struct memory_socket *)self)->call->replies;
    buf_append_slice(replies, bytes);
    return (struct socket_transfer){bytes.length,
                                    replies->overflown ? SOCKET_FAILED : SOCKET_READY};
}

static size_t count_held(const void *self)
{
    return ((const struct memory_socket *)self)->call->replies.length;
}

static size_t count_unread(const void *self)
{
    return cursor_left(&((const struct memory_socket *)self)->unread);
}

static void get_address(const void *self, bool is_peer, struct sockaddr_storage *out)
{
    const struct redis_call *call = ((const struct memory_socket *)self)->call;
    memset(out, 0, sizeof *out);
    if (is_peer)
        memcpy(out, &call->address, sizeof call->address);
}

static int get_descriptor(const void *self)
{
    (void)self;
    return -1;
}

static void close_socket(void *self)
{
    struct redis_call *call = ((struct memory_socket *)self)->call;
    free(self);
    call->finish(call);
}

// Parses all commands before the first one runs, so that a malformed request changes nothing.
static enum err count_commands(struct redis_call *call, struct errmsg *problem)
{
    struct command_reader reader;
    enum command_state state = COMMAND_WHOLE;
    struct slice in = buf_slice(&call->commands);
    size_t parsed = 0; // includes empty lines
    command_reader_init(&reader);
    for (; in.length > 0 && state == COMMAND_WHOLE && parsed <= COMMANDS_MAX; parsed++) {
        state = command_reader_read(&reader, in, false);
        call->count += state != COMMAND_WHOLE || reader.arguments.count > 0;
        in = slice_of(in.bytes + reader.length, in.length - reader.length);
        command_reader_next(&reader);
    }
    command_reader_release(&reader);
    if (state != COMMAND_WHOLE)
        return errmsg_set(problem, ERR_INVALID, "command %zu is malformed: %.200s", call->count,
                          state == COMMAND_BROKEN ? reader.problem.text : "it is incomplete");
    if (call->count == 0 || parsed > COMMANDS_MAX)
        return errmsg_set(problem, ERR_INVALID, "send 1 to %d commands in one request",
                          COMMANDS_MAX);
    return ERR_OK;
}

enum err http_client_open(struct resp *resp, struct redis_call *call, struct errmsg *problem)
{
    static const struct client_net_ops ops = {.receive = receive_commands,
                                              .send = send_replies,
                                              .unread = count_unread,
                                              .held = count_held,
                                              .address = get_address,
                                              .descriptor = get_descriptor,
                                              .close = close_socket};
    bool is_survey = call->survey != SURVEY_NONE;
    call->count = is_survey ? 1 : 0;
    enum err error = is_survey ? ERR_OK : count_commands(call, problem);
    if (error != ERR_OK)
        return error;
    // A node that is cut off can still report on itself.
    if (resp->withdrawal->refuses_connections && !is_survey)
        return ERR_CUT_OFF;
    struct memory_socket *socket = memory_new(sizeof *socket);
    *socket = (struct memory_socket){call, cursor_of(buf_slice(&call->commands))};
    struct client *client = client_new(resp, PORT_STANDALONE, &ops, socket);
    client->access = call->access;
    client->database = call->database;
    client->is_unrecorded = call->is_unrecorded;
    client->work_us = &call->work_us;
    if (is_survey)
        node_survey_begin(client, call->survey);
    client_schedule(client);
    return ERR_OK;
}
