// Converts node ids and addresses to JSON. The caller owns each result.
#ifndef BRUSIO_FRONT_HTTP_SERVER_NODE_JSON_H
#define BRUSIO_FRONT_HTTP_SERVER_NODE_JSON_H

#include "model/cluster_map.h"

#include <jansson.h>

// Returns the id as a number, or null for NODE_NONE.
json_t *node_to_json(node_id node);

// Returns the ids as an ascending array.
json_t *nodes_to_json(node_set nodes);

// Returns the address as a string. A peer can send any bytes, so invalid UTF-8 is replaced by '?'.
json_t *address_to_json(const char *address);

#endif
