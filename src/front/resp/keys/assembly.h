// Bounds the replies that this server assembles from many requests, as for KEYS.
//
// They share a part of the memory account. One client at a time has priority, and may exceed that
// part. Any other client whose reply does not fit discards it, and starts over once it has
// priority. The memory and the priority are released with the command's state (client_end_work).
#ifndef BRUSIO_FRONT_RESP_KEYS_ASSEMBLY_H
#define BRUSIO_FRONT_RESP_KEYS_ASSEMBLY_H

#include "front/resp/connection/client.h"

// Returns the size limit of one such reply.
static inline size_t assembly_bytes_max(const struct client *client)
{
    return client->resp->memory->shares[SHARE_COMMAND];
}

// Returns whether the client's reply may grow to `bytes`. If not, the caller must discard all of
// it.
bool assembly_resize(struct client *client, size_t bytes);

// Returns whether the client has priority. If not, `retry` runs after a short delay, or the
// command fails because it has waited for too long. Waiting clients get priority in order.
bool assembly_await_priority(struct client *client, client_step *retry);

#endif
