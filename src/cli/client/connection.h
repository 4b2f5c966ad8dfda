// A raw TCP connection over libcurl, for protocols other than HTTP.
//
// Every call returns within `timeout_ms`, and promptly after an interrupt. After an error, the
// connection can only be closed.
#ifndef BRUSIO_CLI_CLIENT_CONNECTION_H
#define BRUSIO_CLI_CLIENT_CONNECTION_H

#include "base/err.h"
#include "base/slice.h"

struct connection {
    void *curl; // NULL while closed
    long timeout_ms;
};

// Connects to "host:port". Returns ERR_INVALID if the address is malformed, ERR_NETWORK or
// ERR_TIMEOUT if connecting fails, and ERR_RETRY after an interrupt.
WARN_UNUSED enum err connection_open(struct connection *connection, const char *address,
                                     long timeout_ms, struct errmsg *detail);
void connection_close(struct connection *connection);

// connection_send sends all of `bytes`, and connection_receive receives exactly `length` bytes.
// Both fail with ERR_NETWORK, ERR_TIMEOUT, or ERR_RETRY after an interrupt.
WARN_UNUSED enum err connection_send(struct connection *connection, struct slice bytes,
                                     struct errmsg *detail);
WARN_UNUSED enum err connection_receive(struct connection *connection, uint8_t *out, size_t length,
                                        struct errmsg *detail);

#endif
