// The JSON form of a named token's scope.
#ifndef BRUSIO_FRONT_HTTP_ADMIN_PERMITS_H
#define BRUSIO_FRONT_HTTP_ADMIN_PERMITS_H

#include "model/cluster_map.h"

#include <jansson.h>

// Adds the fields "keyspaces" and "prefix" to `object`, each only if the token has that limit.
void permits_put_scope(json_t *object, const struct cluster_map *map, const struct permit *permit);

#endif
