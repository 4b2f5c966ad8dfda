#include "front/resp/client.h"

#include "base/check.h"
#include "base/text.h"
#include "front/resp/commands.h"
#include "front/resp/databases.h"
#include "front/resp/transaction.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

enum {
    COMMANDS_PER_TURN = 64,
    READ_BYTES = 16 << 10,
    READ_BYTES_MAX = 1 << 20,
    // A client's commands are paused while it has more than this many unread reply bytes.
    UNREAD_BYTES_MAX = 256 << 10,
    KEPT_BYTES = 1 << 10, // an empty output buffer keeps at most this capacity
    SPARE_BYTES_MAX = 64 << 10,
    UNREAD_NEWS_BYTES_MAX = 32 << 20
};

struct client *client_new(struct resp *resp, enum port_kind kind, int socket)
{
    struct resp_port *port = &resp->ports[kind];
    struct client *client = memory_zeroed(1, sizeof *client);
    client->resp = resp;
    client->socket = socket;
    client->finds_nodes = kind == PORT_CLUSTER;
    if (resp->pipes != NULL) {
        client->pipe = resp->pipes->begin(socket);
        client->is_broken = client->pipe == NULL;
    }
    client->id = ++resp->connection_count;
    client->since_us = client->active_us = resp_now_us(resp);
    client->readable = client->writable = true;
    list_init(&client->link);
    list_init(&client->turn);
    buf_init(&client->in, COMMAND_BYTES_MAX + 2 * READ_BYTES_MAX);
    command_reader_init(&client->reader);
    writer_init(&client->out);
    buf_init(&client->news, 2 * (size_t)UNREAD_NEWS_BYTES_MAX);
    list_init(&client->subscriptions);
    for (unsigned i = 0; i < CLIENT_ASKED_MAX; i++)
        client->questions[i].client = client;
    list_append(&resp->clients, &client->link);
    resp->client_count++;
    if (port->stale_backlog > 0) {
        port->stale_backlog--;
        client_outdate(client);
    }
    return client;
}

void client_outdate(struct client *client)
{
    int unread = 0;
    // With TLS, FIONREAD counts encrypted bytes. It cannot tell how much plaintext arrived before
    // the process resumed from its pause, so disconnect the client instead.
    if (client->resp->pipes != NULL) {
        client->stale = SIZE_MAX / 2;
        client_disconnect(client);
        return;
    }
    (void)ioctl(client->socket, FIONREAD, &unread);
    client->stale = client->in.length - client->taken + (unread > 0 ? (size_t)unread : 0);
}

void client_end_work(struct client *client)
{
    if (client->work != NULL)
        client->end_work(client->work);
    client->work = NULL;
}

void client_end(struct client *client)
{
    if (client->pipe != NULL)
        client->resp->pipes->end(client->pipe);
    client->pipe = NULL;
    close(client->socket);
    client->socket = -1;
    client->resp->client_count--;
    client->resp->held_bytes -= client->held;
    list_remove(&client->link);
    list_remove(&client->turn);
    buf_release(&client->in);
    buf_release(&client->out.bytes);
    buf_release(&client->news);
    topics_forget(client);
    command_reader_release(&client->reader);
    client_end_work(client);
    transaction_end(client);
    if (client->asked == 0)
        free(client);
}

static void schedule(struct client *client)
{
    if (!client->is_running && list_empty(&client->turn))
        list_append(&client->resp->turns, &client->turn);
}

void client_disconnect(struct client *client)
{
    client->is_broken = true;
    schedule(client);
}

void client_push(struct client *client, struct slice bytes)
{
    struct buf *out = client->under_way ? &client->news : &client->out.bytes;
    size_t unread = client->out.bytes.length - client->sent + client->news.length;
    if (unread + bytes.length > UNREAD_NEWS_BYTES_MAX)
        client_disconnect(client);
    else
        buf_append_slice(out, bytes);
    schedule(client);
}

bool client_argument_is(const struct client *client, size_t i, const char *word)
{
    struct slice text = client_argument(client, i);
    return text.length == strlen(word) && text_begins(text, word);
}

// --- requests to the host, which executes them on this node or forwards them

static void on_reply(void *context, const struct reply *reply)
{
    struct question *question = context;
    struct client *client = question->client;
    CHECK(client->asked > 0);
    client->asked--;
    if (client->socket < 0) {
        if (client->asked == 0)
            free(client);
        return;
    }
    client->respond(client, (unsigned)(question - client->questions), reply);
    if (client->asked == 0)
        schedule(client);
}

void client_ask(struct client *client, unsigned place, const struct request *request,
                client_respond *respond)
{
    CHECK(place < CLIENT_ASKED_MAX);
    if (transaction_takes(client, place, request, respond))
        return;
    bool writes = request->kind == REQUEST_PUT || request->kind == REQUEST_DELETE ||
                  request->kind == REQUEST_GROUP;
    client->respond = respond;
    client->asked++;
    if (writes)
        resp_look_for_pause(client->resp);
    struct request room;
    const struct request *allowed = access_narrow(&client->access, request, &room);
    if (allowed == NULL) {
        resp_log_refusal(client->resp, client->socket, access_name(&client->access),
                         REFUSAL_OUT_OF_SCOPE);
        on_reply(&client->questions[place], &(struct reply){.error = ERR_FORBIDDEN});
    } else if (writes && client->stale > 0) {
        on_reply(&client->questions[place], &(struct reply){.error = ERR_RETRY});
    } else {
        host_request(client->resp->host, allowed, on_reply, &client->questions[place]);
    }
}

void client_then(struct client *client, client_step *step)
{
    client->step = step;
}

bool client_keyspace(struct client *client, struct request *request)
{
    const struct resp *resp = client->resp;
    struct database database;
    request->keyspace = client->database;
    if (host_map(resp->host) == NULL) {
        writer_error(&client->out, "LOADING this node has not joined a cluster yet");
        return false;
    }
    // Until all members of the cluster support expiry, no key has a TTL for the write to preserve.
    if (request->keeps_expiry && !cluster_map_speaks(host_map(resp->host), LEVEL_EXPIRY))
        request->keeps_expiry = false;
    if (!database_find(resp->host, client->database, &database) || !database.is_optimistic)
        return true;
    request->now_ms = resp->clock.ops->wall_ms(resp->clock.self);
    if (request->ttl_ms != 0)
        request->expiry_ms = request->now_ms + request->ttl_ms;
    request->ttl_ms = 0;
    bool looks = request_looks_at_value(request) || request->keeps_expiry;
    if (looks)
        writer_error(&client->out,
                     "ERR '%s' is optimistic: such keyspaces do not support conditional or "
                     "read-modify-write commands",
                     database.name);
    return !looks;
}

bool client_may_group(struct client *client)
{
    struct database database;
    if (!database_find(client->resp->host, client->database, &database) || !database.is_optimistic)
        return true;
    writer_error(
        &client->out,
        "ERR '%s' is optimistic: such keyspaces do not support transactions or atomic multi-key "
        "commands",
        database.name);
    return false;
}

bool client_key(struct client *client, size_t i, struct request *request)
{
    request->key = client_argument(client, i);
    if (key_is_valid(request->key))
        return client_keyspace(client, request);
    writer_error(&client->out, "ERR a key must have 1 to %d bytes", KEY_BYTES_MAX);
    return false;
}

bool client_value(struct client *client, size_t i, struct slice *value)
{
    *value = client_argument(client, i);
    if (value->length > VALUE_BYTES_MAX)
        client_fail(client, ERR_TOO_LARGE);
    return value->length <= VALUE_BYTES_MAX;
}

void client_fail(struct client *client, enum err error)
{
    struct writer *out = &client->out;
    switch (error) {
    case ERR_UNAVAILABLE:
        writer_error(out, "CLUSTERDOWN too few replicas of this key are up");
        break;
    case ERR_CUT_OFF:
        writer_error(
            out, "CLUSTERDOWN this node cannot reach a majority of the cluster: try another node");
        break;
    case ERR_BUSY:
    case ERR_RETRY:
    case ERR_TIMEOUT:
        writer_error(out, "TRYAGAIN the command was not executed: %s", err_sentence(error));
        break;
    case ERR_ILLEGAL:
        writer_error(out, "CROSSSLOT Keys in request don't hash to the same slot");
        break;
    case ERR_TOO_LARGE:
        writer_error(out, "ERR string exceeds maximum allowed size (%u bytes)", VALUE_BYTES_MAX);
        break;
    case ERR_FORBIDDEN:
        writer_error(out,
                     "NOPERM User %s has no permissions to access one of the keys used as "
                     "arguments",
                     access_name(&client->access));
        break;
    case ERR_TYPE:
        writer_error(out, "WRONGTYPE Operation against a key holding the wrong kind of value");
        break;
    case ERR_FULL:
        writer_error(out, "OOM command not allowed: a replica is out of space");
        break;
    case ERR_UNKNOWN:
        // Do not use TRYAGAIN or a similar prefix here: clients would retry the command
        // automatically.
        writer_error(
            out, "ERR outcome unknown: the command may or may not have taken effect; read the key "
                 "before you retry");
        break;
    default:
        writer_error(out, "ERR %s", err_sentence(error));
    }
}

// --- the socket

static ssize_t read_some(struct client *client, void *into, size_t room)
{
    return client->pipe != NULL ? client->resp->pipes->receive(client->pipe, into, room)
                                : recv(client->socket, into, room, 0);
}

static ssize_t write_some(struct client *client, const void *bytes, size_t length)
{
    return client->pipe != NULL ? client->resp->pipes->send(client->pipe, bytes, length)
                                : send(client->socket, bytes, length, MSG_NOSIGNAL);
}

static void borrow(struct buf *buf, struct spares *spares)
{
    if (buf->capacity > 0 || spares->count == 0)
        return;
    const struct buf *spare = &spares->bufs[--spares->count];
    buf->bytes = spare->bytes;
    buf->capacity = spare->capacity;
}

static void give_back(struct buf *buf, struct spares *spares)
{
    if (buf->capacity == 0)
        return;
    if (spares->count == RESP_SPARES_MAX || buf->capacity > SPARE_BYTES_MAX) {
        buf_release(buf);
        return;
    }
    spares->bufs[spares->count++] = (struct buf){.bytes = buf->bytes, .capacity = buf->capacity};
    *buf = (struct buf){.max = buf->max};
}

// Reads from the socket. Returns false if no bytes were available.
static bool receive(struct client *client)
{
    size_t bytes = client->reader.missing < READ_BYTES       ? READ_BYTES
                   : client->reader.missing < READ_BYTES_MAX ? client->reader.missing
                                                             : READ_BYTES_MAX;
    if (!client->readable || client->has_ended)
        return false;
    borrow(&client->in, &client->resp->spares);
    uint8_t *room = buf_extend(&client->in, bytes);
    if (room == NULL)
        return false;
    ssize_t got = read_some(client, room, bytes);
    client->in.length -= bytes - (got > 0 ? (size_t)got : 0);
    if (client->in.length == 0)
        give_back(&client->in, &client->resp->spares);
    // A short read normally means that the socket is drained, and epoll will report new data. Keep
    // reading in two cases: after a hangup, which epoll reports only once, and with TLS, which
    // returns one record per read and may have buffered more.
    bool may_have_more = got == (ssize_t)bytes || client->hung_up || client->pipe != NULL;
    client->readable = (got > 0 && may_have_more) || (got < 0 && errno == EINTR);
    client->has_ended |= got == 0;
    client->is_broken |= got < 0 && errno != EAGAIN && errno != EINTR;
    client->resp->received_bytes += got > 0 ? (size_t)got : 0;
    return got > 0;
}

static void send_out(struct client *client)
{
    struct buf *bytes = &client->out.bytes;
    while (client->writable && client->sent < bytes->length) {
        ssize_t gone =
            write_some(client, bytes->bytes + client->sent, bytes->length - client->sent);
        if (gone < 0 && errno == EINTR)
            continue;
        client->writable = gone >= 0;
        client->is_broken |= gone < 0 && errno != EAGAIN;
        client->sent += gone > 0 ? (size_t)gone : 0;
        client->resp->sent_bytes += gone > 0 ? (size_t)gone : 0;
    }
    if (client->sent < bytes->length)
        return;
    client->sent = 0;
    buf_clear(bytes);
    if (bytes->capacity > KEPT_BYTES)
        give_back(bytes, &client->resp->spares);
}

// --- commands

static void finish(struct client *client)
{
    client->under_way = false;
    client_end_work(client);
    buf_append_slice(&client->out.bytes, buf_slice(&client->news));
    buf_release(&client->news);
    client->taken += client->reader.length;
    client->stale -= client->stale < client->reader.length ? client->stale : client->reader.length;
    command_reader_next(&client->reader);
}

// Parses and starts the next command. Returns false if no complete command is buffered.
static bool begin(struct client *client)
{
    struct slice left =
        slice_of(client->in.bytes + client->taken, client->in.length - client->taken);
    client->reader.missing = 0;
    if (left.length == 0)
        return false;
    switch (command_reader_read(&client->reader, left, !client->has_token)) {
    case COMMAND_PARTIAL:
        return false;
    case COMMAND_BROKEN:
        writer_error(&client->out, "%s", client->reader.problem.text);
        client->ends = true;
        return true;
    case COMMAND_WHOLE:
        break;
    }
    client->under_way = true;
    if (client_argument_count(client) > 0) {
        client->resp->command_count++;
        commands_execute(client);
    }
    return true;
}

static void compact_input(struct client *client)
{
    if (client->under_way)
        return;
    buf_consume(&client->in, client->taken);
    client->taken = 0;
    if (client->in.length == 0)
        give_back(&client->in, &client->resp->spares);
}

static bool output_is_full(const struct client *client)
{
    return client->out.bytes.length - client->sent > UNREAD_BYTES_MAX;
}

// Advances the client by one step. Returns false if it is blocked.
static bool advance(struct client *client)
{
    client_step *step = client->step;
    if (client->asked > 0 || client->ends || output_is_full(client))
        return false;
    if (step != NULL) {
        client->step = NULL;
        step(client);
        return true;
    }
    if (client->under_way)
        finish(client);
    if (client->ends)
        return false;
    if (begin(client))
        return true;
    compact_input(client);
    return receive(client);
}

static void count_held(struct client *client)
{
    size_t held = client->in.capacity + client->out.bytes.capacity + client->news.capacity +
                  client->subscribed_bytes + command_reader_held(&client->reader) +
                  transaction_held(client);
    client->resp->held_bytes += held - client->held;
    client->held = held;
}

void client_run(struct client *client)
{
    bool more = true;
    borrow(&client->out.bytes, &client->resp->spares);
    client->is_running = true;
    // A step scheduled with client_then can be slow, so yield to other clients after each one.
    for (unsigned i = 0; more && client->step == NULL && i < COMMANDS_PER_TURN; i++)
        more = advance(client);
    if (more && client->step != NULL)
        more = advance(client);
    client->is_running = false;
    more |= output_is_full(client);
    send_out(client);
    bool waits = client->asked > 0 || client->step != NULL || more;
    bool is_sent = client->out.bytes.length == 0;
    if (client->is_broken || (is_sent && (client->ends || (client->has_ended && !waits)))) {
        client_end(client);
        return;
    }
    count_held(client);
    if (more && client->asked == 0 && !client->ends && !output_is_full(client) &&
        list_empty(&client->turn))
        list_append(&client->resp->turns, &client->turn);
}

void client_read(struct client *client, client_respond *respond)
{
    struct request request = {.kind = REQUEST_READ};
    if (client_key(client, 1, &request))
        client_ask(client, 0, &request, respond);
}
