// Turns brusiod's options into the configuration of its Redis server.
#ifndef BRUSIO_PROG_BRUSIOD_REDIS_OPTIONS_H
#define BRUSIO_PROG_BRUSIOD_REDIS_OPTIONS_H

#include "prog/brusiod/daemon_options.h"

// Checks the combination of the settings. `is_alone` says that the node joins no other.
// Prints an error to standard error before it returns false.
bool redis_options_agree(const struct resp_settings *settings, bool is_alone);

// Returns the part of the Redis server's configuration that the options determine. It borrows them.
struct resp_server_config redis_options_configure(const struct daemon_options *options);

#endif
