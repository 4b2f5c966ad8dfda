// What the event loop's thread sees of a store on disk.
//
// Promise
//  1. It sees one state of the store, that of the first read since store_reader_let_go, and holds
//     its pages until then.
//  2. What it gives is a copy, whole and as it was put, or an error: ERR_CORRUPT, or ERR_IO also
//     for a page that cannot be read.
#ifndef BRUSIO_STORE_LMDB_STORE_READER_H
#define BRUSIO_STORE_LMDB_STORE_READER_H

#include "store/lmdb/store_env.h"
#include "base/buf.h"

struct store_reader {
    struct store_env *env;                                                   // borrowed
    bool (*covers)(void *context, enum store_table table, struct slice key); // as of store_lmdb
    void *context;
    MDB_txn *txn;
    bool live; // otherwise `txn` is to be renewed before its next use
    MDB_cursor *cursors[STORE_ENV_TABLES];
    uint8_t key[STORE_KEY_BYTES_MAX]; // of a scan
    struct buf value;                 // the last one that was read
};

// After an error it is to be closed too. A result of LMDB.
int store_reader_open(struct store_reader *reader, struct store_env *env);
void store_reader_close(struct store_reader *reader);

// The next read sees the newest state.
void store_reader_let_go(struct store_reader *reader);

// As of port/store.h; what `out` borrows lives until the next read.
WARN_UNUSED enum err store_reader_get(struct store_reader *reader, enum store_table table,
                                      struct slice key, struct slice *out);
WARN_UNUSED enum err store_reader_scan(struct store_reader *reader, enum store_table table,
                                       struct slice first, struct slice end, store_visit *visit,
                                       void *context);

#endif
