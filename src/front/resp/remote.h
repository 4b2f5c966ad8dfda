// Runs a transaction on the gateway (the node that holds the client's connection) instead of on the
// primary. This is needed for optimistic keyspaces, and for strong ones until the cluster has been
// upgraded to version LEVEL_SHARDS.
//
// The gateway reads the declared keys, runs the commands on those copies (remote_view.h), and
// submits the writes on the condition that the keys are unchanged. After a conflict it starts
// again. Plain SETs need no reads, and counters and APPEND are sent as read-modify-write requests
// (model/edit.h), so these commands never conflict.
#ifndef BRUSIO_FRONT_RESP_REMOTE_H
#define BRUSIO_FRONT_RESP_REMOTE_H

#include "front/resp/client.h"

// Returns whether the client's current command can run on this node against fetched copies of its
// keys. If not, replies with an error.
bool remote_admit(struct client *client, const struct command *command, uint32_t keyspace);
// Replies with the error that optimistic (eventually consistent) keyspaces do not support
// transactions.
void remote_refuse_transaction(struct client *client, uint32_t keyspace);

// Runs the single transaction encoded in `program` on this node, against fetched copies of its
// keys. `respond` receives the reply in the same format as if the primary had run it. Until then,
// `program` is borrowed, and `client->work` and `client->step` are in use.
void remote_run(struct client *client, uint32_t keyspace, struct slice program,
                client_respond *respond);

#endif
