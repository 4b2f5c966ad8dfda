// The WAL checkpoint. It is saved in LMDB, in the transaction that completes a flush. It
// holds the sequence number up to which all records are flushed, and whether a WAL exists.
//
// Because LMDB records that a WAL exists, deleted WAL files are always detected.
//
// Reads through hot_store do not see the checkpoint's key.
#ifndef BRUSIO_STORE_WAL_LOG_CHECKPOINT_H
#define BRUSIO_STORE_WAL_LOG_CHECKPOINT_H

#include "port/store.h"

struct log_checkpoint {
    uint64_t sequence; // all WAL records up to this number are flushed; 0 if none is
    bool has_log;
    struct slice ranges; // flush progress of each memtable shard, from hot_shards_append; borrowed
};

// Returns the checkpoint's key in STORE_META.
struct slice log_checkpoint_key(void);

// Reads the WAL checkpoint, or zeros if the store never had a WAL. `out->ranges` is valid until the
// next read from the store. Fails with ERR_CORRUPT or ERR_IO.
WARN_UNUSED enum err log_checkpoint_read(const struct store *store, struct log_checkpoint *out);

#define LOG_CHECKPOINT_RANGES_BYTES_MAX 2048u
#define LOG_CHECKPOINT_BYTES_MAX (9u + LOG_CHECKPOINT_RANGES_BYTES_MAX)

// Encodes the checkpoint into `bytes`, and returns the part that is used.
struct slice log_checkpoint_value(struct log_checkpoint checkpoint,
                                  uint8_t bytes[LOG_CHECKPOINT_BYTES_MAX]);

// Adds the WAL checkpoint to the store's open write batch.
void log_checkpoint_put(const struct store *store, struct log_checkpoint checkpoint);

// Returns ERR_CORRUPT, and explains in `detail` that the WAL is missing.
enum err log_checkpoint_missing_wal(const char *where, struct errmsg *detail);

#endif
