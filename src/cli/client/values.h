// Reads the values of many keys per request, through GET /v1/values.
#ifndef BRUSIO_CLI_CLIENT_VALUES_H
#define BRUSIO_CLI_CLIENT_VALUES_H

#include "cli/client/client.h"

// The most keys that the server accepts in one request.
enum { VALUES_KEYS_MAX = 128 };

// Reads one or more keys from the front of `keys`, which holds them as buf_append_counted writes
// them, and advances it past those keys. Fills the empty `entries` with the keys that exist, as
// snapshot_entry_append writes them. After an error, `keys` and `entries` are unchanged.
//
// Earlier releases do not have the route. `has_route` starts as true; it is set to false when the
// server answers 404, and each call then reads a single key.
WARN_UNUSED enum err values_read(struct client *client, const char *keyspace, struct cursor *keys,
                                 bool *has_route, struct buf *entries, struct errmsg *detail);

#endif
