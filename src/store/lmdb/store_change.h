// One writing transaction of a store on disk: pairs are put and removed, then all of them count or
// none.
//
// Promise
//  1. What was put is found, and what was removed is absent, once store_change_commit returned
//     success; until then, and after store_change_abort, nothing has changed.
//  2. An operation on a long value may be spread over several transactions (store_change_step).
//     Until the last one its key may read as damaged; taking up the operation from its beginning
//     also leads to its end.
//
// Invariants
//  1. Each piece in the store is below the number of pieces that its key's head names: pieces go
//     before the head that has them goes, and come after it.
//
// It is cheapest when keys come in order: each table has one cursor, and the next key is often in
// the page where that stands. Results are LMDB's.
#ifndef BRUSIO_STORE_LMDB_STORE_CHANGE_H
#define BRUSIO_STORE_LMDB_STORE_CHANGE_H

#include "store/common/store_batch.h"
#include "store/lmdb/store_env.h"

struct store_change {
    const struct store_env *env;
    MDB_txn *txn;
    MDB_cursor *cursors[STORE_ENV_TABLES]; // they end with the transaction
    size_t pages;           // that it frees, but for branches; rather too many than too few
    const uint8_t *written; // the last value; its page is the transaction's own
    size_t pages_max;
};

// How far an operation came. All zeros: it is not begun.
struct store_stage {
    enum { STAGE_BEGIN, STAGE_DROP, STAGE_PUT } at;
    uint32_t piece; // the next one to put, or the number of those that are left to drop
};

// Borrows `env`. `pages_max` is where store_change_step stops. After an error nothing is open.
int store_change_begin(struct store_change *change, const struct store_env *env, size_t pages_max);

// Does `op`, or as much of it as this transaction takes: `*out_ended` tells. If it is not ended, it
// is to be taken up, at the same `stage`, in a next transaction.
int store_change_step(struct store_change *change, const struct store_op *op,
                      struct store_stage *stage, bool *out_ended);

// All operations of `batch`, in their order.
int store_change_batch(struct store_change *change, const struct store_batch *batch);

// Whether the transaction has its maximum.
static inline bool store_change_is_full(const struct store_change *change)
{
    return change->pages >= change->pages_max;
}

// Counts the pages in use and commits, or aborts after an error. `budget` is changed only when all
// went well.
int store_change_commit(struct store_change *change, struct store_budget *budget);

void store_change_abort(struct store_change *change);

#endif
