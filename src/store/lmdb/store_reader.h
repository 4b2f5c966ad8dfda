// One thread's read transaction on an LMDB store.
//
// Guarantees
//  1. Reads see one snapshot, taken at the first read after store_reader_reset. The snapshot's
//     pages cannot be reused until the next reset.
//  2. A read returns a verified copy of the value. Otherwise it fails with ERR_CORRUPT, and
//     structural damage also sets the environment's `is_damaged`. A value that `limit` cuts short
//     is not verified.
//  3. A key is reported as absent only if neither of its neighbours can be its damaged pair.
#ifndef BRUSIO_STORE_LMDB_STORE_READER_H
#define BRUSIO_STORE_LMDB_STORE_READER_H

#include "store/lmdb/store_env.h"
#include "store/lmdb/store_pager.h"
#include "base/buf.h"

struct store_reader {
    // the LMDB environment; borrowed
    struct store_env *env;
    // Optional. Returns true if the caller has a newer version of the key. A read then ignores
    // corruption in the stored value (see store_lmdb.h).
    bool (*covers)(void *context, enum store_table table, struct slice key);
    void *context;
    store_value_limit *limit;           // see struct store_mode; may be NULL
    store_visit_damaged *visit_damaged; // see struct store_mode; may be NULL
    // Values are loaded into the page cache, but not copied, and large ones are not verified.
    // `value` stays as it was.
    bool only_prefetches;
    // Borrowed; may be NULL. If it refuses a page, the read fails with ERR_BUSY.
    struct store_pager *pager;
    size_t pairs_ahead; // tells the pager how many more pairs a scan is expected to visit
    MDB_txn *txn;
    bool live; // if false, `txn` must be renewed before use
    struct store_tree trees[STORE_ENV_TABLES];
    bool has_tree[STORE_ENV_TABLES];  // for the current snapshot
    uint8_t key[STORE_KEY_BYTES_MAX]; // the current key of a scan
    struct buf value;                 // the last value read, or store_pair_remains of a damaged one
};

// Opens a reader on `env`, and returns an LMDB result code. Call store_reader_close even after a
// failure.
int store_reader_open(struct store_reader *reader, struct store_env *env);
void store_reader_close(struct store_reader *reader);

// Releases the LMDB read snapshot, so that the next read sees the latest state.
void store_reader_reset(struct store_reader *reader);

// These implement get and scan of port/store.h. `out` is valid until the next read.
WARN_UNUSED enum err store_reader_get(struct store_reader *reader, enum store_table table,
                                      struct slice key, struct slice *out);
WARN_UNUSED enum err store_reader_scan(struct store_reader *reader, enum store_table table,
                                       struct slice first, struct slice end, store_visit *visit,
                                       void *context);

// Lets the pager read the pages of several keys at once (store_pager_read_keys).
void store_reader_read_ahead(struct store_reader *reader, enum store_table table,
                             const struct slice *keys, size_t count);

#endif
