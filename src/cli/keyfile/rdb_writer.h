// Writes the entries of a snapshot (model/snapshot_entry.h) as an RDB file that Redis loads.
//
// The file gets the oldest version that holds its contents: that of Redis 5, of Redis 7.0 for
// streams and functions, and of Redis 7.4 or Valkey 9 for the TTLs of hash fields. An older target
// gets its streams in the encoding of Redis 5.
//
// RDB has the size of a value before its elements, so each collection is spooled until its last
// chunk. Memory grows only with the number of groups and consumers in one stream.
#ifndef BRUSIO_CLI_KEYFILE_RDB_WRITER_H
#define BRUSIO_CLI_KEYFILE_RDB_WRITER_H

#include "cli/keyfile/rdb_hash_writer.h"
#include "cli/keyfile/rdb_stream_writer.h"
#include "model/snapshot_entry.h"

struct rdb_writer {
    struct rdb_output output;
    const struct rdb_target *target; // borrowed
    bool uses_valkey_api;            // a library needs the Lua object `server`, which Redis lacks
    const char *path;                // borrowed; for messages
    uint64_t database;               // of the previous key, or UINT64_MAX

    // The current collection or long string.
    struct spool elements;
    uint64_t size; // in elements, or in bytes for a string
    struct rdb_hash_writer hash;
    struct rdb_stream_writer stream;
};

// `file` is borrowed, and must be empty and seekable. `now_ms` is recorded as the snapshot's time.
void rdb_writer_init(struct rdb_writer *writer, FILE *file, const char *path,
                     const struct rdb_target *target, uint64_t now_ms);
void rdb_writer_release(struct rdb_writer *writer);

// Adds a string, a library, or the next chunk of a collection. `entry->keyspace` is the database.
// Returns ERR_IO, or ERR_CORRUPT for a malformed entry; the writer can then only be released.
WARN_UNUSED enum err rdb_writer_add(struct rdb_writer *writer, const struct snapshot_entry *entry,
                                    struct errmsg *detail);

// Completes the file. The caller flushes it. Returns ERR_INVALID if the target cannot load it.
WARN_UNUSED enum err rdb_writer_finish(struct rdb_writer *writer, struct errmsg *detail);

// Appends the servers that can load the finished file, such as "Redis 7.0 or later, and Valkey".
void rdb_writer_describe_servers(const struct rdb_writer *writer, struct buf *out);

#endif
