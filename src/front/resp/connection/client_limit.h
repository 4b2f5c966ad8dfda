// Decides whether the server accepts another connection, and reports those that it refuses.
//
// A connection is refused at the limit on clients, or while memory is short and the connections
// are the cause. The Sentinel port has a reserve beyond both, because clients ask it where to go.
#ifndef BRUSIO_FRONT_RESP_CONNECTION_CLIENT_LIMIT_H
#define BRUSIO_FRONT_RESP_CONNECTION_CLIENT_LIMIT_H

#include "settings/setting_limits.h"

#include <stdbool.h>

struct resp;

#define RESP_CLIENTS_DEFAULT 10000

// Returns the highest limit on clients for which the process has enough file descriptors.
unsigned client_limit_ceiling(const struct resp *resp);

// Sets the limit to `wanted`, or to the ceiling if that is lower. 0 stands for the default.
void client_limit_init(struct resp *resp, unsigned wanted);

// Returns whether a new connection may stay. `lacks_descriptor` says that the process has
// run out of file descriptors. A refusal is counted and logged.
bool client_limit_admits(struct resp *resp, bool is_for_sentinel, bool lacks_descriptor);

#endif
