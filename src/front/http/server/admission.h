// Who may ask for what, before the body of a request is read.
#ifndef BRUSIO_FRONT_HTTP_SERVER_ADMISSION_H
#define BRUSIO_FRONT_HTTP_SERVER_ADMISSION_H

#include "front/http/server/exchange.h"

// Finds whose token, or session, came with the exchange, and whether that is enough for its route
// and method. Answers those who may not, and whatever else can be refused by now.
void admission_check(struct exchange *exchange);

#endif
