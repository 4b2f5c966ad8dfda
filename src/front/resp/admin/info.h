// The parts of INFO that other modules use.
#ifndef BRUSIO_FRONT_RESP_ADMIN_INFO_H
#define BRUSIO_FRONT_RESP_ADMIN_INFO_H

#include "front/resp/connection/client.h"

// If the client's batch lacks the reply to a script's INFO, attaches it and returns true.
bool info_supply(struct client *client);

// Returns the resident memory of the process, or 0 if it is not known.
uint64_t info_resident_bytes(void);

#endif
