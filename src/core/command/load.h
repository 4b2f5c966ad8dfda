// The request that restores one entry of a backup: a chunk of a collection, or a string whose key
// is too long for REQUEST_PUT.
//
// It is a REQUEST_RUN whose value is a zero byte followed by the backup entry. The zero byte
// distinguishes it from encoded Redis commands (program.h). The node that receives the client's
// request checks the token's scope.
#ifndef BRUSIO_CORE_COMMAND_LOAD_H
#define BRUSIO_CORE_COMMAND_LOAD_H

#include "core/txn/txn.h"
#include "model/snapshot_entry.h"

// Builds the request that restores one backup entry. The request borrows the entry's key and the
// buffer `value`, which the caller releases.
struct request load_request(uint32_t keyspace, const struct snapshot_entry *entry,
                            struct buf *value);

bool load_is_request(const struct request *request);

// Writes the backup entry in the request and commits it. See staging.h for the errors.
WARN_UNUSED enum err load_run(struct txn *txn, const struct request *request);

#endif
