// Long values in LMDB, cut into pieces that take one page each.
//
// LMDB keeps a value that does not fit into a page in a run of pages with neighbouring numbers, and
// a store whose free pages lie scattered has none. A value that is cut finds room wherever pages
// are free. In its place stands a head (store_sum); the pieces are in a table of their own, under
// table, key and number, so that putting one again changes nothing.
//
// Promise
//  1. What store_pieces_read gives has the head's length and sum: pieces that are missing, changed
//     or of another value are told.
//
// It writes nothing: store_change does.
#ifndef BRUSIO_STORE_LMDB_STORE_PIECES_H
#define BRUSIO_STORE_LMDB_STORE_PIECES_H

#include "store/lmdb/store_sum.h"
#include "base/buf.h"

#include <lmdb.h>

// Fills a page of 4 KiB, less LMDB's own header. It is part of the format, also on machines with
// larger pages.
#define STORE_PIECE_BYTES 4080u

// A longer value is cut: with its sum it would not fit into a page.
#define STORE_WHOLE_BYTES_MAX (STORE_PIECE_BYTES - STORE_SUM_BYTES)

// The name of a piece in its table.
struct store_piece_key {
    uint8_t bytes[1 + STORE_KEY_BYTES_MAX + sizeof(uint16_t)];
    size_t length;
};

// How many pieces a value of `length` bytes has; 0: it stays whole.
static inline uint32_t store_pieces_count(size_t length)
{
    return length <= STORE_WHOLE_BYTES_MAX
               ? 0
               : (uint32_t)((length + STORE_PIECE_BYTES - 1) / STORE_PIECE_BYTES);
}

struct store_piece_key store_piece_key_of(enum store_table table, struct slice key,
                                          uint32_t number);

// Piece `number` of `value`.
struct slice store_piece_of(struct slice value, uint32_t number);

// Puts the pieces together in `out`, whose former content goes. `pieces` is a cursor of their
// table. ERR_CORRUPT, or what LMDB says.
WARN_UNUSED enum err store_pieces_read(MDB_cursor *pieces, enum store_table table, struct slice key,
                                       struct store_head head, struct buf *out);

#endif
