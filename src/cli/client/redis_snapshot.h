// Downloads point-in-time RDB snapshots from a running Redis or Valkey server, as a replica does.
// If the server refuses that, it is scanned (redis_scan.h).
// If the server belongs to a Redis Cluster, it downloads one snapshot from each primary.
//
// Error messages never contain the password.
#ifndef BRUSIO_CLI_CLIENT_REDIS_SNAPSHOT_H
#define BRUSIO_CLI_CLIENT_REDIS_SNAPSHOT_H

#include "cli/util/progress.h"

#include <stdio.h>

// The caller initializes and releases `info`, sets `prefers_scan`, and zeroes the flags.
struct redis_snapshot {
    bool prefers_scan;
    struct buf info; // the replies of all servers to INFO
    bool is_scanned;
    bool has_inexact_times; // the expiry times were computed from TTLs
    bool hides_functions;   // the server refused FUNCTION DUMP
    size_t count;           // the number of snapshots in the file
    int64_t database;       // the number in the URL, or -1
    unsigned missing_slots; // hash slots of a Redis Cluster that no primary serves
    bool may_be_shard;      // the server did not say whether it belongs to a Redis Cluster
};

// Writes the snapshots of all databases to `file`, one after another, and rewinds it. The file must
// be empty and seekable. redis_url.h describes `url`.
WARN_UNUSED enum err redis_snapshot_download(const char *url, FILE *file, struct progress *progress,
                                             struct redis_snapshot *out, struct errmsg *detail);

#endif
