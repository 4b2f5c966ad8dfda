// A file that stands in for an outdated snapshot while its successor is being written.
//
// Redis and Valkey log its message and refuse to start, as a snapshot and as an append-only file.
// It begins and ends like a snapshot of Brusio.
#ifndef BRUSIO_REDIS_FORMAT_RDB_PLACEHOLDER_H
#define BRUSIO_REDIS_FORMAT_RDB_PLACEHOLDER_H

#include "base/buf.h"

// The outdated snapshot is kept under its name with this suffix.
#define RDB_OUTDATED_SUFFIX ".outdated"

enum { RDB_PLACEHOLDER_BYTES_MAX = 512 };

void rdb_placeholder_append(struct buf *out);

// `head` has the first RDB_PLACEHOLDER_BYTES_MAX bytes of a file, or all of a shorter one.
bool rdb_placeholder_is(struct slice head);

#endif
