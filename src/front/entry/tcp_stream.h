// The bytes of one client's non-blocking socket, through TLS if that is enabled.
//
// A stream belongs to one thread, which polls its descriptor for TCP_STREAM_EVENTS.
#ifndef BRUSIO_FRONT_ENTRY_TCP_STREAM_H
#define BRUSIO_FRONT_ENTRY_TCP_STREAM_H

#include "port/client_net.h"
#include "port/pipe.h"

#include <sys/epoll.h>

#define TCP_STREAM_EVENTS (EPOLLIN | EPOLLOUT | EPOLLRDHUP | EPOLLET)

struct tcp_stream {
    int fd;                       // owned
    const struct pipe_ops *pipes; // borrowed; NULL for plain TCP
    void *pipe;                   // the TLS session, or NULL
    bool has_hung_up;
};

// Translates the events that epoll has reported for the stream. The result has no owner.
struct socket_event tcp_stream_event(struct tcp_stream *stream, uint32_t events);

// These implement the operations of the same names in port/client_net.h.
bool tcp_stream_start(struct tcp_stream *stream);
bool tcp_stream_is_established(const struct tcp_stream *stream);
struct socket_transfer tcp_stream_receive(const struct tcp_stream *stream, void *into, size_t room);
struct socket_transfer tcp_stream_send(const struct tcp_stream *stream, struct slice bytes);
struct socket_transfer tcp_stream_send_for_ack(const struct tcp_stream *stream, struct slice bytes);
size_t tcp_stream_unread(const struct tcp_stream *stream); // on any thread
void tcp_stream_close(struct tcp_stream *stream);

#endif
