// Adds the items of a chunk (model/chunk.h) to a collection. It is the inverse of chunk_reader.h.
#ifndef BRUSIO_CORE_TREE_CHUNK_LOADER_H
#define BRUSIO_CORE_TREE_CHUNK_LOADER_H

#include "core/tree/collection.h"

// Adds the encoded items that remain in `items`, and returns their number. Fails the transaction
// with ERR_INVALID if an item is malformed, is a duplicate, or does not suit the collection's type.
uint64_t chunk_loader_add(struct collection *collection, struct cursor items);

#endif
