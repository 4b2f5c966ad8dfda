// Describes the databases of Redis clients (model/database.h), as this node can serve them.
#ifndef BRUSIO_FRONT_RESP_CONNECTION_DATABASES_H
#define BRUSIO_FRONT_RESP_CONNECTION_DATABASES_H

#include "host/host.h"
#include "model/database.h"

// A placeholder keyspace ID for a database whose keyspace has not been created yet
// (new_database.h).
#define KEYSPACE_NOT_CREATED UINT32_MAX

// A placeholder keyspace ID for a database whose keyspace was deleted or has another number now,
// and which is not created on demand.
#define KEYSPACE_GONE (UINT32_MAX - 1)

struct database {
    uint32_t number;
    uint32_t keyspace;
    const char *name; // points into the cluster map
    bool is_here;     // this node can serve the keyspace
};

// How the commands on a keyspace are executed.
enum keyspace_mode {
    // As transactions on the keyspace's only primary; a transaction may use any keys.
    MODE_ONE_PRIMARY,
    // As transactions on each hash slot's primary; a transaction is limited to one slot.
    MODE_SLOTS,
    // On this node against fetched copies of the keys (remote.h); MULTI is not supported.
    MODE_OPTIMISTIC
};

enum keyspace_mode keyspace_mode(const struct cluster_map *map, uint32_t keyspace);

// Describes the keyspace `id`. Returns false if clients cannot select it.
bool database_of_keyspace(const struct host *host, uint32_t id, struct database *out);

// Looks up database `number`. Returns false if it has no keyspace.
bool database_find(const struct host *host, uint32_t number, struct database *out);

#endif
