#include "front/entry/client_tcp.h"

#include "base/check.h"
#include "base/log.h"
#include "front/entry/io_threads.h"
#include "front/entry/listener.h"
#include "front/entry/unix_listener.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/sockios.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/timerfd.h>
#include <unistd.h>

enum {
    THREAD_EVENTS_MAX = CLIENT_NET_EVENTS_MAX / 2,
    // Measured as the growth of the resident memory per connection.
    PLAIN_BYTES = 1 << 10,
    THREAD_BYTES = 6 << 10,
    TLS_BYTES = 13 << 10
};

struct tcp_listener {
    int fd; // -1 if it is not open
    uint16_t port;
    bool is_unix;
    bool is_suspended;
    bool has_reported; // the log says that it cannot listen again
};

struct client_tcp {
    int epoll;
    int timer;
    int spare; // a reserved descriptor, closed briefly to reject a client after EMFILE
    const struct pipe_ops *pipes;
    struct io_threads *threads; // NULL if the event loop does the I/O
    struct tcp_listener listeners[CLIENT_NET_LISTENERS_MAX];
};

struct tcp_socket {
    struct client_tcp *tcp;
    struct tcp_stream stream;
    struct io_socket *threaded; // if not NULL, it owns the stream, and only `stream.fd` is valid
    void *owner;
    bool is_unix;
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

static enum err open_unix_listener(void *net, unsigned index, const char *path, unsigned mode,
                                   struct errmsg *detail)
{
    struct client_tcp *tcp = net;
    struct tcp_listener *listener = &tcp->listeners[index];
    enum err error = unix_listener_open(path, mode, &listener->fd, detail);
    listener->is_unix = error == ERR_OK;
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
    const struct tcp_listener *listener = &tcp->listeners[index];
    if (!listener->is_unix)
        return listener_unaccepted(listener->fd);
    return unix_listener_has_backlog(listener->fd) ? CLIENT_NET_BACKLOG_UNKNOWN : 0;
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
    bool is_unix = tcp->listeners[index].is_unix;
    *socket = (struct tcp_socket){
        .tcp = tcp, .stream = {.fd = fd, .pipes = is_unix ? NULL : tcp->pipes}, .is_unix = is_unix};
    return socket;
}

// --- events

static struct socket_event event_of(struct tcp_socket *socket, uint32_t events)
{
    struct socket_event event = socket->threaded != NULL
                                    ? (struct socket_event){.has_hung_up = true}
                                    : tcp_stream_event(&socket->stream, events);
    event.owner = socket->owner;
    return event;
}

// The threads' input is taken first, so the result has every hangup that preceded that input.
static void poll_events(void *net, struct client_net_events *out)
{
    struct client_tcp *tcp = net;
    struct epoll_event events[CLIENT_NET_EVENTS_MAX];
    uint64_t ticks;
    out->count =
        tcp->threads != NULL ? io_threads_poll(tcp->threads, THREAD_EVENTS_MAX, out->sockets) : 0;
    int count = epoll_wait(tcp->epoll, events, (int)(CLIENT_NET_EVENTS_MAX - out->count), 0);
    out->has_backlog = out->has_timer_fired = false;
    for (int i = 0; i < count; i++) {
        if (events[i].data.ptr == NULL)
            out->has_backlog = true;
        else if (events[i].data.ptr == &tcp->timer)
            out->has_timer_fired = read(tcp->timer, &ticks, sizeof ticks) > 0;
        else if (events[i].data.ptr != tcp->threads)
            out->sockets[out->count++] = event_of(events[i].data.ptr, events[i].events);
    }
    if (tcp->threads != NULL)
        io_threads_rearm(tcp->threads);
}

static void flush(void *net)
{
    const struct client_tcp *tcp = net;
    if (tcp->threads != NULL)
        io_threads_flush(tcp->threads);
}

static void start_timer(void *net, uint64_t delay_us)
{
    const struct client_tcp *tcp = net;
    struct itimerspec delay = {.it_value = {.tv_sec = (time_t)(delay_us / 1000000),
                                            .tv_nsec = (long)(delay_us % 1000000 * 1000)}};
    CHECK(timerfd_settime(tcp->timer, 0, &delay, NULL) == 0);
}

// --- sockets

// The event loop watches for a hangup even if a thread has the socket. A thread that reported it
// late would let a blocked command pop an element for a client that has gone (rule 55).
static bool start(void *self, void *owner)
{
    struct tcp_socket *socket = self;
    const struct client_tcp *tcp = socket->tcp;
    socket->owner = owner;
    if (tcp->threads == NULL)
        return tcp_stream_start(&socket->stream) &&
               watch(tcp, socket->stream.fd, TCP_STREAM_EVENTS, socket);
    socket->threaded = io_threads_adopt(tcp->threads, socket->stream, owner);
    return watch(tcp, socket->stream.fd, EPOLLRDHUP | EPOLLET, socket);
}

static bool is_established(const void *self)
{
    const struct tcp_socket *socket = self;
    return socket->threaded != NULL ? io_socket_is_established(socket->threaded)
                                    : tcp_stream_is_established(&socket->stream);
}

static struct socket_transfer receive(void *self, void *into, size_t room)
{
    const struct tcp_socket *socket = self;
    return socket->threaded != NULL ? io_socket_receive(socket->threaded, into, room)
                                    : tcp_stream_receive(&socket->stream, into, room);
}

static struct socket_transfer send_bytes(void *self, struct slice bytes)
{
    const struct tcp_socket *socket = self;
    return socket->threaded != NULL ? io_socket_send(socket->threaded, bytes, false)
                                    : tcp_stream_send(&socket->stream, bytes);
}

static struct socket_transfer send_for_ack(void *self, struct slice bytes)
{
    const struct tcp_socket *socket = self;
    if (socket->is_unix)
        return send_bytes(self, bytes);
    return socket->threaded != NULL ? io_socket_send(socket->threaded, bytes, true)
                                    : tcp_stream_send_for_ack(&socket->stream, bytes);
}

static size_t unread(const void *self)
{
    const struct tcp_socket *socket = self;
    return socket->threaded != NULL ? io_socket_unread(socket->threaded)
                                    : tcp_stream_unread(&socket->stream);
}

// A client can decrypt only whole TLS records, so a missing byte can hide those before it. For a
// Unix domain socket, the kernel reports the memory of the bytes that the client has not read.
static size_t unacknowledged(const void *self)
{
    enum { TLS_RECORD_BYTES_MAX = 16 << 10 };
    const struct tcp_socket *socket = self;
    size_t bytes = socket->threaded != NULL ? io_socket_unsent(socket->threaded) : 0;
    int in_kernel = 0;
    if (bytes == SIZE_MAX || ioctl(socket->stream.fd, SIOCOUTQ, &in_kernel) != 0)
        return SIZE_MAX;
    bytes += (size_t)in_kernel;
    bool is_encrypted = socket->tcp->pipes != NULL && !socket->is_unix;
    return bytes > 0 && is_encrypted ? bytes + TLS_RECORD_BYTES_MAX : bytes;
}

// A client that does not read closes its window, and its machine answers the probes for it.
static bool is_silent(const void *self)
{
    const struct tcp_socket *socket = self;
    struct tcp_info info;
    socklen_t length = sizeof info;
    if (getsockopt(socket->stream.fd, IPPROTO_TCP, TCP_INFO, &info, &length) != 0)
        return false; // a Unix domain socket
    return info.tcpi_retransmits > 0 || info.tcpi_probes > 1;
}

static bool is_flushed(void *self)
{
    const struct tcp_socket *socket = self;
    return socket->threaded == NULL || io_socket_is_flushed(socket->threaded);
}

static size_t held(const void *self)
{
    const struct tcp_socket *socket = self;
    return socket->threaded != NULL ? io_socket_held(socket->threaded) : 0;
}

static int descriptor(const void *self)
{
    const struct tcp_socket *socket = self;
    return socket->stream.fd;
}

// Keepalive probes still detect a dead client that is idle. With unacknowledged data, only the
// kernel's limit on retransmissions does, after about 15 minutes.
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
    if (socket->threaded != NULL) {
        (void)epoll_ctl(socket->tcp->epoll, EPOLL_CTL_DEL, socket->stream.fd, NULL);
        io_socket_close(socket->threaded);
    } else {
        tcp_stream_close(&socket->stream);
    }
    reserve_spare(socket->tcp);
    free(socket);
}

// --- setup and teardown

enum err client_tcp_open(const struct pipe_ops *pipes, unsigned thread_count,
                         struct client_tcp **out, struct errmsg *detail)
{
    struct client_tcp *tcp = memory_new(sizeof *tcp);
    *tcp = (struct client_tcp){.epoll = epoll_create1(EPOLL_CLOEXEC),
                               .timer = timerfd_create(CLOCK_MONOTONIC, TFD_NONBLOCK | TFD_CLOEXEC),
                               .spare = -1,
                               .pipes = pipes};
    for (unsigned i = 0; i < CLIENT_NET_LISTENERS_MAX; i++)
        tcp->listeners[i].fd = -1;
    enum err error = ERR_OK;
    if (tcp->epoll < 0 || tcp->timer < 0 || !watch(tcp, tcp->timer, EPOLLIN, &tcp->timer))
        error = fail_to_poll(detail);
    else if (thread_count > 0)
        error = io_threads_start(thread_count, tcp->epoll, &tcp->threads, detail);
    if (error != ERR_OK) {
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
    for (unsigned i = 0; i < CLIENT_NET_LISTENERS_MAX; i++) {
        if (tcp->listeners[i].is_unix)
            unix_listener_close(tcp->listeners[i].fd);
        else
            close_if_open(tcp->listeners[i].fd);
    }
    io_threads_stop(tcp->threads);
    close_if_open(tcp->epoll);
    close_if_open(tcp->timer);
    close_if_open(tcp->spare);
    free(tcp);
}

struct client_net client_tcp_port(struct client_tcp *tcp)
{
    static const struct client_net_ops ops = {.listen = open_listener,
                                              .listen_unix = open_unix_listener,
                                              .set_refusing = set_refusing,
                                              .backlog = backlog,
                                              .accept = accept_socket,
                                              .poll = poll_events,
                                              .start_timer = start_timer,
                                              .start = start,
                                              .is_established = is_established,
                                              .receive = receive,
                                              .send = send_bytes,
                                              .send_for_ack = send_for_ack,
                                              .unread = unread,
                                              .unacknowledged = unacknowledged,
                                              .flush = flush,
                                              .is_flushed = is_flushed,
                                              .held = held,
                                              .is_silent = is_silent,
                                              .tolerate_pauses = tolerate_pauses,
                                              .address = find_address,
                                              .descriptor = descriptor,
                                              .close = close_socket};
    int bytes = PLAIN_BYTES + (tcp->threads != NULL ? THREAD_BYTES : 0) +
                (tcp->pipes != NULL ? TLS_BYTES : 0);
    return (struct client_net){.ops = &ops,
                               .self = tcp,
                               .is_encrypted = tcp->pipes != NULL,
                               .socket_bytes = (size_t)bytes};
}

int client_tcp_fd(const struct client_tcp *tcp)
{
    return tcp->epoll;
}
