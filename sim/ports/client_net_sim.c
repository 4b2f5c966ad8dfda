#include "sim/ports/client_net_sim.h"

#include "base/address.h"
#include "base/buf.h"
#include "base/check.h"
#include "base/list.h"
#include "base/random.h"

#include <stdlib.h>
#include <sys/socket.h>

enum {
    DELAY_US_MAX = 200,
    ACK_DELAY_US = 40 * 1000,
    THROTTLED_DELAY_US_MAX = 200 * 1000,
    SMALL_BUFFER_BYTES = 192,
    BUFFER_BYTES = 1 << 20,
    UNREAD_BYTES_MAX = 8 << 20
};

struct client_net_sim {
    struct timeline *timeline;
    struct rng rng;
    timeline_call *wake;
    client_net_sim_tap *tap;
    void *context;
    bool is_killed;
    bool accepts;
    struct list connections;
    struct list backlog;
    struct list ready;
    uint64_t timer;
    bool has_timer_fired;
    int last_number;
};

struct client_connection {
    struct client_net_sim *net;
    struct list link;
    struct list queue_link; // in `backlog` until it is accepted, and then in `ready` at times
    int number;
    uint64_t event; // the next transfer
    void *owner;    // on the server
    bool has_server_closed;
    client_connection_receive *receive; // NULL once the client has closed
    void *context;
    struct buf to_server;
    size_t arrived; // bytes of `to_server`
    bool is_one_segment;
    bool is_throttled;
    bool has_hung_up; // the client's close has arrived
    struct buf to_client;
    size_t lost_bytes;    // have left `to_client` after a close or a cut
    size_t prompt_bytes;  // at the start of `to_client`; they are acknowledged on arrival
    size_t delayed_bytes; // have arrived, but are not acknowledged before `ack_us`
    uint64_t ack_us;
    bool is_reset;
    bool is_cut;
    bool awaits_room; // the server has found `to_client` full
    bool must_wake;   // bytes have arrived without waking the server
};

// Returns a length from 1 to `most`, or 0 if that is 0.
static size_t cut(struct client_net_sim *net, size_t most)
{
    return most == 0 || rng_one_in(&net->rng, 2) ? most : 1 + rng_below(&net->rng, most);
}

static void free_connection(struct client_connection *connection)
{
    timeline_cancel(connection->net->timeline, connection->event);
    list_remove(&connection->link);
    if (connection->receive != NULL)
        connection->receive(connection->context, slice_of(NULL, 0));
    buf_release(&connection->to_server);
    buf_release(&connection->to_client);
    free(connection);
}

// --- bytes in transit

static void transfer(void *context, void *argument);

static void schedule(struct client_connection *connection)
{
    struct client_net_sim *net = connection->net;
    uint64_t us_max = connection->is_throttled ? THROTTLED_DELAY_US_MAX : DELAY_US_MAX;
    if (connection->event == TIMELINE_NO_EVENT)
        connection->event = timeline_add(
            net->timeline, timeline_now_us(net->timeline) + 1 + rng_below(&net->rng, us_max),
            transfer, connection, NULL);
}

static void make_ready(struct client_connection *connection)
{
    if (list_empty(&connection->queue_link))
        list_append(&connection->net->ready, &connection->queue_link);
}

static size_t unacknowledged_arrivals(const struct client_connection *connection)
{
    return timeline_now_us(connection->net->timeline) < connection->ack_us
               ? connection->delayed_bytes
               : 0;
}

static void deliver_to_client(struct client_connection *connection, size_t length)
{
    bool is_prompt = connection->prompt_bytes > 0;
    connection->prompt_bytes -=
        length < connection->prompt_bytes ? length : connection->prompt_bytes;
    connection->delayed_bytes = is_prompt ? 0 : unacknowledged_arrivals(connection) + length;
    if (connection->delayed_bytes == length)
        connection->ack_us = timeline_now_us(connection->net->timeline) + ACK_DELAY_US;
    connection->receive(connection->context, slice_of(connection->to_client.bytes, length));
}

static void transfer(void *context, void *argument)
{
    struct client_connection *connection = context;
    struct client_net_sim *net = connection->net;
    size_t in_transit = connection->to_server.length - connection->arrived;
    size_t delivered = cut(net, connection->to_client.length);
    (void)argument;
    connection->event = TIMELINE_NO_EVENT;
    if (connection->has_server_closed && delivered == 0) {
        free_connection(connection);
        return;
    }
    connection->arrived += connection->is_one_segment ? in_transit : cut(net, in_transit);
    connection->has_hung_up =
        connection->receive == NULL && connection->arrived == connection->to_server.length;
    if (delivered > 0 && connection->receive != NULL && !connection->is_cut)
        deliver_to_client(connection, delivered);
    else
        connection->lost_bytes += delivered;
    if (delivered > 0)
        buf_consume(&connection->to_client, delivered);
    if (connection->has_server_closed || connection->to_client.length > 0 ||
        connection->arrived < connection->to_server.length)
        schedule(connection);
    if (!connection->has_server_closed && (in_transit > 0 || connection->has_hung_up ||
                                           connection->awaits_room || connection->must_wake)) {
        connection->awaits_room = connection->must_wake = false;
        make_ready(connection);
        net->wake(net->context, NULL);
    }
}

// --- the server's sockets

static bool start(void *socket, void *owner)
{
    struct client_connection *connection = socket;
    connection->owner = owner;
    make_ready(connection);
    return true;
}

static struct socket_transfer receive_bytes(void *socket, void *into, size_t room)
{
    struct client_connection *connection = socket;
    size_t length = cut(connection->net, connection->arrived < room ? connection->arrived : room);
    if (connection->has_hung_up && connection->is_reset)
        return (struct socket_transfer){0, SOCKET_FAILED};
    if (length == 0)
        return (struct socket_transfer){0, connection->has_hung_up ? SOCKET_ENDED : SOCKET_BLOCKED};
    memcpy(into, connection->to_server.bytes, length);
    buf_consume(&connection->to_server, length);
    connection->arrived -= length;
    return (struct socket_transfer){length, SOCKET_READY};
}

static struct socket_transfer send_bytes(void *socket, struct slice bytes)
{
    struct client_connection *connection = socket;
    size_t room = connection->to_client.max - connection->to_client.length;
    size_t length = cut(connection->net, bytes.length < room ? bytes.length : room);
    if (connection->has_hung_up || connection->net->is_killed)
        return (struct socket_transfer){0, SOCKET_FAILED};
    if (connection->net->tap != NULL)
        connection->net->tap(connection->net->context, bytes);
    buf_append(&connection->to_client, bytes.bytes, length);
    connection->awaits_room |= length == 0;
    schedule(connection);
    return (struct socket_transfer){length, length > 0 ? SOCKET_READY : SOCKET_BLOCKED};
}

static struct socket_transfer send_for_ack(void *socket, struct slice bytes)
{
    struct client_connection *connection = socket;
    struct socket_transfer sent = send_bytes(socket, bytes);
    connection->prompt_bytes = connection->to_client.length;
    return sent;
}

static size_t unread(const void *socket)
{
    const struct client_connection *connection = socket;
    return connection->arrived;
}

static size_t unacknowledged(const void *socket)
{
    const struct client_connection *connection = socket;
    return unacknowledged_arrivals(connection) + connection->lost_bytes +
           connection->to_client.length;
}

static bool is_silent(const void *socket)
{
    const struct client_connection *connection = socket;
    return connection->is_cut;
}

// Simulated connections have no timeout.
static void tolerate_pauses(void *socket)
{
    (void)socket;
}

static void find_address(const void *socket, bool is_peer, struct sockaddr_storage *out)
{
    (void)socket;
    (void)is_peer;
    *out = (struct sockaddr_storage){.ss_family = AF_INET};
}

static int descriptor(const void *socket)
{
    const struct client_connection *connection = socket;
    return connection->number;
}

static void close_socket(void *socket)
{
    struct client_connection *connection = socket;
    CHECK(!connection->has_server_closed);
    connection->has_server_closed = true;
    list_remove(&connection->queue_link);
    schedule(connection);
}

// --- the server's listener and events

static void *accept_socket(void *self, unsigned listener, bool *is_excess)
{
    struct client_net_sim *net = self;
    struct list *link = list_take_first(&net->backlog);
    CHECK(listener == 0);
    *is_excess = false;
    return link != NULL ? LIST_ITEM(link, struct client_connection, queue_link) : NULL;
}

static void set_refusing(void *self, unsigned listener, bool refuses)
{
    struct client_net_sim *net = self;
    CHECK(listener == 0);
    net->accepts = !refuses;
    while (refuses && !list_empty(&net->backlog))
        close_socket(LIST_ITEM(net->backlog.next, struct client_connection, queue_link));
}

static enum err open_listener(void *self, unsigned listener, const char *address, uint16_t *port,
                              struct errmsg *detail)
{
    (void)detail;
    set_refusing(self, listener, false);
    *port = address_port(address);
    return ERR_OK;
}

static unsigned backlog(void *self, unsigned listener)
{
    const struct client_net_sim *net = self;
    unsigned count = 0;
    CHECK(listener == 0);
    for (const struct list *at = net->backlog.next; at != &net->backlog; at = at->next)
        count++;
    return count;
}

static void poll_events(void *self, struct client_net_events *out)
{
    struct client_net_sim *net = self;
    out->has_backlog = !list_empty(&net->backlog);
    out->has_timer_fired = net->has_timer_fired;
    net->has_timer_fired = false;
    for (out->count = 0; out->count < CLIENT_NET_EVENTS_MAX && !list_empty(&net->ready);
         out->count++) {
        const struct client_connection *connection =
            LIST_ITEM(list_take_first(&net->ready), struct client_connection, queue_link);
        out->sockets[out->count] =
            (struct socket_event){.owner = connection->owner,
                                  .is_readable = connection->arrived > 0 || connection->has_hung_up,
                                  .is_writable = !connection->awaits_room,
                                  .has_hung_up = connection->has_hung_up};
    }
}

static void fire_timer(void *context, void *argument)
{
    struct client_net_sim *net = context;
    net->has_timer_fired = true;
    net->wake(net->context, argument);
}

static void start_timer(void *self, uint64_t delay_us)
{
    struct client_net_sim *net = self;
    net->timer = timeline_add(net->timeline, timeline_now_us(net->timeline) + delay_us, fire_timer,
                              net, NULL);
}

struct client_net_sim *client_net_sim_new(struct timeline *timeline, uint64_t seed,
                                          timeline_call *wake, client_net_sim_tap *tap,
                                          void *context)
{
    struct client_net_sim *net = memory_new(sizeof *net);
    *net =
        (struct client_net_sim){.timeline = timeline, .wake = wake, .tap = tap, .context = context};
    rng_init(&net->rng, seed);
    list_init(&net->connections);
    list_init(&net->backlog);
    list_init(&net->ready);
    return net;
}

void client_net_sim_free(struct client_net_sim *net)
{
    for (struct list *link; net != NULL && (link = list_take_first(&net->connections)) != NULL;)
        free_connection(LIST_ITEM(link, struct client_connection, link));
    free(net);
}

struct client_net client_net_sim_port(struct client_net_sim *net)
{
    static const struct client_net_ops ops = {.listen = open_listener,
                                              .set_refusing = set_refusing,
                                              .backlog = backlog,
                                              .accept = accept_socket,
                                              .poll = poll_events,
                                              .start_timer = start_timer,
                                              .start = start,
                                              .receive = receive_bytes,
                                              .send = send_bytes,
                                              .send_for_ack = send_for_ack,
                                              .unread = unread,
                                              .unacknowledged = unacknowledged,
                                              .is_silent = is_silent,
                                              .tolerate_pauses = tolerate_pauses,
                                              .address = find_address,
                                              .descriptor = descriptor,
                                              .close = close_socket};
    return (struct client_net){.ops = &ops, .self = net, .is_in_memory = true};
}

bool client_net_sim_has_events(const struct client_net_sim *net)
{
    return net->has_timer_fired || !list_empty(&net->backlog) || !list_empty(&net->ready);
}

void client_net_sim_kill(struct client_net_sim *net)
{
    net->is_killed = true;
}

void client_net_sim_exit(struct client_net_sim *net, bool loses_output)
{
    net->is_killed = false;
    for (struct list *at = net->connections.next; loses_output && at != &net->connections;
         at = at->next)
        client_connection_cut(LIST_ITEM(at, struct client_connection, link));
    set_refusing(net, 0, true);
    timeline_cancel(net->timeline, net->timer);
    net->has_timer_fired = false;
}

// --- the clients' ends

bool client_net_sim_accepts(const struct client_net_sim *net)
{
    return net != NULL && net->accepts;
}

struct client_connection *client_net_sim_connect(struct client_net_sim *net,
                                                 client_connection_receive *receive, void *context)
{
    if (!client_net_sim_accepts(net))
        return NULL;
    struct client_connection *connection = memory_new(sizeof *connection);
    *connection = (struct client_connection){
        .net = net, .number = ++net->last_number, .receive = receive, .context = context};
    buf_init(&connection->to_server, UNREAD_BYTES_MAX);
    buf_init(&connection->to_client, rng_one_in(&net->rng, 2) ? SMALL_BUFFER_BYTES : BUFFER_BYTES);
    list_append(&net->connections, &connection->link);
    list_append(&net->backlog, &connection->queue_link);
    return connection;
}

void client_connection_send(struct client_connection *connection, struct slice bytes,
                            bool is_one_segment)
{
    buf_append_slice(&connection->to_server, bytes);
    CHECK(!connection->to_server.overflown);
    connection->is_one_segment = is_one_segment;
    connection->delayed_bytes = 0;
    schedule(connection);
}

void client_connection_arrive_now(struct client_connection *connection)
{
    connection->arrived = connection->to_server.length;
    connection->must_wake = true;
    if (!connection->has_server_closed)
        make_ready(connection);
    schedule(connection);
}

void client_connection_throttle(struct client_connection *connection)
{
    connection->is_throttled = true;
    connection->to_client.max = SMALL_BUFFER_BYTES;
}

void client_connection_cut(struct client_connection *connection)
{
    connection->is_cut = true;
}

void client_connection_close(struct client_connection *connection)
{
    connection->receive = NULL;
    connection->delayed_bytes = 0;
    schedule(connection);
}

void client_connection_reset(struct client_connection *connection)
{
    connection->lost_bytes += unacknowledged_arrivals(connection);
    connection->is_reset = true;
    client_connection_close(connection);
}
