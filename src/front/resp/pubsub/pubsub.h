// The pub/sub commands. broker.h carries them to the other nodes, and topics.h delivers messages.
#ifndef BRUSIO_FRONT_RESP_PUBSUB_PUBSUB_H
#define BRUSIO_FRONT_RESP_PUBSUB_PUBSUB_H

#include "front/resp/connection/client.h"
#include "front/resp/pubsub/broker.h"

// Returns whether the client has a pending PUBLISH request to which further pipelined PUBLISH
// commands could be added.
static inline bool pubsub_is_publishing(const struct client *client)
{
    return client->query != NULL && query_kind_publishes(client->query->kind);
}

// If the client's current command is a valid PUBLISH, adds its message to the client's pending
// PUBLISH request and returns true.
bool pubsub_join(struct client *client, const struct command *command);

// Returns whether the arguments are a PUBLISH or SPUBLISH that the client may run.
bool pubsub_is_valid_message(const struct client *client, struct arguments arguments);

// Consumes the first of the messages in the results of transactions, and may start a query. That
// query waits until the committed messages have been delivered, so that the client's next ones
// cannot overtake them. It publishes any message that was not part of a commit.
void pubsub_publish_for_script(struct client *client, enum query_kind kind, struct buf *messages);

#endif
