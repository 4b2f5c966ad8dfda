// Reports the desired and the current number of replicas of a strong keyspace.
#ifndef BRUSIO_FRONT_HTTP_ADMIN_REPLICA_COUNTS_H
#define BRUSIO_FRONT_HTTP_ADMIN_REPLICA_COUNTS_H

#include "model/cluster_map.h"

#include <jansson.h>

// Returns the default replication factor for a keyspace that switches to the `consistent` placement
// strategy. This is REPLICATION_FACTOR_DEFAULT or the current number of replicas, whichever is
// higher.
uint8_t replica_counts_factor_default(const struct cluster_map *map,
                                      const struct keyspace *keyspace);

// Sets the JSON fields "copies" (the desired number of replicas) and "copies_held" (the number of
// in-sync replicas).
void replica_counts_put(json_t *object, const struct map_keyspace *keyspace);

// Appends a clause such as "each key has 3 copies".
void replica_counts_append_text(struct buf *out, const struct map_keyspace *keyspace);

#endif
