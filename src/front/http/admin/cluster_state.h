// Builds the cluster's health summary for operators.
//
// The summary gives a state and a reason for each node, and the failure tolerance of each keyspace.
// It also rates the whole cluster in one sentence, based on the strong keyspace that tolerates the
// fewest failures.
#ifndef BRUSIO_FRONT_HTTP_ADMIN_CLUSTER_STATE_H
#define BRUSIO_FRONT_HTTP_ADMIN_CLUSTER_STATE_H

#include "core/map/tolerance.h"
#include "front/http/server/front.h"

#include <jansson.h>

// Returns the response to GET /v1/cluster. The node must have a cluster map.
json_t *cluster_state_to_json(const struct front *front);

// Returns an entry of the event log as JSON.
json_t *cluster_event_to_json(const struct cluster_event *event);

// Finds the strong keyspace that tolerates the fewest failures. `*worst` points into `map`.
void cluster_state_worst(const struct cluster_map *map, const struct map_keyspace **worst,
                         struct tolerance *tolerance);

// Appends a clause such as "<subject> can tolerate 1 node failure", or the cause of an outage.
// `tolerance` must have been computed from `map`.
void cluster_state_append_tolerance(struct buf *out, const char *subject,
                                    const struct cluster_map *map,
                                    const struct tolerance *tolerance);

#endif
