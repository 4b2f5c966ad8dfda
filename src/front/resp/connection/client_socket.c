#include "front/resp/connection/client_socket.h"

#include <arpa/inet.h>
#include <errno.h>
#include <stdio.h>
#include <sys/socket.h>

enum {
    READ_BYTES = 16 << 10,
    KEPT_BYTES = 1 << 10 // an empty output buffer keeps at most this capacity
};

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

// Removes the already processed bytes from the input buffer. To avoid repeated copying, this waits
// until at least half of the buffer has been processed or the buffer is nearly full.
static void compact_input(struct client *client)
{
    if (client->taken < client->in.length - client->taken &&
        client->in.length + CLIENT_READ_BYTES_MAX <= CLIENT_INPUT_BYTES_MAX)
        return;
    buf_consume(&client->in, client->taken);
    client->taken = 0;
    if (client->in.length == 0)
        spares_return(&client->resp->spares, &client->in);
}

bool client_receive(struct client *client)
{
    size_t bytes = client->reader.missing < READ_BYTES              ? READ_BYTES
                   : client->reader.missing < CLIENT_READ_BYTES_MAX ? client->reader.missing
                                                                    : CLIENT_READ_BYTES_MAX;
    compact_input(client);
    if (!client->readable || client->has_ended || client->in.length + bytes > client->in.max)
        return false;
    spares_borrow(&client->resp->spares, &client->in);
    uint8_t *room = buf_extend(&client->in, bytes);
    ssize_t got = read_some(client, room, bytes);
    client->in.length -= bytes - (got > 0 ? (size_t)got : 0);
    if (client->in.length == 0)
        spares_return(&client->resp->spares, &client->in);
    // A short read normally means that the socket is drained, and epoll will report new data. Keep
    // reading in two cases: after a hangup, which epoll reports only once, and with TLS, which
    // returns one record per read and may have buffered more.
    bool may_have_more = got == (ssize_t)bytes || client->hung_up || client->pipe != NULL;
    client->readable = (got > 0 && may_have_more) || (got < 0 && errno == EINTR);
    client->has_ended |= got == 0;
    client->is_broken |= got < 0 && errno != EAGAIN && errno != EINTR;
    client->moved_us = got > 0 ? client->resp->run_us : client->moved_us;
    client->resp->received_bytes += got > 0 ? (size_t)got : 0;
    return got > 0;
}

void client_send(struct client *client)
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
        client->moved_us = gone > 0 ? client->resp->run_us : client->moved_us;
        client->resp->sent_bytes += gone > 0 ? (size_t)gone : 0;
    }
    if (client->sent < bytes->length) {
        // Drop the sent bytes once they fill half of the buffer. With a slow client, the buffer
        // might otherwise never become empty and would keep growing.
        if (client->sent > bytes->length / 2) {
            buf_consume(bytes, client->sent);
            client->sent = 0;
        }
        return;
    }
    client->sent = 0;
    buf_clear(bytes);
    if (bytes->capacity > KEPT_BYTES)
        spares_return(&client->resp->spares, bytes);
}

void client_address(const struct client *client, bool is_peer, char out[CLIENT_ADDRESS_BYTES])
{
    struct sockaddr_storage place;
    memset(&place, 0, sizeof place);
    socklen_t length = sizeof place;
    char host[INET6_ADDRSTRLEN] = "?";
    int status = is_peer ? getpeername(client->socket, (struct sockaddr *)&place, &length)
                         : getsockname(client->socket, (struct sockaddr *)&place, &length);
    const struct sockaddr_in6 *six = (const struct sockaddr_in6 *)&place;
    const struct sockaddr_in *four = (const struct sockaddr_in *)&place;
    bool is_six = status == 0 && place.ss_family == AF_INET6;
    const void *address = is_six ? (const void *)&six->sin6_addr : (const void *)&four->sin_addr;
    if (status == 0)
        inet_ntop(place.ss_family, address, host, sizeof host);
    snprintf(out, CLIENT_ADDRESS_BYTES, "%s%s%s:%u", is_six ? "[" : "", host, is_six ? "]" : "",
             ntohs(is_six ? six->sin6_port : four->sin_port));
}
