// Runs a transaction at the gateway, for keyspaces that do not accept REQUEST_RUN: optimistic
// keyspaces, and strong ones while the cluster is below LEVEL_SHARDS.
//
// The gateway reads the declared keys, runs the commands on those copies (remote_view.h), and
// submits the writes on the condition that the keys are unchanged. After a conflict it starts
// again. Plain SETs need no reads, and counters and APPEND are sent as read-modify-write requests
// (model/edit.h), so these commands never conflict.
#ifndef BRUSIO_FRONT_RESP_REMOTE_H
#define BRUSIO_FRONT_RESP_REMOTE_H

#include "front/resp/client.h"

// Whether the client's current command can run on a remote view of the keyspace. If not, replies
// with an error.
bool remote_admit(struct client *client, const struct command *command, uint32_t keyspace);
// Replies that an optimistic keyspace has no transactions.
void remote_refuse_transaction(struct client *client, uint32_t keyspace);

// Runs a program of one transaction, and passes `respond` the reply that a REQUEST_RUN would get.
// It borrows `program` until then, and uses the client's `work` and `step`.
void remote_run(struct client *client, uint32_t keyspace, struct slice program,
                client_respond *respond);

#endif
