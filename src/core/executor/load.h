// REQUEST_LOAD restores entries of a backup in one transaction. Its value is the entries. More than
// one needs a keyspace with one primary. The node that receives the client's request checks the
// token's scope.
//
// If the entries begin with SNAPSHOT_IF_ABSENT, existing keys are skipped, and the reply's value is
// their number as a varint.
#ifndef BRUSIO_CORE_EXECUTOR_LOAD_H
#define BRUSIO_CORE_EXECUTOR_LOAD_H

#include "core/txn/txn.h"
#include "model/snapshot_entry.h"

// Builds the request, which borrows the entries. There must be at least one.
struct request load_request(uint32_t keyspace, struct slice entries);

// Writes the entries in the request and commits them. See staging.h for the errors.
WARN_UNUSED enum err load_run(struct txn *txn, const struct request *request);

#endif
