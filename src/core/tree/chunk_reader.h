// Reads a collection or a long string as a series of chunks (model/chunk.h), one chunk at a time.
#ifndef BRUSIO_CORE_TREE_CHUNK_READER_H
#define BRUSIO_CORE_TREE_CHUNK_READER_H

#include "core/tree/collection.h"

// Limits on the size of a chunk. A single item that exceeds the byte limit forms a chunk by itself.
#define CHUNK_FULL_BYTES (256u << 10)
#define CHUNK_FULL_ITEMS 4096

// The place at which the next chunk starts. A zeroed struct is at the start of a collection. The
// collection must not change between two chunks, but they may be read in different transactions.
struct chunk_reader {
    uint64_t position;
    unsigned tree;
    struct tree_bookmark bookmark;
    bool ends_early; // the source of the pages may set this to end a chunk at the next item
};

// Returns the type of the backup entries for a key whose record has this type and value.
uint8_t chunk_reader_type(struct slice key, uint8_t stored_type, struct slice head);

// Appends the next chunk of a collection to `out`. `head` is the value of the collection's key.
// Returns true if this was the last chunk, or if the transaction has failed.
bool chunk_reader_next(struct chunk_reader *reader, struct txn *txn, enum value_type type,
                       struct slice head, struct buf *out);

#endif
