// The entry point of the container image, which can stand in for those of Redis and Valkey.
//
// The container's command is one of these:
//  - a redis-server or valkey-server command line, with or without the program's name;
//  - options of brusiod, or nothing;
//  - another program, which runs unchanged.
//
// A node whose settings name no other node forms a cluster of its own, and serves Redis clients.
//
// The tag `redis` sets BRUSIO_REPLACES_REDIS. Such a single node then also admits the clients that
// Redis would, keeps its other ports private, and persists as Redis is configured to.
#ifndef BRUSIO_CLI_CONTAINER_ENTRYPOINT_H
#define BRUSIO_CLI_CONTAINER_ENTRYPOINT_H

#include <stdbool.h>
#include <stddef.h>

// Returns whether a data directory holds no cluster yet. This layer cannot read a store.
typedef bool cluster_probe(const char *data_directory);

// `arguments` are the image's volume, the usual directories of Redis separated by ':', and the
// container's command, and end with NULL. Replaces the process with brusiod, or runs that as a
// child. Returns the exit status.
int entrypoint_run(size_t count, char **arguments, cluster_probe *lacks_cluster);

#endif
