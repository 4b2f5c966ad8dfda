// How many copies the keys of a strong keyspace have, for those who would lose them.
#ifndef BRUSIO_FRONT_HTTP_ADMIN_COPIES_H
#define BRUSIO_FRONT_HTTP_ADMIN_COPIES_H

#include "model/cluster_map.h"

#include <jansson.h>

// The replication factor of `consistent` when no request names one: REPLICATION_FACTOR_DEFAULT, or
// as many copies as each key has by the present placement, if these are more.
uint8_t copies_factor_default(const struct cluster_map *map, const struct keyspace *keyspace);

// Sets the members "copies" and "copies_held".
void copies_put(json_t *object, const struct map_keyspace *keyspace);

// Appends a clause such as "each key has 3 copies".
void copies_append_text(struct buf *out, const struct map_keyspace *keyspace);

#endif
