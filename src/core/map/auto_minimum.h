// Computes `min_in_sync` for the keyspaces that have no explicit value (rule 92).
#ifndef BRUSIO_CORE_MAP_AUTO_MINIMUM_H
#define BRUSIO_CORE_MAP_AUTO_MINIMUM_H

#include "model/cluster_map.h"

// Applies an operator's setting to a keyspace of `map`. `auto` begins at two copies even while
// replicas are down, and auto_minimum_update lowers it if the keyspace is not meant to have them.
void auto_minimum_set(const struct cluster_map *map, struct keyspace *keyspace, uint8_t setting);

// Returns whether any keyspace has changed. Keyspaces without replica sets are skipped.
bool auto_minimum_update(struct cluster_map *map);

#endif
