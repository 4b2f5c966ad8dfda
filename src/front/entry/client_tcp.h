// Implements port/client_net.h with TCP and Unix domain sockets on epoll, and optionally TLS and
// I/O threads.
#ifndef BRUSIO_FRONT_ENTRY_CLIENT_TCP_H
#define BRUSIO_FRONT_ENTRY_CLIENT_TCP_H

#include "port/client_net.h"
#include "port/pipe.h"

struct client_tcp;

// Borrows `pipes`, the TLS layer, which is NULL for plain TCP. With a `thread_count` of 0, the
// caller's thread does all I/O. The caller owns the result.
WARN_UNUSED enum err client_tcp_open(const struct pipe_ops *pipes, unsigned thread_count,
                                     struct client_tcp **out, struct errmsg *detail);
// All accepted sockets must have been closed. Accepts NULL.
void client_tcp_close(struct client_tcp *tcp);

struct client_net client_tcp_port(struct client_tcp *tcp);
// Returns a descriptor that is readable while `poll` has events. It never changes.
int client_tcp_fd(const struct client_tcp *tcp);

#endif
