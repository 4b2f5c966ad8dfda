// Threads that read and write the sockets of Redis clients, and run their TLS (--io-threads).
//
// The threads only move bytes. Parsing, authentication and commands stay on the event loop, which
// calls all of these functions.
//
// Invariants
//  1. A socket stays with one thread until it is closed.
//  2. Each side publishes its queue (io_socket.h) once per turn, and wakes the other side only if
//     that has taken all earlier entries. Nothing spins.
#ifndef BRUSIO_FRONT_ENTRY_IO_THREADS_H
#define BRUSIO_FRONT_ENTRY_IO_THREADS_H

#include "front/entry/io_socket.h"
#include "settings/setting_limits.h"

struct io_threads;

// Starts 1 to IO_THREADS_MAX threads. The caller owns the result. When there are events, the
// threads cause an edge-triggered event in `epoll` whose pointer is the result.
WARN_UNUSED enum err io_threads_start(unsigned count, int epoll, struct io_threads **out,
                                      struct errmsg *detail);
// Sends what the kernel accepts of the queued output, and joins the threads. All sockets must have
// been closed. Accepts NULL.
void io_threads_stop(struct io_threads *threads);

// Transfers a stream that has not been started to the next thread.
struct io_socket *io_threads_adopt(struct io_threads *threads, struct tcp_stream stream,
                                   void *owner);

// Hands the work that the sockets have queued to their threads.
void io_threads_flush(struct io_threads *threads);

// Takes up to `room` events, and returns their number.
size_t io_threads_poll(struct io_threads *threads, size_t room, struct socket_event *out);
// Causes another event in `epoll` if events remain. Call it after each wait on `epoll`.
void io_threads_rearm(struct io_threads *threads);

#endif
