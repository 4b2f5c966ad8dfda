// Chooses and prepares the directory that holds a container's node and its secrets.
//
// The image has a volume of its own, which the engine creates if the user mounts none. A service
// that ran Redis has its volume elsewhere, at /data. The node then lives in a subdirectory there,
// and the image's volume has only links to the secrets.
//
// Invariants
//  1. A node is never left in an anonymous volume while the Redis volume is mounted, because
//     `docker compose down` would discard it.
//  2. A node in a volume that the user has mounted is never moved.
//  3. The files of Redis keep their contents. They change their owner only if the node must be able
//     to replace them.
#ifndef BRUSIO_CLI_CONTAINER_VOLUMES_H
#define BRUSIO_CLI_CONTAINER_VOLUMES_H

#include "cli/container/redis_service.h"
#include "cli/util/file.h"

struct volumes {
    const char *own;                 // the image's volume
    const char *redis;               // the directory of Redis, which need not exist
    const struct redis_files *files; // those in it
    const char *user;                // the owner of new files in a volume that belongs to root
    // The node stands in for a Redis server, and shares its directory. It is also set if the home
    // is in that directory.
    bool replaces_redis;
    // The data directory in the node's settings. It is replaced only if it is "node" in `own`.
    char node[FILE_PATH_BYTES_MAX];
    char home[FILE_PATH_BYTES_MAX]; // the result: `own`, or a directory in `redis`
};

// Sets `home` and `node`, and creates the secrets that are missing. If the process runs as root, it
// then becomes the owner of the files, or `user`.
WARN_UNUSED enum err volumes_prepare(struct volumes *volumes, struct errmsg *detail);

// Chooses the directory of Redis from `candidates`, which ':' separates. Among those that the user
// has mounted, it prefers one with a node, and then one with files of Redis. The default is the
// first.
void volumes_find_redis(const char *candidates, char out[FILE_PATH_BYTES_MAX]);

// If a new node would start empty in an anonymous volume although a mounted directory has files of
// Redis, returns true and sets `out` to that directory.
bool volumes_find_stray_files(const struct volumes *volumes, char out[FILE_PATH_BYTES_MAX]);

// Returns whether a directory has contents, or cannot be read.
bool volumes_is_used(const char *directory);

enum mount_kind { MOUNT_NONE, MOUNT_ANONYMOUS, MOUNT_CHOSEN };

// Classifies the mount that holds the absolute `path`, given the text of /proc/self/mountinfo.
enum mount_kind volumes_find_mount(const char *mountinfo, const char *path);

#endif
