// Reads a Redis server with SCAN and DUMP, which hosted services allow although they forbid
// replication, and writes the result as one RDB snapshot.
//
// Each key is written once, as it was at some moment during the scan. That takes about 40 bytes of
// memory per key of the largest database.
#ifndef BRUSIO_CLI_CLIENT_REDIS_SCAN_H
#define BRUSIO_CLI_CLIENT_REDIS_SCAN_H

#include "cli/client/redis_link.h"
#include "cli/client/redis_snapshot.h"

// Appends the databases that `link->info` lists, or only that of the URL, to `file`. Sets the flags
// of `snapshot` that describe a scan. Returns ERR_FORBIDDEN if the server refuses a command.
WARN_UNUSED enum err redis_scan(struct redis_link *link, FILE *file, struct progress *progress,
                                struct redis_snapshot *snapshot);

#endif
