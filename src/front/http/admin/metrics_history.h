// Samples this node's metrics into its time series, which GET /v1/history returns.
#ifndef BRUSIO_FRONT_HTTP_ADMIN_METRICS_HISTORY_H
#define BRUSIO_FRONT_HTTP_ADMIN_METRICS_HISTORY_H

#include "front/http/server/front.h"

void metrics_history_begin(struct front *front);
bool metrics_history_is_due(const struct front *front);
void metrics_history_sample(struct front *front);

// Returns the number of milliseconds until the next sample is due.
uint64_t metrics_history_due_ms(const struct front *front);

// Appends the JSON fields "time", "step_seconds" and "series", without braces around them.
void metrics_history_append_fields(const struct front *front, struct buf *out);

#endif
