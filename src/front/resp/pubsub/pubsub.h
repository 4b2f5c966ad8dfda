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

// Publishes the messages that a script queued, after its transaction has committed, and
// releases them. This may start a request to the other nodes (`client->query`).
void pubsub_publish_for_script(struct client *client, enum query_kind kind, struct buf *messages);

#endif
