// Remembers which files of Redis a node has seen, so that it notices what Redis writes later.
//
// A user may go back to Redis for a while, or restore a backup by replacing the snapshot. The node
// would then serve other keys than the user expects, and overwrite the snapshot with them.
//
// Invariants
//  1. A file is recognized by its contents, so a copy of the volume still starts.
//  2. A node starts only if each of Redis's files is in the record, or is a snapshot of Brusio. A
//     removed file is no obstacle.
//  3. A snapshot of Redis that was not imported is kept under another name before it is replaced.
#ifndef BRUSIO_CLI_CONTAINER_REDIS_RECORD_H
#define BRUSIO_CLI_CONTAINER_REDIS_RECORD_H

#include "cli/container/redis_service.h"
#include "cli/container/volumes.h"
#include "redis_format/rdb_target.h"

#include <time.h>

struct redis_record {
    const struct redis_files *files; // borrowed
    char path[FILE_PATH_BYTES_MAX];
    uint64_t snapshot;                  // the fingerprint of the last snapshot that was seen
    time_t snapshot_s;                  // when that was begun, or 0 if Brusio has not written it
    struct buf known;                   // the fingerprints of the files that Redis has written
    char server[RDB_TARGET_TEXT_BYTES]; // its release, such as "redis-6.2.6", or empty if unknown
};

// Records the files for a new node, or checks them for an existing one. Returns ERR_MISMATCH with
// the remedies if the node must not start. Release the record in any case; a zeroed one is empty.
WARN_UNUSED enum err redis_record_open(struct redis_record *record, const struct redis_files *files,
                                       const struct volumes *volumes, struct errmsg *detail);
void redis_record_release(struct redis_record *record);

// If the node has written a snapshot since the last call, records it, and lets Redis load it in
// place of its append-only file. Logs errors, and tries again at the next snapshot.
void redis_record_follow(struct redis_record *record);

#endif
