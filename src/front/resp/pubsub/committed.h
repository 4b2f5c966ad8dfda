// Delivers the pub/sub messages that transactions have committed (rule 86).
#ifndef BRUSIO_FRONT_RESP_PUBSUB_COMMITTED_H
#define BRUSIO_FRONT_RESP_PUBSUB_COMMITTED_H

#include "front/resp/connection/resp.h"
#include "front/resp/pubsub/deliveries.h"

// These functions need a node that has started.
bool committed_has_work(const struct resp *resp);
void committed_deliver(struct resp *resp, struct deliveries *deliveries);

// Returns whether this node no longer waits for the message records with these length-prefixed IDs.
bool committed_are_delivered(const struct resp *resp, struct cursor ids);

#endif
