// Visits the records that own pages, for the tasks that rebuild bookkeeping after disk damage.
#ifndef BRUSIO_CORE_TREE_OWNERS_H
#define BRUSIO_CORE_TREE_OWNERS_H

#include "core/txn/extent.h"

// A task that waits for a lost key examines it again after this time.
#define OWNERS_LOST_RETRY_MS UINT64_C(30000)

struct owner_scan {
    // Receives borrowed arguments, and may use the transaction.
    void (*visit)(void *context, struct slice name, const struct extent *extent);
    void *context;
    unsigned records_left; // keys without pages count too
    struct store_key next; // the first record beyond that limit, or empty
    struct store_key lost; // the first placeholder, which may own any extent, or empty
};

// The range first <= name < end must consist of keys, or of staging records.
void owners_scan(struct txn *txn, const struct store_key *first, const struct store_key *end,
                 struct owner_scan *scan);

// Continues a walk over all keys at `first` for one step of a background task.
void owners_walk(struct txn *txn, const struct store_key *first, struct owner_scan *scan);

#endif
