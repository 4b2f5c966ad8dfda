// MGET, EXISTS, TOUCH, DEL and UNLINK where one transaction cannot cover their keys.
//
// Each key is a separate request, and up to CLIENT_ASKED_MAX requests run concurrently. The result
// for each key is linearizable, but the command as a whole is not atomic.
#ifndef BRUSIO_FRONT_RESP_EACH_KEY_H
#define BRUSIO_FRONT_RESP_EACH_KEY_H

#include "front/resp/client.h"

// Starts the client's current command and returns true, if it is one of these commands.
bool each_key_serve(struct client *client, uint32_t keyspace);

#endif
