#include "adapter/guest_port/guest_tcp.h"

#include "adapter/guest_port/guest_dial.h"
#include "adapter/guest_port/guest_stream.h"
#include "adapter/net/net_names.h"
#include "base/tcp_progress.h"
#include "base/check.h"
#include "base/list.h"
#include "base/log.h"

#include <errno.h>
#include <gnutls/gnutls.h>
#include <netinet/tcp.h>
#include <stdlib.h>
#include <unistd.h>
#include <uv.h>

enum { RECORDS_PER_TURN = 16, ACCEPTS_PER_TURN = 16, BACKLOG = 128, SWEEP_MS = 1000 };
enum {
    HURRIED_MS = 2500, // see guest_dial.h
    // The link behind a proxy cannot be measured, so the tunnel and the handshake get this long.
    PROXY_MS = 30000,
    RESOLVE_MS = 30000, // the resolver repeats a query after 5 seconds
    // The kernel closes an outgoing connection if sent data stays unacknowledged for this long, and
    // probes one that has been silent for KEEPALIVE_S. The probes cost about 1 MB a day.
    UNACKNOWLEDGED_MS = 4000,
    KEEPALIVE_S = 10,
    // A guest has several connections to other guests, so it need not notice a lost one as quickly.
    PARTNER_KEEPALIVE_S = 90
};

enum stage {
    STAGE_NO_SOCKET, // the host is being resolved, or its address is unusable
    STAGE_CONNECTING,
    STAGE_TUNNELING, // waiting for the proxy's response
    STAGE_HANDSHAKE,
    STAGE_OPEN,
    STAGE_CLOSED
};

struct connection {
    struct list link;
    struct guest_tcp *tcp; // invalid in STAGE_CLOSED
    uint64_t id;
    enum stage stage;
    bool is_outgoing;
    // The caller has closed the connection, so no more callbacks are made for it.
    bool is_abandoned;
    uint64_t deadline_ms; // UINT64_MAX for none
    const char *failure;  // the error message to report if the deadline passes
    int socket;
    bool is_busy;         // bytes may have moved since the last sweep
    uint64_t moved_bytes; // at that sweep
    struct net_lookup lookup;
    struct guest_dial dial;
    struct buf proxy_response;
    uv_poll_t poll;
    struct guest_stream stream;
};

struct guest_tcp {
    uv_loop_t *loop;
    struct signing_key authority;
    struct guest_net_events events;
    gnutls_certificate_credentials_t credentials;
    struct guest_proxy proxy;
    bool prefers_proxy;      // the last connection to a member was made through it
    struct list connections; // oldest first
    uint64_t last_id;
    struct net_names names;
    uv_timer_t timer;
    int listener; // the listening socket, or -1
    uv_poll_t listener_poll;
    unsigned open_handles;
};

// --- closing

static void on_connection_closed(uv_handle_t *handle)
{
    struct connection *connection = handle->data;
    guest_stream_release(&connection->stream);
    close(connection->socket);
    free(connection);
}

// Closes a connection without reporting it. If it has a socket, a libuv callback frees it later.
static void discard(struct connection *connection)
{
    enum stage stage = connection->stage;
    list_remove(&connection->link);
    connection->stage = STAGE_CLOSED;
    net_lookup_cancel(&connection->lookup);
    guest_dial_release(&connection->dial);
    buf_release(&connection->proxy_response);
    if (stage == STAGE_NO_SOCKET)
        free(connection);
    else
        uv_close((uv_handle_t *)&connection->poll, on_connection_closed);
}

static void dial_next(struct connection *failed);

// Closes a connection and reports it, unless it has not opened yet and another attempt is left.
static void fail(struct connection *connection, const char *reason)
{
    struct guest_dial *dial = &connection->dial;
    struct errmsg text;
    bool was_cut_short =
        guest_dial_is_hurried(dial) && connection->deadline_ms <= uv_now(connection->tcp->loop);
    if (!connection->is_abandoned && guest_dial_on_failure(dial, was_cut_short, reason)) {
        dial_next(connection);
        return;
    }
    guest_dial_describe(dial, &connection->tcp->proxy, reason, &text);
    const struct guest_net_events *events = &connection->tcp->events;
    uint64_t id = connection->id;
    bool is_reported =
        !connection->is_abandoned && (connection->is_outgoing || connection->stage == STAGE_OPEN);
    discard(connection);
    if (is_reported)
        events->closed(events->context, id, text.text);
}

// Returns whether this computer would now reach the other end from a different address, or not at
// all. It has then changed networks, and the connection's packets no longer arrive.
static bool has_moved(const struct connection *connection)
{
    struct sockaddr_storage remote = {0}, local = {0}, routed = {0};
    socklen_t lengths[] = {sizeof remote, sizeof local, sizeof routed};
    if (getpeername(connection->socket, (struct sockaddr *)&remote, &lengths[0]) != 0 ||
        getsockname(connection->socket, (struct sockaddr *)&local, &lengths[1]) != 0)
        return false;
    // Connecting a datagram socket sends nothing. It only selects the route and the source address.
    int probe = socket(remote.ss_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    if (probe < 0)
        return false;
    bool is_routed = connect(probe, (struct sockaddr *)&remote, lengths[0]) == 0 &&
                     getsockname(probe, (struct sockaddr *)&routed, &lengths[2]) == 0;
    close(probe);
    // The port has the same offset in both address families.
    ((struct sockaddr_in *)&local)->sin_port = ((struct sockaddr_in *)&routed)->sin_port = 0;
    return !is_routed || memcmp(&local, &routed, sizeof local) != 0;
}

static void expire_moved(const struct guest_tcp *tcp)
{
    for (struct list *at = tcp->connections.next; at != &tcp->connections; at = at->next) {
        struct connection *connection = LIST_ITEM(at, struct connection, link);
        if (connection->is_outgoing && connection->stage == STAGE_OPEN && has_moved(connection)) {
            connection->deadline_ms = 0;
            connection->failure = "this computer's network has changed";
        }
    }
}

static void limit_unacknowledged(int socket, unsigned patience_ms)
{
    const unsigned timeout_ms = UNACKNOWLEDGED_MS + patience_ms;
    (void)setsockopt(socket, IPPROTO_TCP, TCP_USER_TIMEOUT, &timeout_ms, sizeof timeout_ms);
}

// Returns whether bytes have moved since the last call, and adapts the timeouts to the link.
static bool note_progress(struct connection *connection)
{
    struct tcp_progress progress = tcp_progress_of(connection->socket);
    connection->is_busy = progress.is_sending;
    if (progress.moved_bytes == connection->moved_bytes)
        return false;
    connection->moved_bytes = progress.moved_bytes;
    if (connection->is_outgoing)
        limit_unacknowledged(connection->socket, progress.patience_ms);
    if (connection->is_abandoned)
        connection->deadline_ms =
            uv_now(connection->tcp->loop) + GUEST_CONNECT_MS_MAX + progress.patience_ms;
    return true;
}

// The callback may close its own connection.
static void report_progress(const struct guest_tcp *tcp)
{
    for (struct list *at = tcp->connections.next, *next; at != &tcp->connections; at = next) {
        struct connection *connection = LIST_ITEM(at, struct connection, link);
        next = at->next;
        if (connection->is_busy && note_progress(connection) && !connection->is_abandoned)
            tcp->events.active(tcp->events.context, connection->id);
    }
}

static struct connection *find_overdue(const struct guest_tcp *tcp)
{
    for (struct list *at = tcp->connections.next; at != &tcp->connections; at = at->next) {
        struct connection *connection = LIST_ITEM(at, struct connection, link);
        if (connection->deadline_ms <= uv_now(tcp->loop))
            return connection;
    }
    return NULL;
}

static void on_listener(uv_poll_t *handle, int status, int events);

static void on_sweep(uv_timer_t *handle)
{
    struct guest_tcp *tcp = handle->data;
    struct connection *overdue;
    if (tcp->listener >= 0 && !uv_is_active((uv_handle_t *)&tcp->listener_poll))
        uv_poll_start(&tcp->listener_poll, UV_READABLE, on_listener);
    report_progress(tcp);
    expire_moved(tcp);
    while ((overdue = find_overdue(tcp)) != NULL)
        fail(overdue, overdue->failure);
}

// --- reading and writing

static void on_ready(uv_poll_t *handle, int status, int events);

static void await(struct connection *connection, int events)
{
    uv_poll_start(&connection->poll, events, on_ready);
}

// Passes each complete received message to the callback. Returns false if the connection has been
// closed.
static bool deliver(struct connection *connection)
{
    const struct guest_net_events *events = &connection->tcp->events;
    struct slice message;
    enum err error = ERR_OK;
    while (error == ERR_OK && connection->stage == STAGE_OPEN && !connection->is_abandoned) {
        error = guest_stream_next(&connection->stream, &message);
        if (error == ERR_OK)
            events->message(events->context, connection->id, &connection->stream.peer, message);
    }
    if (error != ERR_TOO_LARGE)
        return connection->stage == STAGE_OPEN;
    fail(connection, "the other end sent a message that is too large");
    return false;
}

static void transfer(struct connection *connection)
{
    enum err error = ERR_OK;
    connection->is_busy = true;
    for (unsigned i = 0; i < RECORDS_PER_TURN && error == ERR_OK && !connection->is_abandoned;
         i++) {
        error = guest_stream_read(&connection->stream);
        if (!deliver(connection))
            return;
    }
    if (error == ERR_OK || error == ERR_RETRY)
        error = guest_stream_flush(&connection->stream);
    int reading = connection->is_abandoned ? 0 : UV_READABLE;
    if (error == ERR_RETRY)
        await(connection, reading | UV_WRITABLE);
    else if (error == ERR_OK && !connection->is_abandoned)
        await(connection, reading);
    else
        fail(connection, "the connection was closed");
}

// Writes the IP address of the other end. An IPv4 client of an IPv6 socket gets its IPv4 address.
static void format_host(int socket, char out[NET_ADDRESS_TEXT_BYTES])
{
    struct sockaddr_storage address = {0};
    socklen_t length = sizeof address;
    const struct in6_addr *ip = &((const struct sockaddr_in6 *)&address)->sin6_addr;
    out[0] = '\0';
    if (getpeername(socket, (struct sockaddr *)&address, &length) != 0)
        return;
    if (address.ss_family == AF_INET6 && IN6_IS_ADDR_V4MAPPED(ip)) {
        (void)uv_inet_ntop(AF_INET, ip->s6_addr + 12, out, NET_ADDRESS_TEXT_BYTES);
        return;
    }
    net_address_format((const struct sockaddr *)&address, out);
    char *colon = strrchr(out, ':');
    if (colon != NULL)
        *colon = '\0';
}

static void watch_liveness(int socket, int idle_s)
{
    const int one = 1;
    const int interval_s = UNACKNOWLEDGED_MS / 1000;
    limit_unacknowledged(socket, tcp_progress_of(socket).patience_ms);
    (void)setsockopt(socket, IPPROTO_TCP, TCP_KEEPIDLE, &idle_s, sizeof idle_s);
    (void)setsockopt(socket, IPPROTO_TCP, TCP_KEEPINTVL, &interval_s, sizeof interval_s);
    (void)setsockopt(socket, SOL_SOCKET, SO_KEEPALIVE, &one, sizeof one);
}

static uint64_t deadline_after(const struct connection *connection, unsigned limit_ms)
{
    return uv_now(connection->tcp->loop) + limit_ms +
           tcp_progress_of(connection->socket).patience_ms;
}

static void shake_hands(struct connection *connection)
{
    struct guest_stream *stream = &connection->stream;
    struct guest_tcp *tcp = connection->tcp;
    char host[NET_ADDRESS_TEXT_BYTES];
    enum err error = guest_stream_handshake(stream);
    if (error == ERR_RETRY) {
        await(connection, guest_stream_handshake_writes(stream) ? UV_WRITABLE : UV_READABLE);
        return;
    }
    if (error != ERR_OK) {
        fail(connection, error == ERR_FOREIGN ? "its certificate belongs to another cluster"
                                              : "the TLS handshake failed; is this a guest port?");
        return;
    }
    connection->stage = STAGE_OPEN;
    if (connection->is_outgoing && stream->peer.role == GUEST_ROLE_MEMBER)
        tcp->prefers_proxy = connection->dial.round == GUEST_ROUND_PROXY;
    guest_dial_release(&connection->dial);
    connection->dial = (struct guest_dial){.round = GUEST_ROUND_DIRECT};
    if (connection->is_outgoing)
        watch_liveness(connection->socket,
                       stream->peer.role == GUEST_ROLE_MEMBER ? KEEPALIVE_S : PARTNER_KEEPALIVE_S);
    connection->deadline_ms = stream->peer.role == GUEST_ROLE_ANONYMOUS
                                  ? deadline_after(connection, GUEST_ANONYMOUS_MS_MAX)
                                  : UINT64_MAX;
    await(connection, UV_READABLE);
    format_host(connection->socket, host);
    tcp->events.opened(tcp->events.context, connection->id, &stream->peer, host);
}

static void begin_handshake(struct connection *connection)
{
    struct guest_tcp *tcp = connection->tcp;
    int one = 1;
    (void)setsockopt(connection->socket, IPPROTO_TCP, TCP_NODELAY, &one, sizeof one);
    connection->stage = STAGE_HANDSHAKE;
    connection->deadline_ms = deadline_after(
        connection, connection->dial.round == GUEST_ROUND_PROXY ? PROXY_MS : GUEST_CONNECT_MS_MAX);
    if (guest_stream_init(&connection->stream, connection->socket, connection->is_outgoing,
                          tcp->credentials, &tcp->authority) == ERR_OK)
        shake_hands(connection);
    else
        fail(connection, "cannot create a TLS session");
}

// The request is far smaller than a new socket's buffer, so one call sends it.
static void begin_tunnel(struct connection *connection)
{
    struct buf request;
    buf_init(&request, GUEST_PROXY_REQUEST_BYTES_MAX);
    guest_proxy_append_request(&request, &connection->tcp->proxy, &connection->dial.target);
    bool is_sent = send(connection->socket, request.bytes, request.length, MSG_NOSIGNAL) ==
                   (ssize_t)request.length;
    buf_release(&request);
    connection->stage = STAGE_TUNNELING;
    connection->deadline_ms = deadline_after(connection, PROXY_MS);
    if (is_sent)
        await(connection, UV_READABLE);
    else
        fail(connection, "the connection was closed");
}

static void read_tunnel_response(struct connection *connection)
{
    struct buf *response = &connection->proxy_response;
    uint8_t bytes[GUEST_PROXY_RESPONSE_BYTES_MAX];
    struct errmsg detail = {"the connection was closed"};
    ssize_t length = recv(connection->socket, bytes, sizeof bytes - response->length, 0);
    if (length < 0 && (errno == EAGAIN || errno == EINTR))
        return;
    enum err error = ERR_NETWORK;
    if (length > 0) {
        buf_append(response, bytes, (size_t)length);
        error = guest_proxy_read_response(buf_slice(response), &detail);
    }
    if (error == ERR_OK)
        begin_handshake(connection);
    else if (error != ERR_RETRY)
        fail(connection, detail.text);
}

static void on_ready(uv_poll_t *handle, int status, int events)
{
    struct connection *connection = handle->data;
    int error = 0;
    socklen_t length = sizeof error;
    (void)events;
    if (status != 0 || connection->stage == STAGE_CONNECTING)
        (void)getsockopt(connection->socket, SOL_SOCKET, SO_ERROR, &error, &length);
    if (status != 0 || error != 0)
        fail(connection, error != 0 ? strerror(error) : "the connection failed");
    else if (connection->stage == STAGE_CONNECTING && connection->dial.round == GUEST_ROUND_PROXY)
        begin_tunnel(connection);
    else if (connection->stage == STAGE_TUNNELING)
        read_tunnel_response(connection);
    else if (connection->stage == STAGE_CONNECTING)
        begin_handshake(connection);
    else if (connection->stage == STAGE_HANDSHAKE)
        shake_hands(connection);
    else
        transfer(connection);
}

// --- new connections

static struct connection *add_connection(struct guest_tcp *tcp, uint64_t id)
{
    struct connection *connection = memory_zeroed(1, sizeof *connection);
    connection->tcp = tcp;
    connection->id = id;
    connection->is_outgoing = (id & GUEST_CONNECTION_OUTGOING) != 0;
    connection->deadline_ms = uv_now(tcp->loop) + GUEST_CONNECT_MS_MAX;
    connection->failure = "the connection timed out";
    net_lookup_init(&connection->lookup);
    buf_init(&connection->proxy_response, GUEST_PROXY_RESPONSE_BYTES_MAX);
    list_append(&tcp->connections, &connection->link);
    return connection;
}

static void attach(struct connection *connection, int socket)
{
    connection->socket = socket;
    connection->stage = STAGE_CONNECTING;
    CHECK(uv_poll_init(connection->tcp->loop, &connection->poll, socket) == 0);
    connection->poll.data = connection;
}

// Returns the host of the current round.
static const struct net_address *host_of(const struct connection *connection)
{
    return connection->dial.round == GUEST_ROUND_PROXY ? &connection->tcp->proxy.address
                                                       : &connection->dial.target;
}

// The periodic timer (on_sweep) reports the failure, because the deadline has already passed.
static void fail_later(struct connection *connection, const char *reason)
{
    connection->failure = reason;
    connection->deadline_ms = 0;
}

static void dial_untried(struct connection *connection)
{
    struct guest_dial *dial = &connection->dial;
    struct sockaddr_storage address = guest_dial_take_address(dial);
    int descriptor = socket(address.ss_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (descriptor >= 0)
        attach(connection, descriptor);
    if (descriptor < 0 || (connect(descriptor, (struct sockaddr *)&address, sizeof address) != 0 &&
                           errno != EINPROGRESS)) {
        fail(connection, strerror(errno));
        return;
    }
    connection->deadline_ms = uv_now(connection->tcp->loop) +
                              (guest_dial_is_hurried(dial) ? HURRIED_MS : GUEST_CONNECT_MS_MAX);
    await(connection, UV_WRITABLE);
}

static void on_resolved(void *owner, int status, const struct addrinfo *found)
{
    struct connection *connection = owner;
    if (status != 0) {
        fail(connection, "the host name cannot be resolved");
        return;
    }
    guest_dial_add_addresses(&connection->dial, found, host_of(connection)->port);
    dial_untried(connection);
}

static void resolve(struct connection *connection)
{
    connection->deadline_ms = uv_now(connection->tcp->loop) + RESOLVE_MS;
    if (net_names_find(&connection->tcp->names, host_of(connection)->host, &connection->lookup,
                       on_resolved, connection) != ERR_OK)
        fail_later(connection, "too many host names are being resolved");
}

// Replaces a failed attempt with the next one, under the same ID.
static void dial_next(struct connection *failed)
{
    struct connection *next = add_connection(failed->tcp, failed->id);
    next->dial = failed->dial;
    failed->dial = (struct guest_dial){0};
    discard(failed);
    if (guest_dial_has_address(&next->dial))
        dial_untried(next);
    else
        resolve(next);
}

static bool is_unverified(const struct connection *connection)
{
    return !connection->is_outgoing && (connection->stage != STAGE_OPEN ||
                                        connection->stream.peer.role == GUEST_ROLE_ANONYMOUS);
}

static void limit_unverified(struct guest_tcp *tcp)
{
    struct connection *oldest = NULL;
    unsigned count = 0;
    for (struct list *at = tcp->connections.next; at != &tcp->connections; at = at->next) {
        struct connection *connection = LIST_ITEM(at, struct connection, link);
        if (is_unverified(connection) && count++ == 0)
            oldest = connection;
    }
    if (count >= GUEST_UNVERIFIED_MAX)
        fail(oldest, "too many connections have no certificate");
}

static void on_listener(uv_poll_t *handle, int status, int events)
{
    struct guest_tcp *tcp = handle->data;
    (void)status;
    (void)events;
    for (unsigned i = 0; i < ACCEPTS_PER_TURN; i++) {
        int socket = accept4(tcp->listener, NULL, NULL, SOCK_NONBLOCK | SOCK_CLOEXEC);
        if (socket < 0) {
            // When file descriptors run out, the listening socket stays readable and the event loop
            // would spin. Stop polling it; the periodic timer (on_sweep) starts polling again.
            if (errno == EMFILE || errno == ENFILE)
                uv_poll_stop(handle);
            return;
        }
        limit_unverified(tcp);
        struct connection *connection = add_connection(tcp, ++tcp->last_id);
        attach(connection, socket);
        begin_handshake(connection);
    }
}

// --- the port

static struct connection *find(const struct guest_tcp *tcp, uint64_t id)
{
    for (struct list *at = tcp->connections.next; at != &tcp->connections; at = at->next) {
        struct connection *connection = LIST_ITEM(at, struct connection, link);
        if (connection->id == id)
            return connection->is_abandoned ? NULL : connection;
    }
    return NULL;
}

static void connect_to(void *net, uint64_t id, const char *text, enum guest_role server)
{
    struct guest_tcp *tcp = net;
    struct connection *connection = add_connection(tcp, id);
    struct net_address address;
    if (net_address_parse(text, &address) != ERR_OK) {
        fail_later(connection, "the address is malformed");
        return;
    }
    guest_dial_init(&connection->dial, &address,
                    server == GUEST_ROLE_MEMBER && guest_proxy_serves(&tcp->proxy, &address),
                    tcp->prefers_proxy);
    resolve(connection);
}

static void send_to(void *net, uint64_t id, struct slice message)
{
    struct connection *connection = find(net, id);
    if (connection == NULL || connection->stage != STAGE_OPEN)
        return;
    guest_stream_queue(&connection->stream, message);
    await(connection, UV_READABLE | UV_WRITABLE);
    if (connection->stream.output.overflown)
        connection->deadline_ms = 0;
}

static void abandon(void *net, uint64_t id)
{
    struct connection *connection = find(net, id);
    if (connection == NULL)
        return;
    connection->is_abandoned = true;
    if (connection->stage != STAGE_OPEN || connection->stream.output.length == 0) {
        discard(connection);
        return;
    }
    connection->deadline_ms = deadline_after(connection, GUEST_CONNECT_MS_MAX);
    await(connection, UV_WRITABLE);
}

struct guest_net guest_tcp_port(struct guest_tcp *tcp)
{
    static const struct guest_net_ops ops = {
        .connect = connect_to, .send = send_to, .close = abandon};
    return (struct guest_net){.ops = &ops, .self = tcp};
}

// --- opening and closing the port

static int bind_to(const struct addrinfo *found, uint16_t port)
{
    struct sockaddr_storage address;
    int one = 1;
    net_address_choose(found, 0, port, &address);
    int descriptor = socket(address.ss_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (descriptor < 0 ||
        (setsockopt(descriptor, SOL_SOCKET, SO_REUSEADDR, &one, sizeof one) == 0 &&
         bind(descriptor, (struct sockaddr *)&address, sizeof address) == 0 &&
         listen(descriptor, BACKLOG) == 0))
        return descriptor;
    int error = errno;
    close(descriptor);
    errno = error;
    return -1;
}

enum err guest_tcp_listen(struct guest_tcp *tcp, const char *text, uint16_t *port,
                          struct errmsg *detail)
{
    const struct addrinfo hints = {.ai_socktype = SOCK_STREAM};
    struct addrinfo *found = NULL;
    struct net_address address;
    struct sockaddr_in6 bound = {0}; // the port has the same offset in both address families
    socklen_t length = sizeof bound;
    CHECK(tcp->listener < 0);
    if (net_address_parse(text, &address) != ERR_OK ||
        getaddrinfo(address.host, NULL, &hints, &found) != 0)
        return errmsg_set(detail, ERR_INVALID, "cannot resolve the guest address %s", text);
    tcp->listener = bind_to(found, address.port);
    int error = errno;
    freeaddrinfo(found);
    if (tcp->listener < 0)
        return errmsg_set(detail, ERR_NETWORK, "cannot listen for guests on %s: %s", text,
                          strerror(error));
    CHECK(getsockname(tcp->listener, (struct sockaddr *)&bound, &length) == 0);
    *port = ntohs(bound.sin6_port);
    CHECK(uv_poll_init(tcp->loop, &tcp->listener_poll, tcp->listener) == 0);
    tcp->listener_poll.data = tcp;
    tcp->open_handles++;
    uv_poll_start(&tcp->listener_poll, UV_READABLE, on_listener);
    return ERR_OK;
}

enum err guest_tcp_open(const struct guest_tcp_config *config, struct guest_tcp **out,
                        struct errmsg *detail)
{
    gnutls_certificate_credentials_t credentials;
    if (gnutls_certificate_allocate_credentials(&credentials) != 0)
        return errmsg_set(detail, ERR_IO, "cannot initialize TLS for the guest port");
    if (config->chain.length > 0 &&
        guest_certificate_use(credentials, config->chain, &config->secret) != ERR_OK) {
        gnutls_certificate_free_credentials(credentials);
        return errmsg_set(detail, ERR_INVALID, "the guest certificate does not match its key");
    }
    struct guest_tcp *tcp = memory_new(sizeof *tcp);
    *tcp = (struct guest_tcp){.loop = config->loop,
                              .authority = config->authority,
                              .events = config->events,
                              .credentials = credentials,
                              .listener = -1,
                              .open_handles = 2};
    struct errmsg problem;
    if (config->uses_proxy && guest_proxy_from_environment(&tcp->proxy, &problem) != ERR_OK)
        log_line(LOG_WARNING, "ignoring the proxy in https_proxy or all_proxy: %s", problem.text);
    list_init(&tcp->connections);
    net_names_init(&tcp->names, tcp->loop, tcp);
    uv_timer_init(tcp->loop, &tcp->timer);
    tcp->timer.data = tcp;
    uv_timer_start(&tcp->timer, on_sweep, SWEEP_MS, SWEEP_MS);
    *out = tcp;
    return ERR_OK;
}

static void on_handle_closed(uv_handle_t *handle)
{
    struct guest_tcp *tcp = handle->data;
    if (--tcp->open_handles > 0)
        return;
    if (tcp->listener >= 0)
        close(tcp->listener);
    gnutls_certificate_free_credentials(tcp->credentials);
    free(tcp);
}

void guest_tcp_close(struct guest_tcp *tcp)
{
    if (tcp == NULL)
        return;
    // libuv runs close callbacks in reverse order, so the credentials outlive the sessions.
    uv_close((uv_handle_t *)&tcp->timer, on_handle_closed);
    if (tcp->listener >= 0)
        uv_close((uv_handle_t *)&tcp->listener_poll, on_handle_closed);
    for (struct list *at = tcp->connections.next, *next; at != &tcp->connections; at = next) {
        next = at->next;
        discard(LIST_ITEM(at, struct connection, link));
    }
    net_names_close(&tcp->names, on_handle_closed);
}
