// A hot table on its way into a store on disk, one transaction after the other.
//
// Each transaction frees few pages: syncs of the log wait until the disk has them, and LMDB keeps
// the list of what a transaction freed as one value, which from some 500 pages on needs a run of
// free pages that may not be there.
//
// Promise
//  1. When the last step has ended well, the store holds what the table says of each key, and the
//     note. The note comes in the last transaction.
//  2. A loss of power goes back to a state between two steps; after the last one nothing is lost.
//  3. Beginning anew at any point leads to the same end.
//
// A value that an older format left whole in a long run of pages is freed at once, and its list may
// need a run.
//
// It borrows the table, which must not change meanwhile, and takes no lock.
#ifndef BRUSIO_STORE_LMDB_STORE_FILL_H
#define BRUSIO_STORE_LMDB_STORE_FILL_H

#include "store/memtable/hot_table.h"
#include "store/lmdb/store_change.h"

// What one transaction may free; branches, one in seven leaves at most, come on top.
#define STORE_FILL_PAGES_MAX 120u

// And less, but not less than the latter, where that is more than one part in so many of what is
// left: it can be used again two transactions later.
#define STORE_FILL_FREE_SHARE 8u
#define STORE_FILL_PAGES_LEAST 16u

struct store_fill {
    const struct hot_table *table;
    const struct store_batch *last; // put with the last entries: the note
    int at;                         // the table of `next`
    struct hot_cursor next;
    struct store_stage stage; // of `next`
    size_t pages_max;
    bool ended;
};

void store_fill_init(struct store_fill *fill, const struct hot_table *table,
                     const struct store_batch *last);

// Writes one transaction, `change`; `fill->ended` tells whether it was the last. After an error the
// fill stands where it stood before, and the step can be tried again. `budget` as of
// store_change_commit.
int store_fill_step(struct store_fill *fill, struct store_change *change,
                    const struct store_env *env, struct store_budget *budget);

#endif
