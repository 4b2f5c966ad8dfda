// The keys of a keyspace for a program: each page in turn.
#ifndef BRUSIO_CLI_SESSION_KEY_PAGES_H
#define BRUSIO_CLI_SESSION_KEY_PAGES_H

#include "cli/session/session.h"

// Called for each key; false ends it.
typedef bool key_pages_visit(void *context, struct slice key);

// Those that begin with `prefix` (NULL: all), in no certain order.
WARN_UNUSED enum err key_pages_walk(struct client *client, const char *keyspace, const char *prefix,
                                    key_pages_visit *visit, void *context, struct errmsg *detail);

#endif
