#include "front/entry/io_socket.h"

#include "base/buf.h"
#include "base/check.h"

#include <pthread.h>
#include <stdlib.h>

enum { KEPT_BYTES = 2 << 10 }; // an empty buffer keeps at most this capacity

// The state that both sides use, under the socket's lock.
struct shared_state {
    struct buf input;
    // Of the last read. SOCKET_READY means that the thread waits for room in `input`.
    enum socket_status input_status;
    struct buf output;
    size_t sending_bytes; // that the thread has taken from `output`
    size_t held_bytes;    // of the output that waits for a slow client
    bool awaits_output;   // the loop wants a report when the output has advanced
    bool is_for_ack;      // `output` is to go through tcp_stream_send_for_ack
    bool has_send_failed;
    bool is_established;
    bool is_requested;
    bool is_reported;
    enum { OPEN, CLOSED_BY_LOOP, CLOSED_BY_BOTH } life;
};

struct thread_state {
    struct tcp_stream stream;
    struct buf sending;
    size_t sent; // of `sending`
    bool is_for_ack;
    bool has_started;
    bool is_readable;
    bool is_writable;
};

struct io_socket {
    struct io_group *group;
    void *owner;
    size_t held_bytes; // the loop's copy, as of the last report
    struct list request;
    struct list report;
    pthread_mutex_t read_lock; // invariant 2; taken before `lock`
    pthread_mutex_t lock;
    struct shared_state shared;
    struct thread_state thread;
};

static struct shared_state *lock(struct io_socket *socket)
{
    CHECK(pthread_mutex_lock(&socket->lock) == 0);
    return &socket->shared;
}

static void unlock(struct io_socket *socket)
{
    CHECK(pthread_mutex_unlock(&socket->lock) == 0);
}

static void consume(struct buf *buf, size_t bytes)
{
    buf_consume(buf, bytes);
    if (buf->length == 0 && buf->capacity > KEPT_BYTES)
        buf_release(buf);
}

// --- on the event loop

// The caller holds the lock.
static void request_work(struct io_socket *socket)
{
    if (!socket->shared.is_requested)
        list_append(&socket->group->requests, &socket->request);
    socket->shared.is_requested = true;
}

struct io_socket *io_socket_new(struct io_group *group, struct tcp_stream stream, void *owner)
{
    struct io_socket *socket = memory_new(sizeof *socket);
    *socket = (struct io_socket){.group = group,
                                 .owner = owner,
                                 .shared = {.input_status = SOCKET_BLOCKED},
                                 .thread = {.stream = stream, .is_writable = true}};
    CHECK(pthread_mutex_init(&socket->read_lock, NULL) == 0);
    CHECK(pthread_mutex_init(&socket->lock, NULL) == 0);
    buf_init(&socket->shared.input, IO_SOCKET_INPUT_BYTES_MAX);
    buf_init(&socket->shared.output, IO_SOCKET_OUTPUT_BYTES_MAX);
    buf_init(&socket->thread.sending, IO_SOCKET_OUTPUT_BYTES_MAX);
    request_work(socket);
    return socket;
}

bool io_socket_is_established(struct io_socket *socket)
{
    bool is_established = lock(socket)->is_established;
    unlock(socket);
    return is_established;
}

struct socket_transfer io_socket_receive(struct io_socket *socket, void *into, size_t room)
{
    struct shared_state *shared = lock(socket);
    size_t bytes = shared->input.length < room ? shared->input.length : room;
    if (bytes > 0)
        memcpy(into, shared->input.bytes, bytes);
    consume(&shared->input, bytes);
    if (shared->input_status == SOCKET_READY) {
        shared->input_status = SOCKET_BLOCKED;
        request_work(socket);
    }
    // The end of the stream takes a call of its own, as it does with recv.
    bool has_more =
        shared->input.length > 0 || (bytes > 0 && shared->input_status != SOCKET_BLOCKED);
    struct socket_transfer transfer = {bytes, has_more ? SOCKET_READY : shared->input_status};
    unlock(socket);
    return transfer;
}

struct socket_transfer io_socket_send(struct io_socket *socket, struct slice bytes, bool is_for_ack)
{
    struct shared_state *shared = lock(socket);
    size_t room = IO_SOCKET_OUTPUT_BYTES_MAX - shared->output.length;
    struct socket_transfer transfer = {bytes.length, SOCKET_READY};
    if (shared->has_send_failed)
        transfer = (struct socket_transfer){0, SOCKET_FAILED};
    else if (room < bytes.length)
        transfer = (struct socket_transfer){room, SOCKET_BLOCKED};
    shared->awaits_output |= transfer.status == SOCKET_BLOCKED;
    if (transfer.bytes > 0) {
        buf_append(&shared->output, bytes.bytes, transfer.bytes);
        shared->is_for_ack |= is_for_ack;
        request_work(socket);
    }
    unlock(socket);
    return transfer;
}

size_t io_socket_unread(struct io_socket *socket)
{
    CHECK(pthread_mutex_lock(&socket->read_lock) == 0);
    size_t bytes = lock(socket)->input.length;
    unlock(socket);
    bytes += tcp_stream_unread(&socket->thread.stream);
    CHECK(pthread_mutex_unlock(&socket->read_lock) == 0);
    return bytes;
}

size_t io_socket_unsent(struct io_socket *socket)
{
    const struct shared_state *shared = lock(socket);
    size_t bytes =
        shared->has_send_failed ? SIZE_MAX : shared->output.length + shared->sending_bytes;
    unlock(socket);
    return bytes;
}

bool io_socket_is_flushed(struct io_socket *socket)
{
    struct shared_state *shared = lock(socket);
    bool is_flushed = shared->has_send_failed || shared->output.length + shared->sending_bytes == 0;
    shared->awaits_output |= !is_flushed;
    unlock(socket);
    return is_flushed;
}

size_t io_socket_held(const struct io_socket *socket)
{
    return socket->held_bytes;
}

void io_socket_close(struct io_socket *socket)
{
    lock(socket)->life = CLOSED_BY_LOOP;
    request_work(socket);
    unlock(socket);
}

static void free_socket(struct io_socket *socket)
{
    CHECK(pthread_mutex_destroy(&socket->read_lock) == 0);
    CHECK(pthread_mutex_destroy(&socket->lock) == 0);
    buf_release(&socket->shared.input);
    buf_release(&socket->shared.output);
    buf_release(&socket->thread.sending);
    free(socket);
}

bool io_socket_on_report(struct list *report, struct socket_event *out)
{
    struct io_socket *socket = LIST_ITEM(report, struct io_socket, report);
    struct shared_state *shared = lock(socket);
    bool is_open = shared->life == OPEN;
    bool is_unused = shared->life == CLOSED_BY_BOTH;
    shared->is_reported = false;
    socket->held_bytes = shared->held_bytes;
    *out = (struct socket_event){.owner = socket->owner,
                                 .is_readable = shared->input.length > 0 ||
                                                shared->input_status != SOCKET_BLOCKED,
                                 .is_writable = !shared->awaits_output};
    unlock(socket);
    if (is_unused)
        free_socket(socket);
    return is_open;
}

// --- on the socket's thread

// The caller holds the lock.
static void report_event(struct io_socket *socket)
{
    if (!socket->shared.is_reported)
        list_append(&socket->group->reports, &socket->report);
    socket->shared.is_reported = true;
}

static void deliver_input(struct io_socket *socket, size_t bytes, enum socket_status status)
{
    bool is_established = tcp_stream_is_established(&socket->thread.stream);
    struct shared_state *shared = lock(socket);
    buf_append(&shared->input, socket->group->scratch, bytes);
    shared->input_status = status;
    shared->is_established = is_established;
    if (bytes > 0 || status != SOCKET_BLOCKED)
        report_event(socket);
    unlock(socket);
    socket->thread.is_readable = status == SOCKET_READY;
}

static void read_input(struct io_socket *socket)
{
    const struct shared_state *shared = lock(socket);
    size_t room = IO_SOCKET_INPUT_BYTES_MAX - shared->input.length;
    bool wants_input = shared->input_status == SOCKET_BLOCKED;
    unlock(socket);
    if (!wants_input)
        return;
    struct socket_transfer got = {.status = SOCKET_READY};
    size_t bytes = 0;
    CHECK(pthread_mutex_lock(&socket->read_lock) == 0);
    for (; got.status == SOCKET_READY && bytes < room; bytes += got.bytes)
        got = tcp_stream_receive(&socket->thread.stream, socket->group->scratch + bytes,
                                 room - bytes);
    deliver_input(socket, bytes, got.status);
    CHECK(pthread_mutex_unlock(&socket->read_lock) == 0);
}

// Sends the output that the thread has taken. Returns SOCKET_READY if nothing is left.
static enum socket_status send_taken(struct thread_state *thread)
{
    struct buf *sending = &thread->sending;
    struct socket_transfer gone = {.status = thread->is_writable ? SOCKET_READY : SOCKET_BLOCKED};
    for (; gone.status == SOCKET_READY && thread->sent < sending->length;
         thread->sent += gone.bytes) {
        struct slice unsent =
            slice_of(sending->bytes + thread->sent, sending->length - thread->sent);
        gone = thread->is_for_ack ? tcp_stream_send_for_ack(&thread->stream, unsent)
                                  : tcp_stream_send(&thread->stream, unsent);
    }
    thread->is_writable = gone.status == SOCKET_READY;
    if (thread->is_writable) {
        consume(sending, thread->sent);
        thread->sent = 0;
    }
    return gone.status;
}

static void take_output(struct io_socket *socket)
{
    struct shared_state *shared = lock(socket);
    struct buf empty = socket->thread.sending;
    socket->thread.sending = shared->output;
    shared->sending_bytes = shared->output.length;
    shared->output = empty;
    socket->thread.is_for_ack = shared->is_for_ack;
    shared->is_for_ack = false;
    unlock(socket);
}

// Output that the loop adds meanwhile waits for its request, so no client can keep the thread.
static void write_output(struct io_socket *socket)
{
    enum socket_status status = send_taken(&socket->thread);
    bool has_advanced = status != SOCKET_BLOCKED;
    if (status == SOCKET_READY) {
        take_output(socket);
        status = send_taken(&socket->thread);
    }
    struct shared_state *shared = lock(socket);
    shared->sending_bytes = socket->thread.sending.length;
    shared->has_send_failed |= status == SOCKET_FAILED;
    size_t held_bytes =
        status == SOCKET_BLOCKED ? shared->sending_bytes + shared->output.length : 0;
    if ((shared->awaits_output && has_advanced) || held_bytes != shared->held_bytes)
        report_event(socket);
    shared->awaits_output &= !has_advanced;
    shared->held_bytes = held_bytes;
    unlock(socket);
}

static void start_stream(struct io_socket *socket)
{
    struct epoll_event event = {.events = TCP_STREAM_EVENTS, .data.ptr = socket};
    socket->thread.has_started = true;
    if (!tcp_stream_start(&socket->thread.stream) ||
        epoll_ctl(socket->group->epoll, EPOLL_CTL_ADD, socket->thread.stream.fd, &event) != 0)
        deliver_input(socket, 0, SOCKET_FAILED);
}

static void close_stream(struct io_socket *socket)
{
    // Closing alone ends the events only if nothing else, such as a reader of /proc, has the file.
    (void)epoll_ctl(socket->group->epoll, EPOLL_CTL_DEL, socket->thread.stream.fd, NULL);
    tcp_stream_close(&socket->thread.stream);
    lock(socket)->life = CLOSED_BY_BOTH;
    report_event(socket);
    unlock(socket);
}

void io_socket_on_request(struct list *request)
{
    struct io_socket *socket = LIST_ITEM(request, struct io_socket, request);
    struct shared_state *shared = lock(socket);
    bool is_closed = shared->life != OPEN;
    shared->is_requested = false;
    unlock(socket);
    if (!socket->thread.has_started)
        start_stream(socket);
    write_output(socket);
    if (is_closed)
        close_stream(socket);
    else if (socket->thread.is_readable)
        read_input(socket);
}

void io_socket_on_events(struct io_socket *socket, uint32_t events)
{
    struct thread_state *thread = &socket->thread;
    struct socket_event event = tcp_stream_event(&thread->stream, events);
    thread->is_readable |= event.is_readable;
    if (thread->is_readable)
        read_input(socket);
    if (event.is_writable && !thread->is_writable) {
        thread->is_writable = true;
        write_output(socket);
    }
}
