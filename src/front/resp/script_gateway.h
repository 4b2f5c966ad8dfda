// The gateway's part of scripting: the SCRIPT command, and the help that a primary needs with a
// script that it has not compiled yet (core/command/script_commands.c).
#ifndef BRUSIO_FRONT_RESP_SCRIPT_GATEWAY_H
#define BRUSIO_FRONT_RESP_SCRIPT_GATEWAY_H

#include "front/resp/client.h"

// Fetches or stores the script that `client->batch.missing` names, and then calls batch_attach.
void script_gateway_supply(struct client *client);

#endif
