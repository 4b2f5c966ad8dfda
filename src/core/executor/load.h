// REQUEST_LOAD restores one entry of a backup: a chunk of a collection, or a string with a long
// key. Its value is the backup entry. The node that receives the client's request checks the
// token's scope.
#ifndef BRUSIO_CORE_EXECUTOR_LOAD_H
#define BRUSIO_CORE_EXECUTOR_LOAD_H

#include "core/txn/txn.h"
#include "model/snapshot_entry.h"

// Builds the request that restores one backup entry. The request borrows the entry's key and the
// buffer `value`, which the caller releases.
struct request load_request(uint32_t keyspace, const struct snapshot_entry *entry,
                            struct buf *value);

// Writes the backup entry in the request and commits it. See staging.h for the errors.
WARN_UNUSED enum err load_run(struct txn *txn, const struct request *request);

#endif
