// /v1/keyspaces/NAME/doubts: GET lists the values that this node's damaged replica may either have
// lost or have deleted (rule R17), and POST restores or discards them.
#ifndef BRUSIO_FRONT_HTTP_ADMIN_DOUBTS_H
#define BRUSIO_FRONT_HTTP_ADMIN_DOUBTS_H

#include "front/http/server/exchange.h"

void handle_doubts(struct exchange *exchange);
void handle_doubts_resolve(struct exchange *exchange);

#endif
