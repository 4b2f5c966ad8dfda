// Looks ahead in a pipeline of GET commands, so that the store fetches the memory of several keys
// at once. Otherwise each lookup waits for its own CPU cache misses.
//
// This is only a hint. It consumes no input and has no effect on any reply.
#ifndef BRUSIO_FRONT_RESP_KEYS_READ_AHEAD_H
#define BRUSIO_FRONT_RESP_KEYS_READ_AHEAD_H

#include "front/resp/connection/client.h"

// Call it before each GET of a strong keyspace, while that is the client's current command.
void read_ahead(struct client *client, uint32_t keyspace);

#endif
