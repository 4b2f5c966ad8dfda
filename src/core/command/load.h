// The request that restores one entry of a backup: a chunk of a collection, or a string whose key
// is too long for REQUEST_PUT.
//
// It is a REQUEST_RUN whose value is a zero byte and a snapshot entry. No program starts with a
// zero byte. The gateway checks the token's scope.
#ifndef BRUSIO_CORE_COMMAND_LOAD_H
#define BRUSIO_CORE_COMMAND_LOAD_H

#include "core/txn/txn.h"
#include "model/snapshot_entry.h"

// Returns the request for an entry. It borrows the entry's key and `value`, which the caller
// releases.
struct request load_request(uint32_t keyspace, const struct snapshot_entry *entry,
                            struct buf *value);

bool load_is_request(const struct request *request);

// Runs and commits the request. See staging.h for its errors.
WARN_UNUSED enum err load_run(struct txn *txn, const struct request *request);

#endif
