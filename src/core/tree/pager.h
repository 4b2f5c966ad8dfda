// Reads, writes and allocates the pages and blobs of one collection in a transaction.
//
// A page holds the entries of one tree node. A blob holds one key or value that is too large for a
// page. Pages have even numbers and blobs have odd numbers, so a corrupt reference to a blob can
// never overwrite a page.
#ifndef BRUSIO_CORE_TREE_PAGER_H
#define BRUSIO_CORE_TREE_PAGER_H

#include "core/tree/page.h"
#include "core/txn/extent.h"

// Limits the page reads for one opened collection, including reads from the transaction's cache.
#define PAGER_READS_MAX (16u << 20)

struct pager {
    struct txn *txn; // borrowed
    struct extent extent;
    uint64_t seed;     // the seed of the hash function in TREE_HASHED trees
    uint16_t key_slot; // the slot of the collection's key, in which its first page is created
    bool is_changed;   // the collection has changed, so its key must be written
    size_t reads;
    struct txn_mark opened; // taken after the collection's key was read
};

// Returns the number for a new page or blob.
uint64_t pager_allocate(struct pager *pager, bool is_blob);

// Returns the bytes of a page or blob, which are valid until it is written or the transaction ends.
// If the record is missing, the function fails the transaction and returns an empty slice.
struct slice pager_read(struct pager *pager, uint64_t number);
void pager_write(struct pager *pager, uint64_t number, struct slice bytes);
// Returns the bytes of a page for page_edit_apply, or NULL after an error.
uint8_t *pager_edit(struct pager *pager, uint64_t number, const struct page_edit *edit);
void pager_free(struct pager *pager, uint64_t number);

// Reads and decodes a page, which must be at tree level `level` (0 is a leaf) and must not be
// empty. Returns false after an error.
bool pager_read_page(struct pager *pager, uint64_t number, unsigned level, struct page *out);
// Decodes an entry. A malformed entry fails the transaction and is returned as an empty one.
struct entry pager_entry(struct pager *pager, const struct page *page, unsigned index);

// Prepare a key or a value for insertion into a page. If `bytes` is too long to be stored inline,
// they write it to an overflow record (blob). The result points into `bytes`.
struct cell pager_new_key(struct pager *pager, struct slice bytes);
struct cell pager_new_value(struct pager *pager, struct slice bytes);
// Returns the complete key or value of a cell, and reads its overflow record (blob) if it has one.
// Returns an empty slice after an error.
struct slice pager_read_cell(struct pager *pager, const struct cell *cell);
// Compares a key with `bytes`, like slice_compare. A long key's overflow record (blob) is read only
// if the prefix stored in the page does not decide the comparison.
int pager_compare(struct pager *pager, const struct cell *key, struct slice bytes);
// Deletes the overflow record (blob) of a long key or value, if it has one.
void pager_free_cell(struct pager *pager, const struct cell *cell);

static inline bool pager_has_failed(const struct pager *pager)
{
    return pager->txn->error != ERR_OK;
}

#endif
