// The part of scripting that runs on the node that holds the client's connection. It implements the
// commands SCRIPT and FUNCTION, and fetches or stores a script's body or looks up a function when
// the primary asks for it (core/command/script_commands.c, core/command/function_lookup.h).
#ifndef BRUSIO_FRONT_RESP_KEYS_SCRIPT_GATEWAY_H
#define BRUSIO_FRONT_RESP_KEYS_SCRIPT_GATEWAY_H

#include "front/resp/connection/client.h"

// Fetches or stores the script that the primary asked about (`client->batch->missing`), and passes
// the result to batch_attach so that the command can be retried.
void script_gateway_supply(struct client *client);

#endif
