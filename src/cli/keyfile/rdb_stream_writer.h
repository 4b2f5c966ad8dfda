// Converts the items of a stream (core/tree/stream.h) to an RDB value in the encoding of Redis 7.0,
// which lacks only the time at which each consumer was last active. That of Redis 5 also lacks the
// counters from which a group's lag follows.
//
// The writer keeps the groups and consumers in memory, and spools the entries and pending entries.
#ifndef BRUSIO_CLI_KEYFILE_RDB_STREAM_WRITER_H
#define BRUSIO_CLI_KEYFILE_RDB_STREAM_WRITER_H

#include "cli/keyfile/rdb_output.h"
#include "model/chunk.h"
#include "redis_format/rdb_stream.h"
#include "redis_format/rdb_target.h"

// The groups or the consumers of a stream, with their pending entries.
struct rdb_stream_owners {
    struct buf owners; // an array
    struct buf heads;  // the encoded name and fields of each owner
    struct buf runs;   // an array that says which owner has which part of `pending`
    struct spool pending;
};

struct rdb_stream_writer {
    const struct rdb_target *target; // borrowed
    struct rdb_stream_node node;     // the latest entries
    struct spool nodes;
    uint64_t node_count;
    uint64_t length;
    struct buf first_id; // encoded
    struct buf metadata;
    struct rdb_stream_owners groups;
    struct rdb_stream_owners consumers;
};

void rdb_stream_writer_init(struct rdb_stream_writer *writer, const struct rdb_target *target);
void rdb_stream_writer_release(struct rdb_stream_writer *writer);

// Returns false if the item is malformed.
WARN_UNUSED bool rdb_stream_writer_add(struct rdb_stream_writer *writer,
                                       const struct chunk_item *item);

// Writes the type, `key` and the value, and prepares for the next stream. Returns ERR_IO, or
// ERR_CORRUPT without a message if the items contradict each other.
WARN_UNUSED enum err rdb_stream_writer_finish(struct rdb_stream_writer *writer, struct slice key,
                                              struct rdb_output *output, struct errmsg *detail);

#endif
