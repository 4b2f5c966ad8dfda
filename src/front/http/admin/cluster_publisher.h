// Publishes cluster events, and the cluster's health summary whenever it changes, to the clients of
// GET /v1/events.
#ifndef BRUSIO_FRONT_HTTP_ADMIN_CLUSTER_PUBLISHER_H
#define BRUSIO_FRONT_HTTP_ADMIN_CLUSTER_PUBLISHER_H

#include "front/http/server/front.h"

// The interval at which the cluster's health summary is recomputed while an event stream is open.
#define CLUSTER_PUBLISH_INTERVAL_US (UINT64_C(250) * 1000)

// Publishes new cluster events, and the cluster's health summary if it changed. The server calls it
// whenever cluster_publisher_is_due returns true.
void cluster_publisher_run(struct front *front);
bool cluster_publisher_is_due(const struct front *front);

// Appends the cluster's current health summary as a server-sent event without an id.
void cluster_publisher_append(const struct front *front, struct buf *out);

#endif
