// Decides which arguments of a command MONITOR and the slow log must not show.
#ifndef BRUSIO_FRONT_RESP_STATS_SECRETS_H
#define BRUSIO_FRONT_RESP_STATS_SECRETS_H

#include "core/command/call.h"

// Returns argument `i`, or "(redacted)" if it may be a token or a password.
struct slice secrets_redact(struct arguments arguments, size_t i);

#endif
