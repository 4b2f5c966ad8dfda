// Visits the records that own pages, for the tasks that rebuild bookkeeping after disk damage.
#ifndef BRUSIO_CORE_TREE_OWNERS_H
#define BRUSIO_CORE_TREE_OWNERS_H

#include "core/txn/extent.h"

struct owner_scan {
    // Receives borrowed arguments, and may use the transaction.
    void (*visit)(void *context, struct slice name, const struct extent *extent);
    void *context;
    unsigned records_left; // keys without pages count too
    struct store_key next; // the first record beyond that limit, or empty
    bool has_lost;         // the scan has met a placeholder, which may own any extent
};

// The range first <= name < end must consist of keys, or of staging records.
void owners_scan(struct txn *txn, const struct store_key *first, const struct store_key *end,
                 struct owner_scan *scan);

// Continues a walk over all keys at `first` for one step of a background task.
void owners_walk(struct txn *txn, const struct store_key *first, struct owner_scan *scan);

#endif
