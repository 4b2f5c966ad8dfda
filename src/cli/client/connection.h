// A TCP connection for protocols that are not HTTP, over libcurl.
//
// Promise: each call ends within `timeout_ms`, and soon when an interrupt is seen. After an error
// the connection can only be closed.
#ifndef BRUSIO_CLI_CLIENT_CONNECTION_H
#define BRUSIO_CLI_CLIENT_CONNECTION_H

#include "base/err.h"
#include "base/slice.h"

struct connection {
    void *curl; // NULL while closed
    long timeout_ms;
};

// To "host:port". ERR_INVALID when that is no address, ERR_NETWORK, ERR_TIMEOUT, ERR_RETRY when
// interrupted.
WARN_UNUSED enum err connection_open(struct connection *connection, const char *address,
                                     long timeout_ms, struct errmsg *detail);
void connection_close(struct connection *connection);

// All of `bytes`, or exactly `length`. Errors as above, but for ERR_INVALID.
WARN_UNUSED enum err connection_send(struct connection *connection, struct slice bytes,
                                     struct errmsg *detail);
WARN_UNUSED enum err connection_receive(struct connection *connection, uint8_t *out, size_t length,
                                        struct errmsg *detail);

#endif
