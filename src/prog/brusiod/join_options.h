// Derives the Redis and Sentinel options of a new member from this node's settings.
#ifndef BRUSIO_PROG_BRUSIOD_JOIN_OPTIONS_H
#define BRUSIO_PROG_BRUSIOD_JOIN_OPTIONS_H

#include "prog/brusiod/daemon_options.h"

// Appends the arguments, each with a final NUL, for a node with the valid peer address `listen`. A
// listen address gets that host, unless it is a wildcard or a loopback address. Its port keeps its
// distance from the peer port, so that nodes on one machine do not collide.
void join_options_append(const struct daemon_options *options, const char *listen, struct buf *out);

#endif
