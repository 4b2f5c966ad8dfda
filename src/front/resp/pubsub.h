// The pub/sub commands. broker.h carries them to the other nodes, and topics.h delivers messages.
#ifndef BRUSIO_FRONT_RESP_PUBSUB_H
#define BRUSIO_FRONT_RESP_PUBSUB_H

#include "front/resp/client.h"

// Whether the client has a query that further pipelined PUBLISH commands could join.
static inline bool pubsub_is_publishing(const struct client *client)
{
    return client->query != NULL && client->query->kind == QUERY_PUBLISH;
}

// Adds the client's current command to its query, if that command is a valid PUBLISH.
bool pubsub_join(struct client *client, const struct command *command);

// Publishes the messages of a script that has committed (struct call_effects). The client may have
// a query afterwards.
void pubsub_publish_for_script(struct client *client, struct slice messages);

#endif
