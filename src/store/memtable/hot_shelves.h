// The hot table that takes the batches, cut into shelves: one range of keys each. So the base can
// be given the keys that have gathered longest, which are the most of a range, and the others go on
// gathering: for the same memory each page of the base is written for more keys.
//
// Promise
//  1. What is added to a key is found in the table of its shelf, until that is taken.
//  2. Shelves come and go as keys do: each has some part of all that is there.
//
// Invariants
//  1. The first shelf begins with the first key of all, each with a greater one than the former,
//     and ends where the next one begins.
//  2. `bytes` and `load` are those of all tables together.
//  3. Of the records up to number `stored` a shelf's table has nothing that the base lacks, once
//     that has what was taken.
#ifndef BRUSIO_STORE_MEMTABLE_HOT_SHELVES_H
#define BRUSIO_STORE_MEMTABLE_HOT_SHELVES_H

#include "store/memtable/hot_table.h"
#include "base/buf.h"

#define HOT_SHELVES_MAX 32u
#define HOT_SHELVES_USUAL 16u // where keys are written at random

struct hot_shelf {
    struct hot_table table;
    uint64_t stored;
    enum store_table first_table; // the shelf's first key
    uint16_t first_length;
    uint8_t first_key[STORE_KEY_BYTES_MAX];
};

struct hot_shelves {
    struct hot_shelf shelves[HOT_SHELVES_MAX];
    unsigned count;
    unsigned next; // the one that has waited longest
    size_t bytes;
    struct store_load load;
};

// `seed` as for hot_table_init. The base has the records up to number `stored`.
void hot_shelves_init(struct hot_shelves *shelves, uint64_t seed, uint64_t stored);
void hot_shelves_release(struct hot_shelves *shelves);

// As hot_table_apply, _forget and _order, on the shelf that hot_shelves_find gives.
void hot_shelves_apply(struct hot_shelves *shelves, struct hot_shelf *shelf,
                       const struct store_op *op, uint64_t hash);
void hot_shelves_forget(struct hot_shelves *shelves, struct hot_shelf *shelf,
                        enum store_table table, struct slice key, uint64_t hash);
void hot_shelves_order(struct hot_shelves *shelves, struct hot_shelf *shelf);

// The shelf that has `key`, or would.
struct hot_shelf *hot_shelves_find(struct hot_shelves *shelves, enum store_table table,
                                   struct slice key);

// The first key of `table` that `shelf` does not have because a later one does; empty when it has
// all to the table's end.
struct slice hot_shelves_end(const struct hot_shelves *shelves, const struct hot_shelf *shelf,
                             enum store_table table);

// Moves the table of the shelf that has waited longest to `out`, which is empty: nothing, if no
// shelf has anything. `last` is the number of the last record that was added. A shelf should have
// about `usual_bytes`: one that had far more is cut, one that had far less goes to its neighbour. A
// single one is cut as soon as it tells where keys lie. 0: all are being taken, however little they
// have, and stay as they are.
void hot_shelves_take(struct hot_shelves *shelves, uint64_t last, size_t usual_bytes,
                      struct hot_table *out);

// There is one shelf, and it has enough to be cut: the more it gets, the more pages of the base
// will be written for few keys each.
bool hot_shelves_want_cut(const struct hot_shelves *shelves, size_t usual_bytes);

// Appends where the shelves begin, and what the base has of each once it has what was taken:
// nothing when `out` takes no more.
void hot_shelves_append(const struct hot_shelves *shelves, struct buf *out);

// Begins with those shelves, which are empty; the base has record `stored` at least of each. Bytes
// that say nothing, or are none of these, leave one.
void hot_shelves_resume(struct hot_shelves *shelves, struct slice bytes, uint64_t stored);

// The base has all records up to this one, once it has what was taken.
uint64_t hot_shelves_stored(const struct hot_shelves *shelves);

// How many shelves may have records up to number `last` that the base lacks.
unsigned hot_shelves_left(const struct hot_shelves *shelves, uint64_t last);

#endif
