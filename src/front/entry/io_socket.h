// A client's socket whose system calls and TLS run on an I/O thread (io_threads.h).
//
// The event loop and the thread exchange bytes through two bounded buffers. Each side asks for the
// other's attention by putting the socket into a queue: the loop *requests* work, and the thread
// *reports* events. A queue holds a socket at most once.
//
// Invariants
//  1. Only the thread uses the stream, and never while it holds the lock of the buffers.
//  2. Every byte that has arrived is in the kernel or in the input buffer while io_socket_unread
//     counts, so the input from before a pause is known exactly (rule 37).
//  3. A socket is freed by the loop, after the thread has reported that it has closed the stream.
#ifndef BRUSIO_FRONT_ENTRY_IO_SOCKET_H
#define BRUSIO_FRONT_ENTRY_IO_SOCKET_H

#include "base/list.h"
#include "front/entry/tcp_stream.h"

// The thread stops reading from a client that has this much input waiting for the loop.
#define IO_SOCKET_INPUT_BYTES_MAX (64u << 10)
// The loop can queue this much output while the thread sends as much again.
#define IO_SOCKET_OUTPUT_BYTES_MAX (128u << 10)

// What the sockets of one thread have in common.
struct io_group {
    int epoll;            // its events point to sockets
    struct list requests; // which the loop has not published yet
    uint8_t scratch[IO_SOCKET_INPUT_BYTES_MAX];
    struct list reports; // which the thread has not published yet
};

struct io_socket;

// --- on the event loop

// Takes ownership of a stream that has not been started, and borrows `group`.
struct io_socket *io_socket_new(struct io_group *group, struct tcp_stream stream, void *owner);

// These implement the operations of the same names in port/client_net.h.
bool io_socket_is_established(struct io_socket *socket);
struct socket_transfer io_socket_receive(struct io_socket *socket, void *into, size_t room);
struct socket_transfer io_socket_send(struct io_socket *socket, struct slice bytes,
                                      bool is_for_ack);
size_t io_socket_unread(struct io_socket *socket);
// Returns the bytes that the kernel does not have yet, or SIZE_MAX after a failure.
size_t io_socket_unsent(struct io_socket *socket);
bool io_socket_is_flushed(struct io_socket *socket);
size_t io_socket_held(const struct io_socket *socket);
void io_socket_close(struct io_socket *socket);

// Handles an entry that was taken from the reports. Returns false if its socket is closed.
bool io_socket_on_report(struct list *report, struct socket_event *out);

// --- on the socket's thread

// Handles an entry that was taken from the requests. This may close the socket, so the caller must
// not hold any events of epoll.
void io_socket_on_request(struct list *request);
void io_socket_on_events(struct io_socket *socket, uint32_t events);

#endif
