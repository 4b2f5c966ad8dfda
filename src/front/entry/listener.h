// A listening TCP socket from an address as people write it.
#ifndef BRUSIO_FRONT_ENTRY_LISTENER_H
#define BRUSIO_FRONT_ENTRY_LISTENER_H

#include "base/err.h"

#include <stdbool.h>
#include <stdint.h>

// "host:port", "[IPv6 address]:port" or ":port" for all addresses; port 0 picks a free one. The
// hosts 0.0.0.0 and [::] each cover only their own family. Gives a descriptor that does not block,
// to be closed by the caller, and its port. ERR_INVALID (the text) or ERR_NETWORK.
WARN_UNUSED enum err listener_open(const char *address, int *fd, uint16_t *port,
                                   struct errmsg *detail);

// Makes the listener refuse connections, and resets those in its accept queue.
void listener_suspend(int fd);
// Listens again on the same port. Returns false and sets errno if that fails.
WARN_UNUSED bool listener_resume(int fd);

// Connections that the system has made for it and that nobody has accepted yet.
unsigned listener_unaccepted(int fd);

// How many clients may be connected at once, from `least` to `most`: as many as this process may
// open descriptors for beside `others`.
uint32_t listener_clients_max(uint32_t least, uint32_t most, uint32_t others);

#endif
