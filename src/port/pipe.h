// A transport layer, such as TLS, between a server and its clients' sockets.
#ifndef BRUSIO_PORT_PIPE_H
#define BRUSIO_PORT_PIPE_H

#include <stdbool.h>
#include <stddef.h>
#include <sys/types.h>

struct pipe_ops {
    // Wraps a non-blocking socket, which the caller still owns. Returns NULL on failure.
    void *(*begin)(int socket);

    // Whether the transport's handshake has completed.
    bool (*is_established)(const void *pipe);

    // Like recv and send: return the number of bytes, 0 at the end of the stream, or -1 with errno.
    // After EAGAIN, edge-triggered epoll reports the socket when the call can make progress.
    ssize_t (*receive)(void *pipe, void *into, size_t capacity);
    ssize_t (*send)(void *pipe, const void *bytes, size_t length);

    // Frees the transport's state for one socket. Call it before closing the socket. Accepts NULL.
    void (*end)(void *pipe);
};

#endif
