// The subcommands of CLIENT that list and control connections: LIST, KILL, UNBLOCK and REPLY.
//
// On the standalone port, LIST covers all nodes, and so does a command that names one connection by
// its id or address. Any other KILL affects only this node.
#ifndef BRUSIO_FRONT_RESP_ADMIN_CLIENT_CONTROL_H
#define BRUSIO_FRONT_RESP_ADMIN_CLIENT_CONTROL_H

#include "front/resp/connection/client.h"

void client_control_list(struct client *client);
void client_control_kill(struct client *client);
void client_control_unblock(struct client *client);
void client_control_reply(struct client *client);

#endif
