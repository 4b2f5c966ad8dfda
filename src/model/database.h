// Maps the database numbers of Redis clients to keyspaces.
//
// A keyspace has at most one number, which the cluster map stores with it. Reserved keyspaces and
// families have none. Unless its creator chooses a number, the keyspace "db<n>" gets n, and any
// other keyspace gets its ID. The servers raise that ID to DATABASE_NAMED_FIRST, so the number is
// not one that Redis applications use, and no later keyspace gets it again.
//
// A cluster map below LEVEL_0_8 stores no numbers, so they follow from its IDs and names.
#ifndef BRUSIO_MODEL_DATABASE_H
#define BRUSIO_MODEL_DATABASE_H

#include "model/cluster_map.h"

// The number of databases that clients can use without set-up, unless a node's setting differs.
#define DATABASES_DEFAULT 16u
#define DATABASE_NAMED_FIRST 1024u
#define DATABASES_MAX (KEYSPACES_MAX + OPTIMISTIC_MAX)

struct database_entry {
    uint32_t number;
    uint32_t keyspace;
};

struct database_list {
    unsigned count;
    struct database_entry entries[DATABASES_MAX]; // in ascending order of their numbers
};

// Writes "db<number>", the name of the keyspace that is created on demand for a Redis database.
void database_keyspace_name(uint32_t number, char out[KEYSPACE_NAME_BYTES_MAX + 1]);

// Returns whether `name` is "db<number>" for a number from 1 to DATABASE_NAMED_FIRST - 1.
bool database_parse_name(const char *name, uint32_t *number);

// Finds the ID of a database's keyspace. Returns false if the database has none.
bool database_keyspace(const struct cluster_map *map, uint32_t number, uint32_t *id);

// Finds the number of the keyspace `id`. Returns false if clients cannot select the keyspace.
bool database_number(const struct cluster_map *map, uint32_t id, uint32_t *number);

void database_list(const struct cluster_map *map, struct database_list *out);

// Returns the highest database number plus one, or at least DATABASES_DEFAULT.
uint32_t database_count(const struct cluster_map *map);

bool database_numbers_are_unique(const struct cluster_map *map);

// Returns whether the keyspace `id` exists, and is neither reserved nor a family.
bool database_is_possible(const struct cluster_map *map, uint32_t id);

// Gives the keyspace `id`, for which database_is_possible holds, a number that no other one has.
void database_set_number(struct cluster_map *map, uint32_t id, uint32_t number);

// Returns whether a new keyspace gets the number in its name, and that number.
bool database_number_of_name(const struct cluster_map *map, const char *name, uint32_t *number);

// Returns the number for a new keyspace whose creator has chosen none.
uint32_t database_default_number(const struct cluster_map *map, const char *name, uint32_t id);

// Returns whether a strong keyspace in a cluster below LEVEL_0_8 has the number in its name, and
// that number. It does so only if no selectable keyspace has that ID, which the caller checks.
bool database_derives_from_name(const char *name, uint32_t id, uint32_t *number);

// Sets all numbers of a map below LEVEL_0_8.
void database_derive_numbers(struct cluster_map *map);

#endif
