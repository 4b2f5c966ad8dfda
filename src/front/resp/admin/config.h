// CONFIG, with the settings that Redis clients and tools ask for.
#ifndef BRUSIO_FRONT_RESP_ADMIN_CONFIG_H
#define BRUSIO_FRONT_RESP_ADMIN_CONFIG_H

#include "front/resp/connection/client.h"

// Returns whether the client's CONFIG SET only asks for keyspace events that subscribers already
// get. Many programs send that as they start, and exit on an error, so any writer may.
bool config_asks_for_current_events(const struct client *client);

#endif
