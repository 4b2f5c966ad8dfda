// Implements MGET, EXISTS, TOUCH, DEL and UNLINK for keys that cannot be handled in a single
// transaction, such as keys with different primaries.
//
// Each key is a separate request, and up to CLIENT_ASKED_MAX requests run concurrently. The result
// for each key is linearizable, but the command as a whole is not atomic.
#ifndef BRUSIO_FRONT_RESP_KEYS_EACH_KEY_H
#define BRUSIO_FRONT_RESP_KEYS_EACH_KEY_H

#include "front/resp/connection/client.h"

// If the client's current command is MGET, EXISTS, TOUCH, DEL or UNLINK, starts it as one request
// per key and returns true.
bool each_key_serve(struct client *client, uint32_t keyspace);

#endif
