// Handles the reply to one attempt of a request. It ends the request, or starts the next attempt.
#ifndef BRUSIO_CORE_NODE_ROUTING_RELAY_REPLY_H
#define BRUSIO_CORE_NODE_ROUTING_RELAY_REPLY_H

#include "core/node/routing/relay_attempt.h"

void relay_on_reply(struct router *router, struct effects *effects, struct relay *relay,
                    const struct reply *reply);

void router_on_answer(struct router *router, struct effects *effects,
                      const struct message_answer *answer);

#endif
