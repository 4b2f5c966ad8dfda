// Keys and values on their way to a crew, so many to a request that a write's wait is shared.
//
// Promise: all that was added is given, in some order, once batch_end has returned; large values
// go alone.
#ifndef BRUSIO_CLI_SESSION_BATCH_H
#define BRUSIO_CLI_SESSION_BATCH_H

#include "cli/session/crew.h"
#include "cli/client/kv.h"
#include "model/snapshot_entry.h"

struct batch {
    struct crew *crew; // borrowed
    struct buf entries;
    unsigned count;
    uint64_t number; // of the job: the entries of one job have it in common
};

void batch_init(struct batch *batch, struct crew *crew);

// False when the crew takes no more: crew_end says why.
bool batch_add(struct batch *batch, uint64_t number, const struct snapshot_entry *entry);

// Gives what is left, and releases the batch.
bool batch_end(struct batch *batch);

// One entry by itself, its bytes as snapshot_entry_append writes them. `written` is 0 when it has
// expired. `condition` may be NULL.
WARN_UNUSED enum err batch_write_one(struct client *client, const char *keyspace,
                                     struct slice bytes, const struct kv_condition *condition,
                                     uint64_t *written, struct errmsg *detail);

// For the crew: writes a job of a batch. `written` is how many keys it had that have not expired.
WARN_UNUSED enum err batch_write(struct client *client, const char *keyspace,
                                 const struct crew_job *job, uint64_t *written,
                                 struct errmsg *detail);

#endif
