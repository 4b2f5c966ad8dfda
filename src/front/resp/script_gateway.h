// The part of scripting that runs on the node that holds the client's connection. It implements the
// SCRIPT command, and fetches or stores a script's body when the primary asks for it
// (core/command/script_commands.c).
#ifndef BRUSIO_FRONT_RESP_SCRIPT_GATEWAY_H
#define BRUSIO_FRONT_RESP_SCRIPT_GATEWAY_H

#include "front/resp/client.h"

// Fetches or stores the script that the primary asked about (`client->batch.missing`), and passes
// the result to batch_attach so that the command can be retried.
void script_gateway_supply(struct client *client);

#endif
