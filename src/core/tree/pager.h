// Reads, writes and allocates the pages and blobs of one collection in a transaction.
//
// A page holds the entries of one tree node. A blob holds one key or value that is too large for a
// page. Pages have even numbers and blobs have odd numbers, so a corrupt reference to a blob can
// never overwrite a page.
#ifndef BRUSIO_CORE_TREE_PAGER_H
#define BRUSIO_CORE_TREE_PAGER_H

#include "core/tree/page.h"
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

// Reads a page that must have this level and at least one entry. Returns false after an error.
bool pager_read_page(struct pager *pager, uint64_t number, unsigned level, struct page *out);
// Decodes an entry. A malformed entry fails the transaction and is returned as an empty one.
struct entry pager_entry(struct pager *pager, const struct page *page, unsigned index);

// These return a cell for a key or a value, and write a blob if necessary. The cell borrows
// `bytes`.
struct cell pager_new_key(struct pager *pager, struct slice bytes);
struct cell pager_new_value(struct pager *pager, struct slice bytes);
// Returns all bytes of a cell, or an empty slice after an error.
struct slice pager_read_cell(struct pager *pager, const struct cell *cell);
// Compares a key with `bytes`, like slice_compare. It reads the blob only if the prefix is equal.
int pager_compare(struct pager *pager, const struct cell *key, struct slice bytes);
// Frees the cell's blob, if it has one.
void pager_free_cell(struct pager *pager, const struct cell *cell);

static inline bool pager_has_failed(const struct pager *pager)
{
    return pager->txn->error != ERR_OK;
}

#endif
