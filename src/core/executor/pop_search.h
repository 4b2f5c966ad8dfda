// A REQUEST_POP_SEARCH finds out which slots of one shard have no pending pop
// (core/txn/pending_pop.h), so that a flush need not send a settlement to them. It only reads.
//
//   run.slots:   the slots to examine
//   reply value: those of them that have no pending pop (model/slot_list.h)
#ifndef BRUSIO_CORE_EXECUTOR_POP_SEARCH_H
#define BRUSIO_CORE_EXECUTOR_POP_SEARCH_H

#include "core/txn/txn.h"

// The result borrows `slots`, which must not be empty.
struct request pop_search_request(uint32_t keyspace, struct slice slots);

WARN_UNUSED enum err pop_search_run(struct txn *txn, const struct request *request);

#endif
