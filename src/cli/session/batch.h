// Groups key-value entries into jobs for the worker pool (worker_pool.h), so that one request
// writes many keys.
//
// Every entry has been submitted when batch_end returns. A large value gets a job of its own. Jobs
// run in no particular order, so the caller must not add a key twice. The exception is a collection
// that is split into chunks: each chunk is written after the previous one.
#ifndef BRUSIO_CLI_SESSION_BATCH_H
#define BRUSIO_CLI_SESSION_BATCH_H

#include "cli/session/worker_pool.h"
#include "cli/client/kv.h"
#include "model/snapshot_entry.h"

struct batch {
    struct worker_pool *pool; // not owned
    struct buf entries;
    size_t last_offset; // where the last entry starts
    unsigned count;     // includes the chunks that were merged into an entry
    uint64_t number;    // the pending job's `number`; an entry with another number starts a new job
};

void batch_init(struct batch *batch, struct worker_pool *pool);

// Adds a copy of the entry to the batch. Returns false if a job in the worker pool has failed;
// worker_pool_finish then returns the error.
bool batch_add(struct batch *batch, uint64_t number, const struct snapshot_entry *entry);

// Submits the remaining entries and releases the batch. Returns false if a job in the worker pool
// has failed.
bool batch_end(struct batch *batch);

// Writes one entry, encoded by snapshot_entry_append, with a PUT. Sets `written` to 1, or to 0 if
// the entry has expired. `condition` may be NULL.
WARN_UNUSED enum err batch_write_one(struct client *client, const char *keyspace,
                                     struct slice bytes, const struct kv_condition *condition,
                                     uint64_t *written, struct errmsg *detail);

// Deletes a key that a listing returned. Unlike kv_delete, it accepts empty and long keys, which
// cannot be part of a URL.
WARN_UNUSED enum err batch_delete(struct client *client, const char *keyspace, struct slice key,
                                  struct errmsg *detail);

#endif
