// The Prometheus metrics about Redis clients. Their commands are counted in host/request_stats.h.
#ifndef BRUSIO_FRONT_RESP_ADMIN_REDIS_METRICS_H
#define BRUSIO_FRONT_RESP_ADMIN_REDIS_METRICS_H

#include "front/resp/connection/resp.h"

void redis_metrics_append(const struct resp *resp, struct buf *out);

#endif
