// Nodes of the cluster map in JSON.
#ifndef BRUSIO_FRONT_HTTP_SERVER_NODE_JSON_H
#define BRUSIO_FRONT_HTTP_SERVER_NODE_JSON_H

#include "model/cluster_map.h"

#include <jansson.h>

// Gives a node's id; null for NODE_NONE.
json_t *node_to_json(node_id node);

// Gives the list of ids, ascending.
json_t *nodes_to_json(node_set nodes);

// Gives an address, which a peer may have made up: what is not UTF-8 in it becomes '?'.
json_t *address_to_json(const char *address);

#endif
