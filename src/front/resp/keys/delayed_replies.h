// The replies of a batch that wait until its messages have been delivered.
//
// A pipelined PUBLISH can commit with the writes around it (rule 86). The primary's reply counts
// the subscribers that the primary knows of, which can lag behind a SUBSCRIBE. This module asks all
// nodes for the actual receivers instead, and keeps the later replies back until they have
// answered.
#ifndef BRUSIO_FRONT_RESP_KEYS_DELAYED_REPLIES_H
#define BRUSIO_FRONT_RESP_KEYS_DELAYED_REPLIES_H

#include "front/resp/connection/client.h"

// Takes back the reply that starts at `mark` in the client's output. `id` is the encoded ID of a
// message record if the reply is that of a PUBLISH, and is empty otherwise. The first call must
// have an ID. It starts the client's query, whose end writes all replies.
void delayed_replies_add(struct client *client, size_t mark, struct slice id);

// Writes the replies at once, with the primary's counts. Call it before the connection is closed.
void delayed_replies_flush(struct client *client);

#endif
