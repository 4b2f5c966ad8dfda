// Makes it safe for LMDB to put or remove a key in a file that may be damaged.
//
// It checks the pages that LMDB will search, copy or merge, as they were when the transaction
// began, and moves the damaged pairs among them to their names (store_pair.h). Structural damage
// leaves page_guard_run.
#ifndef BRUSIO_STORE_LMDB_STORE_PREPARE_H
#define BRUSIO_STORE_LMDB_STORE_PREPARE_H

#include "store/lmdb/store_env.h"

// A transaction that meets more leaves with keys out of order reports structural damage.
enum { STORE_SORTED_LEAVES_MAX = 32 };

// The state of one table during one write transaction. The pointers are borrowed.
struct store_prepare {
    MDB_cursor *cursor;
    int table;
    struct store_tree tree;
    const uint8_t *leaf; // the leaf of the previous key
    unsigned index;      // its place in that leaf
    bool is_gap_intact;  // it was absent, and neither of its neighbours is damaged
    const uint8_t *surrounded[STORE_TREE_DEPTH_MAX]; // the last pages whose siblings were checked
    const uint8_t *sorted[STORE_SORTED_LEAVES_MAX];
    size_t sorted_count;
};

// Call this before each put or remove. It may move `cursor`. Returns an LMDB result code.
int store_prepare_key(struct store_prepare *prepare, struct slice key, bool removes);

// Stores a damaged pair, so that it reads as damaged. Returns an LMDB result code.
int store_prepare_put_remains(MDB_cursor *cursor, struct slice name, struct slice remains);

#endif
