// The history of a node that serves HTTP: kept up to date in each step, and told at /v1/history.
#ifndef BRUSIO_FRONT_HTTP_ADMIN_LAST_HOUR_H
#define BRUSIO_FRONT_HTTP_ADMIN_LAST_HOUR_H

#include "front/http/server/front.h"

void last_hour_begin(struct front *front);
bool last_hour_is_due(const struct front *front);
void last_hour_look(struct front *front);

// Milliseconds until it is due.
uint64_t last_hour_due_ms(const struct front *front);

#endif
