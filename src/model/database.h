// Maps the database numbers of Redis clients to keyspaces.
//
// Database n is the keyspace whose id is n. If clients cannot select a keyspace with that id and n
// is below DATABASES_BUILT_IN, database n is the strong keyspace "dbn", which the first write
// creates. Such a keyspace has an id of at least DATABASES_BUILT_IN. Ids only increase, so no later
// keyspace can take its number.
#ifndef BRUSIO_MODEL_DATABASE_H
#define BRUSIO_MODEL_DATABASE_H

#include "model/cluster_map.h"

#define DATABASES_BUILT_IN 16u

// Returns the name of the keyspace that is created for a number below DATABASES_BUILT_IN.
struct slice database_keyspace_name(uint32_t number);

// Finds the id of a database's keyspace. Returns false if the database has none.
bool database_keyspace(const struct cluster_map *map, uint32_t number, uint32_t *id);

// Finds the lowest number that selects a keyspace. Returns false if clients cannot select it,
// because it does not exist, is reserved, or is only a namespace for channels.
bool database_number(const struct cluster_map *map, uint32_t id, uint32_t *number);

// Returns the highest database number plus one.
uint32_t database_count(const struct cluster_map *map);

#endif
