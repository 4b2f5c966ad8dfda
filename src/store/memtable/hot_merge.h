// A scan of a store into which the entries of the hot tables in front of it are merged.
//
// Promise: pairs are visited in byte order of keys, each key once; what a newer table says of a key
// counts, and the store only where no table has the key.
//
// It changes none of them.
#ifndef BRUSIO_STORE_MEMTABLE_HOT_MERGE_H
#define BRUSIO_STORE_MEMTABLE_HOT_MERGE_H

#include "store/memtable/hot_table.h"

struct hot_range {
    enum store_table table;
    struct slice first;
    struct slice end;    // empty: to the table's end
    struct slice hidden; // a key of `base` that is never shown; empty: none
    struct store_mode mode;
};

// As scan of port/store.h.
WARN_UNUSED enum err hot_merge_scan(const struct hot_table *newer, const struct hot_table *older,
                                    const struct store *base, const struct hot_range *range,
                                    store_visit *visit, void *context);

#endif
