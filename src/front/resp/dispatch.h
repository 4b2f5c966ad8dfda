// Checks a client's current command, and decides where it runs.
#ifndef BRUSIO_FRONT_RESP_DISPATCH_H
#define BRUSIO_FRONT_RESP_DISPATCH_H

#include "front/resp/client.h"

// Starts the command, or replies with an error. Returns true if the command has become the first of
// a batch, which then has a copy of its arguments.
bool dispatch_command(struct client *client);

// Adds the command to the client's batch. Returns false, without any effect, if the command must
// wait until the batch has been answered.
bool dispatch_join(struct client *client);

#endif
