// Iterates over the keys of a keyspace, fetching the listing page by page.
#ifndef BRUSIO_CLI_SESSION_KEY_PAGES_H
#define BRUSIO_CLI_SESSION_KEY_PAGES_H

#include "cli/session/session.h"

// Called for each key. `key` is valid only during the call. Returning false stops the iteration.
typedef bool key_pages_visit(void *context, struct slice key);

// Visits the keys that start with `prefix`, or all keys if it is NULL, in no particular order.
WARN_UNUSED enum err key_pages_walk(struct client *client, const char *keyspace, const char *prefix,
                                    key_pages_visit *visit, void *context, struct errmsg *detail);

// Visits all keys, except those that have expired and that the node has yet to delete.
WARN_UNUSED enum err key_pages_walk_unexpired(struct client *client, const char *keyspace,
                                              key_pages_visit *visit, void *context,
                                              struct errmsg *detail);

#endif
