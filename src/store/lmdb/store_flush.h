// Flushes a memtable into LMDB in a series of small transactions.
//
// The transactions are small for two reasons. A WAL sync has to wait for their pages to reach the
// disk. And LMDB stores the list of a transaction's freed pages as one value, which above about 500
// pages needs contiguous free pages that may not exist.
//
// Guarantees
//  1. After the last step, the store has every change of the memtable. The checkpoint is written in
//     the last transaction.
//  2. A power loss rolls back to the state between two steps. After the last step, it loses
//     nothing.
//  3. Restarting the flush at any point gives the same result.
//
// Older formats stored long values unchunked. Such a value is freed in one transaction, whose free
// list may then need contiguous pages.
//
// The flush borrows the memtable and takes no lock, so the memtable must not change.
#ifndef BRUSIO_STORE_LMDB_STORE_FLUSH_H
#define BRUSIO_STORE_LMDB_STORE_FLUSH_H

#include "store/memtable/hot_table.h"
#include "store/lmdb/store_change.h"

// The maximum number of pages that one transaction frees. Branch pages add at most a seventh.
#define STORE_FLUSH_PAGES_MAX 120u

// In a nearly full store, a transaction frees at most this fraction of the remaining pages, but no
// fewer than the minimum. Freed pages become reusable only two transactions later.
#define STORE_FLUSH_FREE_SHARE 8u
#define STORE_FLUSH_PAGES_LEAST 16u

struct store_flush {
    const struct hot_table *table;
    const struct store_batch *last; // the checkpoint, for the last transaction
    int at;                         // the store table that `next` is in
    struct hot_cursor next;
    struct store_stage stage; // progress of the entry at `next`
    size_t pages_max;
    bool ended;
};

void store_flush_init(struct store_flush *flush, const struct hot_table *table,
                      const struct store_batch *last);

// Writes one transaction, using `change`, and sets `flush->ended` if it was the last. On failure
// the position is unchanged and the step can be retried. Updates `budget` as store_change_commit
// does.
int store_flush_step(struct store_flush *flush, struct store_change *change,
                     const struct store_env *env, struct store_budget *budget);

#endif
