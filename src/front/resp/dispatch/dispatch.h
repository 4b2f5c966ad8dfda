// Checks a client's current command, and decides where it runs.
#ifndef BRUSIO_FRONT_RESP_DISPATCH_DISPATCH_H
#define BRUSIO_FRONT_RESP_DISPATCH_DISPATCH_H

#include "front/resp/connection/client.h"

// Starts the client's current command, or replies with an error. `command` is the result of
// permission_find_command. Returns true if the command has opened a new batch (pipelined commands
// that are submitted together). The batch then has its own copy of the arguments.
bool dispatch_command(struct client *client, const struct command *command);

// Adds the client's current command to its batch of pipelined commands. Returns false, without any
// effect, if the command must wait until that batch has been answered.
bool dispatch_join(struct client *client);

// Counts the current command as admitted, shows it to monitors, and starts to measure it.
void dispatch_record(struct client *client, const struct command *command);

#endif
