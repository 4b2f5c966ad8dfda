// Writes the entries of a snapshot (model/snapshot_entry.h) as an RDB file that Redis loads.
//
// The file gets the oldest version that holds its contents: that of Redis 5, of Redis 7.0 for
// streams and functions, and of Redis 7.4 or Valkey 9 for the TTLs of hash fields.
//
// RDB has the size of a value before its elements, so each collection is spooled until its last
// chunk. Memory grows only with the number of groups and consumers in one stream.
#ifndef BRUSIO_CLI_KEYFILE_RDB_WRITER_H
#define BRUSIO_CLI_KEYFILE_RDB_WRITER_H

#include "cli/keyfile/rdb_hash_writer.h"
#include "cli/keyfile/rdb_stream_writer.h"
#include "model/snapshot_entry.h"

// The name of an auxiliary field that marks the file as Brusio's. Redis ignores it.
#define RDB_WRITER_MARK "brusio-export"

struct rdb_writer {
    struct rdb_output output;
    const char *path;  // borrowed; for messages
    uint64_t database; // of the previous key, or UINT64_MAX

    // The current collection or long string.
    struct spool elements;
    uint64_t size; // in elements, or in bytes for a string
    struct rdb_hash_writer hash;
    struct rdb_stream_writer stream;
};

// `file` is borrowed, and must be empty and seekable. `now_ms` is recorded as the snapshot's time.
void rdb_writer_init(struct rdb_writer *writer, FILE *file, const char *path,
                     enum rdb_dialect dialect, uint64_t now_ms);
void rdb_writer_release(struct rdb_writer *writer);

// Adds a string, a library, or the next chunk of a collection. `entry->keyspace` is the database.
// Returns ERR_IO, or ERR_CORRUPT for a malformed entry; the writer can then only be released.
WARN_UNUSED enum err rdb_writer_add(struct rdb_writer *writer, const struct snapshot_entry *entry,
                                    struct errmsg *detail);

// Completes the file. The caller flushes it.
WARN_UNUSED enum err rdb_writer_finish(struct rdb_writer *writer, struct errmsg *detail);

#endif
