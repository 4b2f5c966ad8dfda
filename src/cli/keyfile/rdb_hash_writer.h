// Converts the items of a hash (model/chunk.h) to an RDB value.
//
// Chunks have all fields before the first expiry time, but RDB has each time beside its field. The
// writer spools both sequences, and merges them at the end.
#ifndef BRUSIO_CLI_KEYFILE_RDB_HASH_WRITER_H
#define BRUSIO_CLI_KEYFILE_RDB_HASH_WRITER_H

#include "cli/keyfile/rdb_output.h"
#include "model/chunk.h"
#include "redis_format/rdb_target.h"

struct rdb_hash_writer {
    enum rdb_dialect dialect;
    struct spool fields;
    struct spool times;
    uint64_t count;
    uint64_t earliest_ms; // 0 if no field has a TTL
};

void rdb_hash_writer_init(struct rdb_hash_writer *writer, enum rdb_dialect dialect);
void rdb_hash_writer_release(struct rdb_hash_writer *writer);

// Returns false if the item is malformed.
WARN_UNUSED bool rdb_hash_writer_add(struct rdb_hash_writer *writer, const struct chunk_item *item);

// Writes the type, `key` and the value, and prepares for the next hash. Returns ERR_IO, or
// ERR_CORRUPT without a message if an expiry time has no field.
WARN_UNUSED enum err rdb_hash_writer_finish(struct rdb_hash_writer *writer, struct slice key,
                                            struct rdb_output *output, struct errmsg *detail);

#endif
