#include "front/entry/client_tcp.h"

#include "base/check.h"
#include "base/log.h"
#include "front/entry/listener.h"

#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/timerfd.h>
#include <unistd.h>

struct tcp_listener {
    int fd; // -1 if it is not open
    uint16_t port;
    bool is_suspended;
    bool has_reported; // the log says that it cannot listen again
};

struct client_tcp {
    int epoll;
    int timer;
    int spare; // a reserved descriptor, closed briefly to reject a client after EMFILE
    const struct pipe_ops *pipes;
    struct tcp_listener listeners[CLIENT_NET_LISTENERS_MAX];
};

struct tcp_socket {
    struct client_tcp *tcp;
    int fd;
    void *pipe; // the TLS session, or NULL
    void *owner;
    bool has_hung_up;
};

static bool watch(const struct client_tcp *tcp, int fd, uint32_t events, void *source)
{
    struct epoll_event event = {.events = events, .data.ptr = source};
    return epoll_ctl(tcp->epoll, EPOLL_CTL_ADD, fd, &event) == 0;
}

static enum err fail_to_poll(struct errmsg *detail)
{
    return errmsg_set(detail, ERR_IO, "cannot poll for Redis clients: %s", strerror(errno));
}

static void reserve_spare(struct client_tcp *tcp)
{
    if (tcp->spare < 0)
        tcp->spare = open("/dev/null", O_RDONLY | O_CLOEXEC);
}

// --- listeners

static enum err open_listener(void *net, unsigned index, const char *address, uint16_t *port,
                              struct errmsg *detail)
{
    struct client_tcp *tcp = net;
    struct tcp_listener *listener = &tcp->listeners[index];
    enum err error = listener_open(address, &listener->fd, &listener->port, detail);
    *port = listener->port;
    return error == ERR_OK && !watch(tcp, listener->fd, EPOLLIN, NULL) ? fail_to_poll(detail)
                                                                       : error;
}

static void set_refusing(void *net, unsigned index, bool refuses)
{
    struct client_tcp *tcp = net;
    struct tcp_listener *listener = &tcp->listeners[index];
    if (refuses == listener->is_suspended)
        return;
    if (refuses) {
        CHECK(epoll_ctl(tcp->epoll, EPOLL_CTL_DEL, listener->fd, NULL) == 0);
        listener_suspend(listener->fd);
        listener->is_suspended = true;
    } else if (listener_resume(listener->fd) && watch(tcp, listener->fd, EPOLLIN, NULL)) {
        listener->is_suspended = false;
    } else if (!listener->has_reported) {
        log_line(LOG_ERROR, "cannot listen on the Redis port %u again: %s; retrying",
                 listener->port, strerror(errno));
        listener->has_reported = true;
    }
}

static unsigned backlog(void *net, unsigned index)
{
    const struct client_tcp *tcp = net;
    return listener_unaccepted(tcp->listeners[index].fd);
}

// Listeners are level-triggered, so the next poll retries after any error.
static void *accept_socket(void *net, unsigned index, bool *is_excess)
{
    struct client_tcp *tcp = net;
    int listener = tcp->listeners[index].fd;
    int fd = accept4(listener, NULL, NULL, SOCK_NONBLOCK | SOCK_CLOEXEC);
    *is_excess = fd < 0 && (errno == EMFILE || errno == ENFILE) && tcp->spare >= 0;
    if (*is_excess) {
        close(tcp->spare);
        tcp->spare = -1;
        fd = accept4(listener, NULL, NULL, SOCK_NONBLOCK | SOCK_CLOEXEC);
    }
    if (fd < 0) {
        reserve_spare(tcp);
        return NULL;
    }
    struct tcp_socket *socket = memory_new(sizeof *socket);
    *socket = (struct tcp_socket){.tcp = tcp, .fd = fd};
    return socket;
}

// --- events

static struct socket_event event_of(struct tcp_socket *socket, uint32_t events)
{
    socket->has_hung_up |= (events & ~(uint32_t)(EPOLLIN | EPOLLOUT)) != 0;
    // A TLS handshake runs inside reads, and may have been waiting for the socket to become
    // writable.
    return (struct socket_event){.owner = socket->owner,
                                 .is_readable =
                                     (events & ~(uint32_t)EPOLLOUT) != 0 || socket->pipe != NULL,
                                 .is_writable = (events & ~(uint32_t)(EPOLLIN | EPOLLRDHUP)) != 0,
                                 .has_hung_up = socket->has_hung_up};
}

static void poll_events(void *net, struct client_net_events *out)
{
    struct client_tcp *tcp = net;
    struct epoll_event events[CLIENT_NET_EVENTS_MAX];
    uint64_t ticks;
    int count = epoll_wait(tcp->epoll, events, CLIENT_NET_EVENTS_MAX, 0);
    out->count = 0;
    out->has_backlog = out->has_timer_fired = false;
    for (int i = 0; i < count; i++) {
        if (events[i].data.ptr == NULL)
            out->has_backlog = true;
        else if (events[i].data.ptr == &tcp->timer)
            out->has_timer_fired = read(tcp->timer, &ticks, sizeof ticks) > 0;
        else
            out->sockets[out->count++] = event_of(events[i].data.ptr, events[i].events);
    }
}

static void start_timer(void *net, uint64_t delay_us)
{
    const struct client_tcp *tcp = net;
    struct itimerspec delay = {.it_value = {.tv_sec = (time_t)(delay_us / 1000000),
                                            .tv_nsec = (long)(delay_us % 1000000 * 1000)}};
    CHECK(timerfd_settime(tcp->timer, 0, &delay, NULL) == 0);
}

// --- sockets

static bool start(void *self, void *owner)
{
    struct tcp_socket *socket = self;
    const struct pipe_ops *pipes = socket->tcp->pipes;
    int yes = 1;
    (void)setsockopt(socket->fd, IPPROTO_TCP, TCP_NODELAY, &yes, sizeof yes);
    socket->owner = owner;
    socket->pipe = pipes != NULL ? pipes->begin(socket->fd) : NULL;
    return (pipes == NULL || socket->pipe != NULL) &&
           watch(socket->tcp, socket->fd, EPOLLIN | EPOLLOUT | EPOLLRDHUP | EPOLLET, socket);
}

static bool is_established(const void *self)
{
    const struct tcp_socket *socket = self;
    return socket->pipe == NULL || socket->tcp->pipes->is_established(socket->pipe);
}

static struct socket_transfer transfer_of_errno(void)
{
    return (struct socket_transfer){.status = errno == EINTR    ? SOCKET_READY
                                              : errno == EAGAIN ? SOCKET_BLOCKED
                                                                : SOCKET_FAILED};
}

static struct socket_transfer receive(void *self, void *into, size_t room)
{
    const struct tcp_socket *socket = self;
    ssize_t got = socket->pipe != NULL ? socket->tcp->pipes->receive(socket->pipe, into, room)
                                       : recv(socket->fd, into, room, 0);
    if (got <= 0)
        return got < 0 ? transfer_of_errno() : (struct socket_transfer){.status = SOCKET_ENDED};
    // A short read normally means that the socket is drained, and epoll will report new data. Keep
    // reading in two cases: after a hangup, which epoll reports only once, and with TLS, which
    // returns one record per read and may have buffered more.
    bool may_have_more = (size_t)got == room || socket->has_hung_up || socket->pipe != NULL;
    return (struct socket_transfer){(size_t)got, may_have_more ? SOCKET_READY : SOCKET_BLOCKED};
}

static struct socket_transfer send_bytes(void *self, struct slice bytes)
{
    const struct tcp_socket *socket = self;
    ssize_t sent = socket->pipe != NULL
                       ? socket->tcp->pipes->send(socket->pipe, bytes.bytes, bytes.length)
                       : send(socket->fd, bytes.bytes, bytes.length, MSG_NOSIGNAL);
    return sent < 0 ? transfer_of_errno() : (struct socket_transfer){(size_t)sent, SOCKET_READY};
}

static int descriptor(const void *self)
{
    const struct tcp_socket *socket = self;
    return socket->fd;
}

static size_t unread(const void *socket)
{
    int bytes = 0;
    (void)ioctl(descriptor(socket), FIONREAD, &bytes);
    return bytes > 0 ? (size_t)bytes : 0;
}

// Keepalive probes still detect a dead client.
static void tolerate_pauses(void *socket)
{
    unsigned none = 0;
    (void)setsockopt(descriptor(socket), IPPROTO_TCP, TCP_USER_TIMEOUT, &none, sizeof none);
}

static void find_address(const void *socket, bool is_peer, struct sockaddr_storage *out)
{
    socklen_t length = sizeof *out;
    memset(out, 0, sizeof *out);
    (void)(is_peer ? getpeername(descriptor(socket), (struct sockaddr *)out, &length)
                   : getsockname(descriptor(socket), (struct sockaddr *)out, &length));
}

static void close_socket(void *self)
{
    struct tcp_socket *socket = self;
    if (socket->pipe != NULL)
        socket->tcp->pipes->end(socket->pipe);
    close(socket->fd);
    reserve_spare(socket->tcp);
    free(socket);
}

// --- setup and teardown

enum err client_tcp_open(const struct pipe_ops *pipes, struct client_tcp **out,
                         struct errmsg *detail)
{
    struct client_tcp *tcp = memory_new(sizeof *tcp);
    *tcp = (struct client_tcp){.epoll = epoll_create1(EPOLL_CLOEXEC),
                               .timer = timerfd_create(CLOCK_MONOTONIC, TFD_NONBLOCK | TFD_CLOEXEC),
                               .spare = -1,
                               .pipes = pipes};
    for (unsigned i = 0; i < CLIENT_NET_LISTENERS_MAX; i++)
        tcp->listeners[i].fd = -1;
    if (tcp->epoll < 0 || tcp->timer < 0 || !watch(tcp, tcp->timer, EPOLLIN, &tcp->timer)) {
        enum err error = fail_to_poll(detail);
        client_tcp_close(tcp);
        return error;
    }
    reserve_spare(tcp);
    *out = tcp;
    return ERR_OK;
}

static void close_if_open(int fd)
{
    if (fd >= 0)
        close(fd);
}

void client_tcp_close(struct client_tcp *tcp)
{
    if (tcp == NULL)
        return;
    for (unsigned i = 0; i < CLIENT_NET_LISTENERS_MAX; i++)
        close_if_open(tcp->listeners[i].fd);
    close_if_open(tcp->epoll);
    close_if_open(tcp->timer);
    close_if_open(tcp->spare);
    free(tcp);
}

struct client_net client_tcp_port(struct client_tcp *tcp)
{
    static const struct client_net_ops ops = {.listen = open_listener,
                                              .set_refusing = set_refusing,
                                              .backlog = backlog,
                                              .accept = accept_socket,
                                              .poll = poll_events,
                                              .start_timer = start_timer,
                                              .start = start,
                                              .is_established = is_established,
                                              .receive = receive,
                                              .send = send_bytes,
                                              .unread = unread,
                                              .tolerate_pauses = tolerate_pauses,
                                              .address = find_address,
                                              .descriptor = descriptor,
                                              .close = close_socket};
    return (struct client_net){.ops = &ops, .self = tcp, .is_encrypted = tcp->pipes != NULL};
}

int client_tcp_fd(const struct client_tcp *tcp)
{
    return tcp->epoll;
}
