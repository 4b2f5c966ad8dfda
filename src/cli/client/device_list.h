// The invited devices and roaming peers that the members know (GET /v1/devices).
#ifndef BRUSIO_CLI_CLIENT_DEVICE_LIST_H
#define BRUSIO_CLI_CLIENT_DEVICE_LIST_H

#include "cli/client/client.h"

// Fetches the entries of one keyspace and its channels, or all if `keyspace` is NULL, into a new
// array. The caller must release it even after an error.
WARN_UNUSED enum err device_list_fetch(struct client *client, const char *keyspace,
                                       json_t **devices, struct errmsg *detail);

// Names on standard error the devices and peers that may hold unsent writes of a keyspace.
void device_list_warn(struct client *client, const char *keyspace);

#endif
