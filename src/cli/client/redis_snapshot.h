// Downloads a point-in-time RDB snapshot from a running Redis or Valkey server, with the
// replication command SYNC.
//
// The URL is redis://[[USER]:PASSWORD@]HOST[:PORT][/DATABASE], or rediss://... for TLS. If it has
// no password, $REDISCLI_AUTH is used. Error messages never contain the password.
#ifndef BRUSIO_CLI_CLIENT_REDIS_SNAPSHOT_H
#define BRUSIO_CLI_CLIENT_REDIS_SNAPSHOT_H

#include "cli/util/progress.h"

#include <stdio.h>

bool redis_snapshot_is_url(const char *text);

// Writes the snapshot of all databases to `file`, which must be empty and seekable, and rewinds it.
// Sets `database` to the number in the URL, or to -1 if the URL has none.
WARN_UNUSED enum err redis_snapshot_download(const char *url, FILE *file, struct progress *progress,
                                             int64_t *database, struct errmsg *detail);

#endif
