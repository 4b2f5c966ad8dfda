// Implements port/client_net.h with TCP sockets and epoll, and optionally TLS.
#ifndef BRUSIO_FRONT_ENTRY_CLIENT_TCP_H
#define BRUSIO_FRONT_ENTRY_CLIENT_TCP_H

#include "port/client_net.h"
#include "port/pipe.h"

struct client_tcp;

// Borrows `pipes`, the TLS layer, which is NULL for plain TCP. The caller owns the result.
WARN_UNUSED enum err client_tcp_open(const struct pipe_ops *pipes, struct client_tcp **out,
                                     struct errmsg *detail);
// All accepted sockets must have been closed. Accepts NULL.
void client_tcp_close(struct client_tcp *tcp);

struct client_net client_tcp_port(struct client_tcp *tcp);
// Returns a descriptor that is readable while `poll` has events. It never changes.
int client_tcp_fd(const struct client_tcp *tcp);

#endif
