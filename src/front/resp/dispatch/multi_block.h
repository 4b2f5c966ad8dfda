// Lets pipelined transactions share a request, and therefore a commit.
//
// A MULTI whose commands and EXEC have all arrived becomes one transaction of the client's batch,
// if all of its commands are admitted and can run in the keyspace. Any other MULTI, and one after
// WATCH, is queued command by command (transaction.h). The replies are the same in both cases.
#ifndef BRUSIO_FRONT_RESP_DISPATCH_MULTI_BLOCK_H
#define BRUSIO_FRONT_RESP_DISPATCH_MULTI_BLOCK_H

#include "front/resp/connection/client.h"

// If the command that was just parsed starts such a block, consumes the block, adds it to the
// batch, which may be empty, and returns true. Otherwise that command remains the current one.
bool multi_block_add(struct client *client);

#endif
