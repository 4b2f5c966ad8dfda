// The command `get` on a key that holds a list, set, sorted set, hash or stream.
#ifndef BRUSIO_CLI_COMMANDS_GET_COLLECTION_H
#define BRUSIO_CLI_COMMANDS_GET_COLLECTION_H

#include "cli/session/session.h"

// Prints all items, one page at a time.
WARN_UNUSED enum err get_collection(struct session *session, struct slice key,
                                    struct errmsg *detail);

#endif
