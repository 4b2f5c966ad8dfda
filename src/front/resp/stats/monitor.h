// MONITOR: streams the commands of this node's clients to administrators. Tokens are redacted.
#ifndef BRUSIO_FRONT_RESP_STATS_MONITOR_H
#define BRUSIO_FRONT_RESP_STATS_MONITOR_H

#include "front/resp/connection/client.h"

// Sends the client's current command to all monitors.
void monitor_report(const struct client *client, const struct command *command);

#endif
