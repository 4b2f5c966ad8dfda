// Answers the commands of one Redis client during the first import (loading_server.h).
//
// As in Redis, a client can set its connection up and subscribe. Other commands get LOADING, so no
// message is published that a subscriber could miss.
#ifndef BRUSIO_CLI_CONTAINER_LOADING_CLIENT_H
#define BRUSIO_CLI_CONTAINER_LOADING_CLIENT_H

#include "base/buf.h"

enum { LOADING_TOPIC_KINDS = 3 }; // channels, patterns and shard channels

struct loading_client {
    struct buf input; // the caller appends what it receives
    bool speaks_resp3;
    struct buf topics[LOADING_TOPIC_KINDS]; // length-prefixed names
};

void loading_client_init(struct loading_client *client);
// Accepts a zeroed value.
void loading_client_release(struct loading_client *client);

// Removes the complete commands from the input, and appends their replies. Returns false if the
// input is malformed or exceeds a limit.
bool loading_client_answer(struct loading_client *client, struct buf *out);

#endif
