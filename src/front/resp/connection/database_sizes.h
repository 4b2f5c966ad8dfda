// Caches the key count and the TTLs of each database for INFO.
//
// A keyspace keeps its entry, and so its index, for as long as it is a database.
#ifndef BRUSIO_FRONT_RESP_CONNECTION_DATABASE_SIZES_H
#define BRUSIO_FRONT_RESP_CONNECTION_DATABASE_SIZES_H

#include "model/database.h"

// The TTLs of the keys on this node that expire next.
struct ttl_sample {
    uint64_t taken_ms;
    uint64_t count;
    uint64_t mean_ms;
};

struct database_size {
    uint32_t keyspace;
    uint64_t keys;
    uint64_t expiring;
    struct ttl_sample ttls;
};

// A zeroed value is empty.
struct database_sizes {
    unsigned count;
    struct database_size entries[DATABASES_MAX];
};

// Returns the entry of `keyspace`, which must be a database of `map`. It is borrowed from `sizes`.
struct database_size *database_sizes_get(struct database_sizes *sizes,
                                         const struct cluster_map *map, uint32_t keyspace);

#endif
