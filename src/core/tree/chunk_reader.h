// Reads a collection as a series of chunks (model/chunk.h), one chunk at a time.
#ifndef BRUSIO_CORE_TREE_CHUNK_READER_H
#define BRUSIO_CORE_TREE_CHUNK_READER_H

#include "core/tree/collection.h"

// A chunk ends before the item that would exceed one of these limits, unless that is its first.
#define CHUNK_FULL_BYTES (256u << 10)
#define CHUNK_FULL_ITEMS 4096

// The place at which the next chunk starts. A zeroed struct is at the start of a collection. The
// collection must not change between two chunks, but they may be read in different transactions.
struct chunk_reader {
    uint64_t position;
    unsigned tree;
    struct tree_bookmark bookmark;
};

// Appends the next chunk of the collection that has this head. Returns true if it is the last one,
// or if the transaction has failed.
bool chunk_reader_next(struct chunk_reader *reader, struct txn *txn, enum value_type type,
                       struct slice head, struct buf *out);

#endif
