// Runs one command on the gateway (the node that holds the client's connection) instead of on a
// primary. This is needed for optimistic keyspaces, and for reads of keys in several hash slots.
//
// The gateway reads the declared keys and runs the command on those copies (remote_view.h). In an
// optimistic keyspace, the command may write one key. The write is submitted on the condition that
// the key still exists, or is still absent, and the command starts again after a conflict.
#ifndef BRUSIO_FRONT_RESP_KEYS_REMOTE_H
#define BRUSIO_FRONT_RESP_KEYS_REMOTE_H

#include "front/resp/connection/client.h"

// Returns whether the client's current command can run in the optimistic keyspace. If not,
// replies with an error.
bool remote_admit(struct client *client, const struct command *command, uint32_t keyspace);
// Replies with the error that optimistic (eventually consistent) keyspaces do not support
// transactions.
void remote_refuse_transaction(struct client *client, uint32_t keyspace);

// Runs the single command encoded in `program` on this node, against fetched copies of its keys.
// `respond` receives the reply in the same format as if the primary had run it. Until then,
// `program` and `resolved` (program.h) are borrowed, and `client->task.work` and
// `client->task.step` are in use.
void remote_run(struct client *client, uint32_t keyspace, struct slice program,
                struct slice resolved, client_respond *respond);

#endif
