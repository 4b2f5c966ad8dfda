// The state that the readers of values (rdb_value.c) and of streams (rdb_stream.c) share.
#ifndef BRUSIO_MODEL_RDB_ITEMS_H
#define BRUSIO_MODEL_RDB_ITEMS_H

#include "model/rdb_packed.h"
#include "model/rdb_value.h"

struct rdb_items {
    struct rdb_reader *reader;
    struct rdb_value *value;
    // The item that is being built.
    struct buf key;
    struct buf content;
    struct buf array; // the bytes of the current packed array
};

// Visits the item that has been built, and clears it.
void rdb_items_emit(struct rdb_items *items, uint8_t part);

// Reads a packed array into `items->array`. One that is too large appears empty.
struct packed rdb_items_read_packed(struct rdb_items *items, enum packing packing);

#endif
