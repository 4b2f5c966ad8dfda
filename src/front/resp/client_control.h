// The subcommands of CLIENT that control connections: KILL, UNBLOCK and REPLY.
//
// An unscoped token with the admin role can control every connection to this node. Any other token
// can control only the connections that have logged in with that token.
#ifndef BRUSIO_FRONT_RESP_CLIENT_CONTROL_H
#define BRUSIO_FRONT_RESP_CLIENT_CONTROL_H

#include "front/resp/client.h"

void client_control_kill(struct client *client);
void client_control_unblock(struct client *client);
void client_control_reply(struct client *client);

#endif
