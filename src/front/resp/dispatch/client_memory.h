// Bounds the memory of all clients' commands and replies.
//
// Above the limit, clients begin no further commands, so that a burst of large replies or values
// only delays them. A client is disconnected only if that does not help: it has stopped reading or
// sending, or the memory stays above the limit for long, or it grows far beyond the limit.
#ifndef BRUSIO_FRONT_RESP_DISPATCH_CLIENT_MEMORY_H
#define BRUSIO_FRONT_RESP_DISPATCH_CLIENT_MEMORY_H

#include "front/resp/connection/client.h"

static inline bool client_memory_is_full(const struct resp *resp)
{
    return resp->held_bytes > resp->held_bytes_max;
}

// Updates the client's share of `resp->held_bytes`.
void client_memory_count(struct client *client);

// Returns the next client to disconnect and logs the reason, or returns NULL.
struct client *client_memory_find_excess(struct resp *resp);

#endif
