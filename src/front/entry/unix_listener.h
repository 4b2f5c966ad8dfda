// A listening Unix domain socket, and its file.
#ifndef BRUSIO_FRONT_ENTRY_UNIX_LISTENER_H
#define BRUSIO_FRONT_ENTRY_UNIX_LISTENER_H

#include "base/err.h"

#include <stdbool.h>

#define UNIX_LISTENER_PATH_BYTES_MAX 107

// Creates the socket at `path`, with the permissions `mode`, or those that the umask leaves if it
// is 0. A socket that a crashed process has left there is replaced, but no other file. The
// descriptor does not block. Returns ERR_INVALID for a bad path, or ERR_NETWORK.
WARN_UNUSED enum err unix_listener_open(const char *path, unsigned mode, int *fd,
                                        struct errmsg *detail);
// Closes the descriptor and removes the file.
void unix_listener_close(int fd);

// Returns whether a connection waits to be accepted.
bool unix_listener_has_backlog(int fd);

#endif
