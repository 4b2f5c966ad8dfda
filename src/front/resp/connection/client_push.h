// Queues push messages for clients: pub/sub messages, invalidations and the lines of MONITOR.
//
// Neither a publisher nor any other client waits for a subscriber. When the messages need too much
// memory, the clients that are furthest behind are disconnected. That takes a few passes over the
// clients and frees an eighth of the limit, so it is rare. Otherwise a delivery takes constant
// time.
#ifndef BRUSIO_FRONT_RESP_CONNECTION_CLIENT_PUSH_H
#define BRUSIO_FRONT_RESP_CONNECTION_CLIENT_PUSH_H

#include "front/resp/connection/client.h"

// Returns a message for client_push_shared, which the caller releases. Calls clients_limit_pushes.
struct push *clients_new_push(struct resp *resp, struct slice bytes);
// Disconnects clients until the queued messages are within their limit.
void clients_limit_pushes(struct resp *resp);

// Both disconnect a client that has too many unread messages.
void client_push_shared(struct client *client, struct push *push);
void client_push(struct client *client, struct slice bytes);

// Puts the queued messages ahead of the next reply. The output must end with a whole reply.
void client_order_pushes(struct client *client);

#endif
