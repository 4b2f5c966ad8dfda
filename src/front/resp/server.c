#include "front/resp/server.h"

#include "base/address.h"
#include "base/check.h"
#include "base/exposition.h"
#include "base/hash.h"
#include "base/log.h"
#include "front/entry/listener.h"
#include "front/resp/dispatch/client_loop.h"
#include "front/resp/dispatch/client_memory.h"
#include "front/resp/dispatch/tables.h"

#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <sys/timerfd.h>
#include <unistd.h>

enum {
    EVENTS_MAX = 256,
    ACCEPTED_MAX = 64, // connections accepted per port in one resp_server_run
    HELD_BYTES_MAX = 256 << 20,
    // File descriptors that are reserved for the stores, connections to other nodes and HTTP
    // clients.
    OTHER_DESCRIPTORS = 1792,
    CLIENTS_LEAST = 32,
    HANDSHAKE_TIMEOUT_S = 10,
    REVIEW_INTERVAL_US = 20 * 1000,
    RETRY_DELAY_NS = 5 * 1000 * 1000,
};

struct resp_server {
    struct resp resp;
    // An epoll instance that watches the listeners, the timers and all clients.
    int fd;
    int spare;           // a reserved descriptor, closed briefly to reject a client after EMFILE
    int handshake_timer; // a timerfd that fires every second while TLS handshakes are in progress
    bool timer_is_running;
    int retry_timer; // a timerfd that resumes the delayed clients
    bool retry_is_due;
    uint64_t review_us;     // when review_cluster is due
    bool has_reported_port; // the log says that a suspended port cannot listen again
};

static void end_client(struct client *client, const char *reason)
{
    incidents_note_disconnection(client, reason);
    client_end(client);
}

// --- the TLS handshake timeout

static void run_handshake_timer(struct resp_server *server, bool run)
{
    struct itimerspec period = {.it_interval.tv_sec = run, .it_value.tv_sec = run};
    if (run != server->timer_is_running)
        CHECK(timerfd_settime(server->handshake_timer, 0, &period, NULL) == 0);
    server->timer_is_running = run;
}

// Closes connections that have not completed the TLS handshake in time, so that they cannot use up
// the connection limit.
static void expire_handshakes(struct resp_server *server)
{
    struct resp *resp = &server->resp;
    struct list *next;
    uint64_t ticks;
    bool any_pending = false;
    if (read(server->handshake_timer, &ticks, sizeof ticks) < 0)
        return;
    uint64_t now_us = resp_now_us(resp);
    for (struct list *at = resp->clients.next; at != &resp->clients; at = next) {
        struct client *client = LIST_ITEM(at, struct client, link);
        next = at->next;
        if (client->pipe == NULL || resp->pipes->is_established(client->pipe))
            continue;
        if (now_us - client->since_us >= HANDSHAKE_TIMEOUT_S * UINT64_C(1000000) &&
            !host_was_long_busy(resp->host))
            end_client(client, "it has not completed the TLS handshake in time");
        else
            any_pending = true;
    }
    run_handshake_timer(server, any_pending);
}

// --- the retry timer

static bool needs_retry_timer(const struct resp_server *server)
{
    return !server->retry_is_due && !list_empty(&server->resp.delayed);
}

static void start_retry_timer(struct resp_server *server)
{
    struct itimerspec delay = {.it_value.tv_nsec = RETRY_DELAY_NS};
    CHECK(timerfd_settime(server->retry_timer, 0, &delay, NULL) == 0);
    server->retry_is_due = true;
}

static void resume_delayed(struct resp_server *server)
{
    struct resp *resp = &server->resp;
    uint64_t ticks;
    if (read(server->retry_timer, &ticks, sizeof ticks) < 0)
        return;
    server->retry_is_due = false;
    for (struct list *at = resp->delayed.next; at != &resp->delayed; at = at->next)
        LIST_ITEM(at, struct client, turn)->is_delayed = false;
    list_move_all(&resp->turns, &resp->delayed);
}

// --- accepting connections

static void reject_client(struct resp *resp, int socket)
{
    static const char why[] = "-ERR max number of clients reached\r\n";
    if (resp->pipes == NULL)
        (void)send(socket, why, sizeof why - 1, MSG_DONTWAIT | MSG_NOSIGNAL);
    close(socket);
    resp->refused_count++;
}

// Returns false when the accept queue is empty.
static bool accept_one(struct resp_server *server, enum port_kind kind)
{
    struct resp *resp = &server->resp;
    int listener = resp->ports[kind].listener;
    int yes = 1;
    int socket = accept4(listener, NULL, NULL, SOCK_NONBLOCK | SOCK_CLOEXEC);
    if (socket < 0 && (errno == EMFILE || errno == ENFILE) && server->spare >= 0) {
        close(server->spare);
        socket = accept4(listener, NULL, NULL, SOCK_NONBLOCK | SOCK_CLOEXEC);
        if (socket >= 0)
            reject_client(resp, socket);
        server->spare = open("/dev/null", O_RDONLY | O_CLOEXEC);
        return socket >= 0;
    }
    if (socket < 0)
        return errno == EINTR || errno == ECONNABORTED;
    if (resp->client_count >= resp->clients_max) {
        reject_client(resp, socket);
        return true;
    }
    (void)setsockopt(socket, IPPROTO_TCP, TCP_NODELAY, &yes, sizeof yes);
    struct client *client = client_new(resp, kind, socket);
    struct epoll_event event = {.events = EPOLLIN | EPOLLOUT | EPOLLRDHUP | EPOLLET,
                                .data.ptr = client};
    if (epoll_ctl(server->fd, EPOLL_CTL_ADD, socket, &event) != 0)
        client_end(client);
    else if (resp->pipes != NULL)
        run_handshake_timer(server, true);
    return true;
}

static void accept_some(struct resp_server *server, enum port_kind kind)
{
    const struct resp_port *port = &server->resp.ports[kind];
    bool has_backlog = port->listener >= 0 && !port->is_suspended;
    for (int i = 0; has_backlog && i < ACCEPTED_MAX; i++)
        has_backlog = accept_one(server, kind);
}

// --- running clients

static void take_event(struct resp *resp, const struct epoll_event *event)
{
    struct client *client = event->data.ptr;
    // A TLS handshake runs inside reads, and may have been waiting for the socket to become
    // writable.
    client->readable |= (event->events & ~(uint32_t)EPOLLOUT) != 0 || client->pipe != NULL;
    bool hangs_up = !client->hung_up && (event->events & ~(uint32_t)(EPOLLIN | EPOLLOUT)) != 0;
    client->hung_up |= hangs_up;
    if (hangs_up && client->batch.count > 0 && client_has_given_up(client))
        batch_cancel(client);
    client->writable |= (event->events & ~(uint32_t)(EPOLLIN | EPOLLRDHUP)) != 0;
    if (list_empty(&client->turn))
        list_append(&resp->turns, &client->turn);
}

static void take_events(struct resp_server *server)
{
    struct epoll_event events[EVENTS_MAX];
    int count = epoll_wait(server->fd, events, EVENTS_MAX, 0);
    bool has_backlog = false;
    bool timer_fired = false;
    for (int i = 0; i < count; i++) {
        if (events[i].data.ptr == NULL)
            has_backlog = true;
        else if (events[i].data.ptr == &server->handshake_timer)
            timer_fired = true;
        else if (events[i].data.ptr == &server->retry_timer)
            resume_delayed(server);
        else
            take_event(&server->resp, &events[i]);
    }
    // expire_handshakes frees clients that `events` may point to, so it runs after the loop.
    if (timer_fired)
        expire_handshakes(server);
    for (enum port_kind kind = 0; has_backlog && kind < PORT_KINDS; kind++)
        accept_some(server, kind);
}

// --- reacting to the state of the cluster

static void disconnect_revoked(struct resp *resp)
{
    const struct cluster_map *map = host_map(resp->host);
    struct list *next;
    if (!resp_has_new_map(resp))
        return;
    resp->epoch = map->epoch;
    for (struct list *at = resp->clients.next; at != &resp->clients; at = next) {
        struct client *client = LIST_ITEM(at, struct client, link);
        next = at->next;
        if (!access_is_valid(&client->access, map))
            end_client(client, "its token was revoked");
    }
}

static void suspend_port(struct resp_server *server, struct resp_port *port)
{
    CHECK(epoll_ctl(server->fd, EPOLL_CTL_DEL, port->listener, NULL) == 0);
    listener_suspend(port->listener);
    port->is_suspended = true;
    port->stale_backlog = 0;
}

static void resume_port(struct resp_server *server, struct resp_port *port)
{
    struct epoll_event event = {.events = EPOLLIN};
    port->is_suspended = !listener_resume(port->listener) ||
                         epoll_ctl(server->fd, EPOLL_CTL_ADD, port->listener, &event) != 0;
    if (port->is_suspended && !server->has_reported_port)
        log_line(LOG_ERROR, "cannot listen on the Redis port %u again: %s; retrying", port->port,
                 strerror(errno));
    server->has_reported_port |= port->is_suspended;
}

// Only a refused connection makes a client try the next address of a DNS name.
static void update_port(struct resp_server *server, struct resp_port *port)
{
    bool must_refuse = server->resp.withdrawal.refuses_connections;
    if (port->listener >= 0 && must_refuse && !port->is_suspended)
        suspend_port(server, port);
    else if (!must_refuse && port->is_suspended)
        resume_port(server, port);
}

// The node's own timers wake the event loop often enough, so the review needs no timer.
static bool is_review_due(const struct resp_server *server, uint64_t now_us)
{
    const struct resp *resp = &server->resp;
    return now_us >= server->review_us || resp_has_new_map(resp) ||
           (resp->withdrawal.stalled_us != 0 && host_is_serving(resp->host));
}

static void review_cluster(struct resp_server *server)
{
    struct resp *resp = &server->resp;
    const struct map_node *self = resp_own_member(resp);
    server->review_us = resp->run_us + REVIEW_INTERVAL_US;
    disconnect_revoked(resp);
    // Messages are not sent to a member that is marked as down.
    if (self != NULL && self->state != NODE_UP)
        topics_disconnect_subscribed_before(&resp->topics, UINT64_MAX);
    withdrawal_update(resp);
    incidents_update(&resp->incidents, resp->run_us);
    for (int i = 0; i < PORT_KINDS; i++)
        update_port(server, &resp->ports[i]);
    tracker_update(resp);
    broker_update(resp);
    announcements_send(resp);
    sentinel_update(resp);
}

void resp_server_run(struct resp_server *server)
{
    struct resp *resp = &server->resp;
    struct list now;
    struct list *turn;
    resp->stats.clock_us = resp->run_us = resp_now_us(resp);
    clients_look_for_pause(resp);
    resp_update_throughput(resp);
    if (is_review_due(server, resp->run_us))
        review_cluster(server);
    take_events(server);
    broker_run(resp);
    tracker_run(resp);
    list_init(&now);
    list_move_all(&now, &resp->turns);
    while ((turn = list_take_first(&now)) != NULL)
        client_run(LIST_ITEM(turn, struct client, turn));
    for (struct client *client; (client = client_memory_find_excess(resp)) != NULL;)
        client_end(client);
    if (needs_retry_timer(server))
        start_retry_timer(server);
}

bool resp_server_wants_run(const struct resp_server *server)
{
    const struct resp *resp = &server->resp;
    return !list_empty(&resp->turns) || broker_has_work(resp) || tracker_has_work(resp) ||
           needs_retry_timer(server) || is_review_due(server, resp_now_us(resp));
}

// --- setup and teardown

static uint32_t clients_standard(void)
{
    return listener_clients_max(CLIENTS_LEAST, RESP_CLIENTS_MAX, OTHER_DESCRIPTORS);
}

static void disconnect_root_clients(struct resp *resp)
{
    struct list *next;
    for (struct list *at = resp->clients.next; at != &resp->clients; at = next) {
        struct client *client = LIST_ITEM(at, struct client, link);
        next = at->next;
        if (access_is_root(&client->access))
            end_client(client, "the root token has changed");
    }
}

enum err resp_server_set_token(struct resp_server *server, const char *token, struct errmsg *detail)
{
    struct resp *resp = &server->resp;
    if (token != NULL && resp->token_bytes > 0 &&
        token_is(slice_of_text(token), slice_of(resp->token, resp->token_bytes)))
        return ERR_OK;
    enum err error = token_take(token, resp->token, &resp->token_bytes, detail);
    if (error != ERR_OK)
        return error;
    resp->login_limiter.seed = hash64(slice_of(resp->token, resp->token_bytes), 0);
    disconnect_root_clients(resp);
    return ERR_OK;
}

static void fill_in(struct resp *resp, const struct resp_server_config *config)
{
    resp->host = config->host;
    resp->pipes = config->pipes;
    resp->clock = config->clock;
    resp->clients_max = config->clients_max > 0 ? config->clients_max : clients_standard();
    resp->held_bytes_max = config->held_bytes_max > 0 ? config->held_bytes_max : HELD_BYTES_MAX;
    resp->began_us = resp_now_us(resp);
    resp->throughput.since_us = resp->began_us;
    resp->pauses = host_pauses(config->host);
    rng_init(&resp->rng, host_store_id(config->host) ^ resp->began_us);
    topics_init(&resp->topics);
    tracker_init(&resp->tracker);
    resp->has_exited = config->has_exited;
    resp->context = config->context;
    snprintf(resp->sentinel.name, sizeof resp->sentinel.name, "%s",
             config->sentinel_name != NULL ? config->sentinel_name : SENTINEL_NAME_DEFAULT);
    slowlog_init(&resp->slowlog);
    list_init(&resp->broker.in_flight);
    list_init(&resp->clients);
    list_init(&resp->monitors);
    list_init(&resp->turns);
    list_init(&resp->delayed);
    txn_init(&resp->txn);
    writer_init(&resp->discarded);
    resp->families = front_families;
    families_add_to(&resp->commands.table, front_families);
    families_add_to(&resp->commands.table, command_families);
}

// Listens on `address` and adds the listener to epoll. Does nothing if `address` is NULL.
static enum err open_port(struct resp_server *server, enum port_kind kind, const char *address,
                          struct errmsg *detail)
{
    struct resp_port *port = &server->resp.ports[kind];
    struct epoll_event event = {.events = EPOLLIN};
    if (address == NULL)
        return ERR_OK;
    enum err error = listener_open(address, &port->listener, &port->port, detail);
    if (error == ERR_OK && epoll_ctl(server->fd, EPOLL_CTL_ADD, port->listener, &event) != 0)
        error = errmsg_set(detail, ERR_IO, "cannot poll for Redis clients: %s", strerror(errno));
    return error;
}

static void advertise(struct resp *resp, const char *address)
{
    uint16_t port = address_port(address);
    snprintf(resp->announcements.address, sizeof resp->announcements.address, "%.*s:%u",
             (int)(strrchr(address, ':') - address), address,
             port != 0 ? port : resp->ports[PORT_STANDALONE].port);
}

static bool open_timer(struct resp_server *server, int *timer)
{
    struct epoll_event event = {.events = EPOLLIN, .data.ptr = timer};
    *timer = timerfd_create(CLOCK_MONOTONIC, TFD_NONBLOCK | TFD_CLOEXEC);
    return *timer >= 0 && epoll_ctl(server->fd, EPOLL_CTL_ADD, *timer, &event) == 0;
}

static enum err open_epoll(struct resp_server *server, struct errmsg *detail)
{
    server->handshake_timer = server->retry_timer = -1;
    server->fd = epoll_create1(EPOLL_CLOEXEC);
    if (server->fd < 0 || !open_timer(server, &server->handshake_timer) ||
        !open_timer(server, &server->retry_timer))
        return errmsg_set(detail, ERR_IO, "cannot poll for Redis clients: %s", strerror(errno));
    return ERR_OK;
}

enum err resp_server_open(const struct resp_server_config *config, struct resp_server **out,
                          struct errmsg *detail)
{
    *out = NULL;
    struct resp_server *server = memory_zeroed(1, sizeof *server);
    server->spare = open("/dev/null", O_RDONLY | O_CLOEXEC);
    fill_in(&server->resp, config);
    for (int i = 0; i < PORT_KINDS; i++)
        server->resp.ports[i].listener = -1;
    enum err error = open_epoll(server, detail);
    if (error == ERR_OK)
        error = resp_server_set_token(server, config->token, detail);
    if (error == ERR_OK)
        error = open_port(server, PORT_STANDALONE, config->listen_address, detail);
    if (error == ERR_OK)
        error = open_port(server, PORT_CLUSTER, config->cluster_address, detail);
    if (error == ERR_OK && config->advertised_address != NULL)
        advertise(&server->resp, config->advertised_address);
    if (error == ERR_OK)
        *out = server;
    else
        resp_server_close(server);
    return error;
}

void resp_server_close(struct resp_server *server)
{
    if (server == NULL)
        return;
    while (!list_empty(&server->resp.clients))
        client_end(LIST_ITEM(server->resp.clients.next, struct client, link));
    broker_release(&server->resp.broker);
    tracker_release(&server->resp.tracker);
    topics_release(&server->resp.topics);
    slowlog_trim(&server->resp.slowlog, 0);
    txn_release(&server->resp.txn);
    buf_release(&server->resp.discarded.bytes);
    free(server->resp.arguments.items);
    struct spares *spares = &server->resp.spares;
    while (spares->count > 0)
        buf_release(&spares->bufs[--spares->count]);
    const int descriptors[] = {server->resp.ports[PORT_STANDALONE].listener,
                               server->resp.ports[PORT_CLUSTER].listener,
                               server->fd,
                               server->spare,
                               server->handshake_timer,
                               server->retry_timer};
    for (size_t i = 0; i < sizeof descriptors / sizeof descriptors[0]; i++)
        if (descriptors[i] >= 0)
            close(descriptors[i]);
    free(server);
}

void resp_server_append_metrics(const struct resp_server *server, struct buf *out)
{
    const struct incidents *incidents =
        server != NULL ? &server->resp.incidents : &(struct incidents){0};
    exposition_add(out, "brusio_redis_stopped_total", EXPOSITION_COUNTER,
                   "Total commands and scripts of this node's clients that exceeded their "
                   "time or memory limit.",
                   (double)incidents->stopped_count);
    exposition_add(
        out, "brusio_redis_disconnections_total", EXPOSITION_COUNTER,
        "Total Redis clients that this node has disconnected for a reason that it logged.",
        (double)incidents->disconnected_count);
}

int resp_server_fd(const struct resp_server *server)
{
    return server->fd;
}
