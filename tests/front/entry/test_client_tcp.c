// The sockets of Redis clients with I/O threads. The test's own thread is the event loop.

#include "front/entry/client_tcp.h"
#include "front/entry/io_socket.h"
#include "testing.h"

#include <arpa/inet.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

enum { WAIT_MS = 60 * 1000, CONNECTIONS = CLIENT_NET_EVENTS_MAX + 10, PERIOD = 251 };

struct connection {
    int client;
    void *socket;
    bool is_readable;
    bool has_hung_up;
};

static struct client_tcp *tcp;
static struct client_net net;
static uint16_t port;
static struct connection connections[CONNECTIONS];
static size_t connection_count;
static uint8_t pattern[2 * IO_SOCKET_OUTPUT_BYTES_MAX];
static uint8_t received[IO_SOCKET_INPUT_BYTES_MAX / 3];

static int open_net(void **state)
{
    struct errmsg detail;
    (void)state;
    for (size_t i = 0; i < sizeof pattern; i++)
        pattern[i] = (uint8_t)(i % PERIOD);
    assert_int_equal(client_tcp_open(NULL, 1, &tcp, &detail), ERR_OK);
    net = client_tcp_port(tcp);
    assert_int_equal(net.ops->listen(net.self, 0, "127.0.0.1:0", &port, &detail), ERR_OK);
    return 0;
}

static void stop_server(void)
{
    for (size_t i = 0; tcp != NULL && i < connection_count; i++)
        net.ops->close(connections[i].socket);
    client_tcp_close(tcp);
    tcp = NULL;
}

static int close_net(void **state)
{
    (void)state;
    stop_server();
    while (connection_count > 0)
        close(connections[--connection_count].client);
    return 0;
}

static void await_readable(int fd, int other_fd)
{
    struct pollfd fds[] = {{.fd = fd, .events = POLLIN}, {.fd = other_fd, .events = POLLIN}};
    assert_true(poll(fds, 2, WAIT_MS) > 0);
}

// Waits for the server's next events, or until `other_fd` is readable.
static void turn(int other_fd)
{
    struct client_net_events events;
    net.ops->flush(net.self);
    await_readable(client_tcp_fd(tcp), other_fd);
    net.ops->poll(net.self, &events);
    for (size_t i = 0; i < events.count; i++) {
        struct connection *connection = events.sockets[i].owner;
        connection->is_readable |= events.sockets[i].is_readable;
        connection->has_hung_up |= events.sockets[i].has_hung_up;
    }
}

// The thread learns of the connection in the next turn.
static struct connection *connect_client(void)
{
    struct sockaddr_in address = {
        .sin_family = AF_INET, .sin_port = htons(port), .sin_addr = {htonl(INADDR_LOOPBACK)}};
    struct connection *connection = &connections[connection_count++];
    bool is_excess;
    *connection = (struct connection){.client = socket(AF_INET, SOCK_STREAM, 0)};
    assert_int_equal(connect(connection->client, (struct sockaddr *)&address, sizeof address), 0);
    while ((connection->socket = net.ops->accept(net.self, 0, &is_excess)) == NULL)
        await_readable(client_tcp_fd(tcp), -1);
    assert_true(net.ops->start(connection->socket, connection));
    return connection;
}

static struct slice pattern_at(size_t offset)
{
    return slice_of(pattern + offset % PERIOD, sizeof pattern - PERIOD);
}

static void expect_reply(const struct connection *connection)
{
    await_readable(connection->client, -1);
    assert_int_equal(recv(connection->client, received, sizeof received, 0), 3);
}

TEST_WITH(test_client_tcp__input_is_counted_and_arrives_in_order_after_a_hangup, open_net,
          close_net)
{
    const size_t total = IO_SOCKET_INPUT_BYTES_MAX + 1000;
    struct connection *connection = connect_client();
    net.ops->flush(net.self);
    assert_int_equal(send(connection->client, pattern, total, 0), total);
    shutdown(connection->client, SHUT_WR);
    while (!connection->has_hung_up)
        turn(-1);
    struct socket_transfer got = {.status = SOCKET_READY};
    size_t taken = 0;
    for (; got.status != SOCKET_ENDED; taken += got.bytes) {
        while (!connection->is_readable)
            turn(-1);
        assert_int_equal(net.ops->unread(connection->socket), total - taken);
        got = net.ops->receive(connection->socket, received, sizeof received);
        assert_memory_equal(received, pattern + taken, got.bytes);
        connection->is_readable = got.status == SOCKET_READY;
    }
    assert_int_equal(taken, total);
}

TEST_WITH(test_client_tcp__a_hangup_is_reported_without_the_thread, open_net, close_net)
{
    struct client_net_events events;
    shutdown(connect_client()->client, SHUT_WR);
    await_readable(client_tcp_fd(tcp), -1);
    net.ops->poll(net.self, &events);
    assert_true(events.count == 1 && events.sockets[0].has_hung_up);
}

TEST_WITH(test_client_tcp__a_client_that_does_not_read_delays_nobody_and_loses_nothing, open_net,
          close_net)
{
    const struct connection *slow = connect_client();
    const struct connection *other = connect_client();
    size_t sent = 0;
    while (net.ops->held(slow->socket) == 0) {
        sent += net.ops->send(slow->socket, pattern_at(sent)).bytes;
        turn(-1);
    }
    assert_int_equal(net.ops->send(other->socket, slice_of_text("+OK")).bytes, 3);
    net.ops->flush(net.self);
    expect_reply(other);

    for (size_t taken = 0; taken < sent || tcp != NULL;) {
        if (tcp != NULL && net.ops->is_flushed(slow->socket)) {
            stop_server();
            continue;
        }
        if (tcp != NULL)
            turn(slow->client);
        ssize_t got = recv(slow->client, received, sizeof received, tcp != NULL ? MSG_DONTWAIT : 0);
        assert_true(got > 0 || tcp != NULL);
        size_t bytes = got > 0 ? (size_t)got : 0;
        assert_memory_equal(received, pattern_at(taken).bytes, bytes);
        taken += bytes;
    }
}

TEST_WITH(test_client_tcp__events_beyond_one_poll_are_kept, open_net, close_net)
{
    for (size_t i = 0; i < CONNECTIONS; i++)
        assert_int_equal(send(connect_client()->client, "x", 1, 0), 1);
    for (size_t i = 0; i < CONNECTIONS; i++)
        while (!connections[i].is_readable)
            turn(-1);
}

TEST_WITH(test_client_tcp__a_shutdown_sends_the_queued_replies, open_net, close_net)
{
    const struct connection *connection = connect_client();
    assert_int_equal(net.ops->send(connection->socket, slice_of_text("+OK")).bytes, 3);
    assert_false(net.ops->is_flushed(connection->socket));
    stop_server();
    expect_reply(connection);
}
