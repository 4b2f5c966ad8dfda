// How the cluster does, in words: for people, who ask what they may do next.
//
// Promise: each node has one state word and its reason, each keyspace says how many more nodes may
// fail, and one sentence says the worst of it.
#ifndef BRUSIO_FRONT_HTTP_ADMIN_CLUSTER_STATE_H
#define BRUSIO_FRONT_HTTP_ADMIN_CLUSTER_STATE_H

#include "core/map/tolerance.h"
#include "front/http/server/front.h"

#include <jansson.h>

// Gives what GET /v1/cluster answers with; the node must know a map.
json_t *cluster_state_to_json(const struct front *front);

// Gives one event of the chronicle.
json_t *chronicle_event_to_json(const struct chronicle_event *event);

// Of the strong keyspace that bears the fewest failures; `*worst` names it (borrowed from the map).
void cluster_state_worst(const struct cluster_map *map, const struct map_keyspace **worst,
                         struct tolerance *tolerance);

// Appends a clause such as "<subject> can tolerate 1 node failure", or the cause of an outage.
// `tolerance` must have been computed from `map`.
void cluster_state_append_tolerance(struct buf *out, const char *subject,
                                    const struct cluster_map *map,
                                    const struct tolerance *tolerance);

#endif
