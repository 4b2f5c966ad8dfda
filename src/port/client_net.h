// The sockets of a server for clients: listeners, byte streams and one timer.
//
// No call blocks. Readiness is edge-triggered: `poll` reports a socket again only after something
// has changed. A socket is an opaque pointer that `accept` transfers to the server until `close`.
#ifndef BRUSIO_PORT_CLIENT_NET_H
#define BRUSIO_PORT_CLIENT_NET_H

#include "base/err.h"
#include "base/slice.h"

#define CLIENT_NET_LISTENERS_MAX 18
#define CLIENT_NET_BACKLOG_UNKNOWN (~0u)
#define CLIENT_NET_EVENTS_MAX 256

struct sockaddr_storage;

enum socket_status {
    SOCKET_READY,   // another call may transfer more
    SOCKET_BLOCKED, // `poll` reports when another call can transfer more
    SOCKET_ENDED,   // the client has closed its sending side
    SOCKET_FAILED
};

struct socket_transfer {
    size_t bytes;
    enum socket_status status;
};

struct socket_event {
    void *owner; // as passed to `start`
    bool is_readable;
    bool is_writable;
    bool has_hung_up;
};

struct client_net_events {
    bool has_backlog; // a listener may have connections to accept
    bool has_timer_fired;
    size_t count;
    struct socket_event sockets[CLIENT_NET_EVENTS_MAX];
};

struct client_net_ops {
    // Opens the listener with this index on "host:port", and returns the port that it got.
    enum err (*listen)(void *net, unsigned listener, const char *address, uint16_t *port,
                       struct errmsg *detail);
    // Opens it on a Unix domain socket instead, which is never encrypted. A `mode` of 0 leaves the
    // permissions to the umask. NULL if there are no such sockets.
    enum err (*listen_unix)(void *net, unsigned listener, const char *path, unsigned mode,
                            struct errmsg *detail);
    // Makes an open TCP listener refuse or accept connections. Another call retries a failure.
    void (*set_refusing)(void *net, unsigned listener, bool refuses);
    // Returns the number of connections that wait to be accepted, or CLIENT_NET_BACKLOG_UNKNOWN if
    // there are some that cannot be counted.
    unsigned (*backlog)(void *net, unsigned listener);
    // Returns the next connection, or NULL. If `is_excess` gets set, the process has no room for
    // the connection, and the caller must close it at once.
    void *(*accept)(void *net, unsigned listener, bool *is_excess);
    void (*poll)(void *net, struct client_net_events *out);
    void (*start_timer)(void *net, uint64_t delay_us);

    // Starts the socket's encryption, if any, and its events. Returns false on failure.
    bool (*start)(void *socket, void *owner);
    // Returns false during a TLS handshake. NULL unless the sockets can be encrypted.
    bool (*is_established)(const void *socket);
    struct socket_transfer (*receive)(void *socket, void *into, size_t room);
    struct socket_transfer (*send)(void *socket, struct slice bytes);
    // Like `send`, but makes the client's machine acknowledge the bytes as soon as the client reads
    // them. It costs a further segment. NULL if acknowledgments are never delayed.
    struct socket_transfer (*send_for_ack)(void *socket, struct slice bytes);
    // Returns the number of bytes that have arrived and were not received, before decryption.
    size_t (*unread)(const void *socket);
    // Returns an upper bound on the last bytes that `send` has accepted and that the client's
    // machine may not have. It is 0 once that machine has acknowledged everything.
    size_t (*unacknowledged)(const void *socket);
    // Returns whether the client's machine has failed to answer what was last sent to it.
    bool (*is_silent)(const void *socket);
    // Keeps the connection open even if the client reads nothing for a long time.
    void (*tolerate_pauses)(void *socket);
    // Returns the address of either end, or a zeroed address if it is no longer known.
    void (*address)(const void *socket, bool is_peer, struct sockaddr_storage *out);
    // Returns the number by which an operator can identify the socket.
    int (*descriptor)(const void *socket);
    void (*close)(void *socket);

    // These three are NULL if `send` always passes its bytes straight to the operating system.
    // Starts the work that the calls on sockets have queued.
    void (*flush)(void *net);
    // Returns false if `close` could lose bytes that `send` has accepted. `poll` then reports the
    // socket when they have advanced.
    bool (*is_flushed)(void *socket);
    // Returns the bytes that are queued because the client does not read. `poll` reports changes.
    size_t (*held)(const void *socket);
};

struct client_net {
    const struct client_net_ops *ops;
    void *self;
    bool is_encrypted;
    bool is_in_memory;   // the sockets need no file descriptors
    size_t socket_bytes; // the typical memory of an idle socket in this process
};

#endif
