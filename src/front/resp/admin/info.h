// The text of INFO for scripts.
#ifndef BRUSIO_FRONT_RESP_ADMIN_INFO_H
#define BRUSIO_FRONT_RESP_ADMIN_INFO_H

#include "front/resp/connection/client.h"

// If the client's batch lacks the reply to a script's INFO, attaches it and returns true.
bool info_supply(struct client *client);

#endif
