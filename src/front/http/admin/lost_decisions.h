// /v1/keyspaces/NAME/lost-decisions: GET shows what the devices' lists would change in a paused or
// damaged first-wins keyspace, POST applies them, and DELETE rejects the devices' own writes in
// them.
#ifndef BRUSIO_FRONT_HTTP_ADMIN_LOST_DECISIONS_H
#define BRUSIO_FRONT_HTTP_ADMIN_LOST_DECISIONS_H

#include "front/http/server/exchange.h"

void handle_lost_decisions(struct exchange *exchange);
void handle_lost_decisions_apply(struct exchange *exchange);
void handle_lost_decisions_discard(struct exchange *exchange);

#endif
