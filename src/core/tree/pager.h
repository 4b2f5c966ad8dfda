// Reads, writes and allocates the pages and blobs of one collection in a transaction.
//
// A page holds the entries of one tree node. A blob holds one key or value that is too large for a
// page. Pages have even numbers and blobs have odd numbers, so a corrupt reference to a blob can
// never overwrite a page.
#ifndef BRUSIO_CORE_TREE_PAGER_H
#define BRUSIO_CORE_TREE_PAGER_H

#include "core/txn/extent.h"

// Limits the work on one opened collection, including reads that the transaction has cached.
#define PAGER_READS_MAX (16u << 20)

struct pager {
    struct txn *txn; // borrowed
    struct extent extent;
    uint64_t seed;     // the key of the hash function in TREE_HASHED trees
    uint16_t key_slot; // the slot in which a new extent is created
    bool is_changed;   // the head must be written
    size_t reads;
};

static inline bool pager_is_blob(uint64_t number)
{
    return number % 2 == 1;
}

// Returns the number for a new page or blob.
uint64_t pager_allocate(struct pager *pager, bool is_blob);

// Returns the bytes of a page or blob, which are valid until it is written or the transaction ends.
// If the record is missing, the function fails the transaction and returns an empty slice.
struct slice pager_read(struct pager *pager, uint64_t number);
void pager_write(struct pager *pager, uint64_t number, struct slice bytes);
void pager_free(struct pager *pager, uint64_t number);

#endif
