// Maps Redis database numbers to keyspaces. Database n is the keyspace with id n in the cluster
// map.
//
// A keyspace keeps its id forever, and ids are never reused. Database 0 is `default`.
#ifndef BRUSIO_FRONT_RESP_DATABASES_H
#define BRUSIO_FRONT_RESP_DATABASES_H

#include "host/host.h"

// INFO caches key counts only for databases below this number.
#define DATABASES_COUNTED 128u

struct database {
    uint32_t number;
    const char *name; // points into the cluster map
    bool is_here;     // this node can serve the keyspace
};

// How the commands on a keyspace are executed.
enum keyspace_mode {
    MODE_ONE_PRIMARY, // by REQUEST_RUN; a transaction may use any keys
    MODE_SLOTS,       // by REQUEST_RUN; a transaction stays in one slot
    MODE_UPGRADING,   // on a remote view (remote.h), because the cluster is below LEVEL_SHARDS
    MODE_OPTIMISTIC   // on a remote view, without transactions
};

enum keyspace_mode keyspace_mode(const struct cluster_map *map, uint32_t keyspace);

static inline bool mode_is_remote(enum keyspace_mode mode)
{
    return mode >= MODE_UPGRADING;
}

// Returns the highest database number plus one.
uint32_t databases_end(const struct cluster_map *map);

// Looks up database `number`. Returns false if no keyspace has this id, or if the keyspace is only
// a namespace for channels and has no keys of its own.
bool database_find(const struct host *host, uint32_t number, struct database *out);

#endif
