// The state that the readers of values (rdb_value.c) and of streams (rdb_stream.c) share.
#ifndef BRUSIO_REDIS_FORMAT_RDB_ITEMS_H
#define BRUSIO_REDIS_FORMAT_RDB_ITEMS_H

#include "redis_format/rdb_packed.h"
#include "redis_format/rdb_value.h"

struct rdb_items {
    struct rdb_reader *reader;
    struct rdb_value *value;
    // The key and the value of the collection element that is being decoded.
    struct buf key;
    struct buf content;
    struct buf array; // the bytes of the current ziplist, listpack or intset
};

// Passes the element in `items->key` and `items->content` to the caller's visit function, and
// clears both buffers. `part` is the index of the tree that the element belongs to (chunk.h).
void rdb_items_emit(struct rdb_items *items, uint8_t part);
// Like rdb_items_emit, but keeps the buffers.
void rdb_items_visit(struct rdb_items *items, uint8_t part);

// Reads a ziplist, listpack or intset into `items->array`, and returns an iterator over it. If the
// array exceeds the size limit, the iterator is empty.
struct packed rdb_items_read_packed(struct rdb_items *items, enum packing packing);

#endif
