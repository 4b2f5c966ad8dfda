// Maps the database numbers of Redis clients to keyspaces.
//
// Database n is normally the keyspace whose ID is n. If there is no such keyspace that clients can
// select, and n is below DATABASES_BUILT_IN, database n is instead the strong keyspace named
// "db<n>", which the first write creates. That keyspace gets an ID of at least DATABASES_BUILT_IN.
// IDs only increase, so no later keyspace can get the ID n and take over the database number.
#ifndef BRUSIO_MODEL_DATABASE_H
#define BRUSIO_MODEL_DATABASE_H

#include "model/cluster_map.h"

#define DATABASES_BUILT_IN 16u

// Returns "db<number>", the name of the keyspace that is created on demand for a Redis database.
// `number` must be below DATABASES_BUILT_IN.
struct slice database_keyspace_name(uint32_t number);

// Finds the id of a database's keyspace. Returns false if the database has none.
bool database_keyspace(const struct cluster_map *map, uint32_t number, uint32_t *id);

// Finds the lowest Redis database number that selects the keyspace `id`. Returns false if clients
// cannot select the keyspace, because it does not exist, is reserved, or is only a namespace for
// channels.
bool database_number(const struct cluster_map *map, uint32_t id, uint32_t *number);

// Returns the highest database number plus one.
uint32_t database_count(const struct cluster_map *map);

#endif
