// Finds the pairs of a table, and tells the intact ones from the damaged ones.
//
// A damaged key would mislead a binary search. Every pair therefore has a *name* that is in order:
//  1. the original key, if changing one bit of the stored key satisfies the checksum;
//  2. otherwise the stored key, if it is in order;
//  3. otherwise the smallest key after the preceding pair.
// Reads know a pair only by its name, and store_prepare.h makes the name its key before LMDB
// searches near it. Names that are still out of order are structural damage.
//
// The rules of store_tree.h for page_guard_run and for pointers apply. `table` is an enum
// store_table, or STORE_ENV_PIECES.
#ifndef BRUSIO_STORE_LMDB_STORE_PAIR_H
#define BRUSIO_STORE_LMDB_STORE_PAIR_H

#include "store/lmdb/store_chunks.h"
#include "store/lmdb/store_tree.h"

enum store_pair_state {
    PAIR_NONE,      // the table ends here
    PAIR_WHOLE,     // an intact value
    PAIR_HEAD,      // an intact header of a chunked value
    PAIR_UNCHECKED, // a chunk, or a large value of format 2; its value has not been read
    PAIR_LOST,      // damaged, and its name is the original key
    PAIR_DAMAGED    // damaged in the key, the value or both
};

// Do not copy this struct: `name` may point into it.
struct store_pair {
    enum store_pair_state state;
    struct slice name;
    struct slice key;    // as it is stored
    struct slice sealed; // the stored value with its checksum; empty if PAIR_UNCHECKED
    struct store_head head;
    uint8_t name_bytes[STORE_CHUNK_KEY_BYTES_MAX + 1];
};

// The result of a search.
struct store_place {
    bool is_found;
    struct store_pair pair;   // the first pair whose name is not below the key
    struct store_pair before; // the pair before it; PAIR_NONE if the key was found
};

// Reads entry `index` of the current leaf.
void store_pair_read(struct store_tree *tree, int table, unsigned index, struct store_pair *out);

// Checks the current leaf and the order of its names. Returns whether its keys are in order too.
bool store_pair_check_leaf(struct store_tree *tree, int table);

// Moves the cursor to `out->pair`.
void store_pair_seek(struct store_tree *tree, int table, struct slice key, struct store_place *out);

// Moves the cursor as store_tree_step does, and reads the pair there.
void store_pair_step(struct store_tree *tree, int table, int direction, struct store_pair *out);

// Returns true if the pair is damaged, and its checksum proves that it was written under `key`.
bool store_pair_belongs_to(const struct store_pair *pair, int table, struct slice key);

// Returns true if the pair may have been written under another key than its name.
bool store_pair_is_unidentified(const struct store_pair *pair, int table);

// Returns what to store when a damaged pair is moved. An empty value reads as PAIR_LOST.
static inline struct slice store_pair_remains(const struct store_pair *pair)
{
    return pair->state == PAIR_DAMAGED ? pair->sealed : slice_of(NULL, 0);
}

#endif
