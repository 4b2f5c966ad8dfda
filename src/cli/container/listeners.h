// Opens listening sockets for the container's entry point, and finds out which addresses are free.
#ifndef BRUSIO_CLI_CONTAINER_LISTENERS_H
#define BRUSIO_CLI_CONTAINER_LISTENERS_H

#include "base/buf.h"

enum { LOOPBACK_ADDRESS_BYTES = sizeof "127.0.0.1:65535" };

// These return a nonblocking socket, which the caller closes, or -1. An `address` is "host:port",
// or ":port" for all interfaces. A Unix socket replaces one that a killed process has left.
int listeners_open_port(struct slice address);
int listeners_open_path(const char *path);

// Cuts the next address from a list that commas separate.
struct slice listeners_next_address(const char **list);

// Appends the addresses of `list`, with a final NUL. One that starts with '-' is optional, and is
// left out if this machine cannot listen on it.
void listeners_select(const char *list, struct buf *out);

// Finds two loopback addresses whose ports are free now. `second` gets `preferred_port` if that is
// free.
WARN_UNUSED enum err listeners_find_free_pair(uint16_t preferred_port,
                                              char first[LOOPBACK_ADDRESS_BYTES],
                                              char second[LOOPBACK_ADDRESS_BYTES],
                                              struct errmsg *detail);

#endif
