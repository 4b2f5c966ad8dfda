// Entries of a hot table, ordered by key: a B+-tree whose places hold the first bytes of the keys,
// so that finding one touches few lines of memory however many there are.
//
// Promise: keys rise strictly from place to place, and so a cursor goes through them.
//
// Nodes stay when their entries go: whoever owns the memory drops the whole tree at once.
#ifndef BRUSIO_STORE_MEMTABLE_HOT_INDEX_H
#define BRUSIO_STORE_MEMTABLE_HOT_INDEX_H

#include "store/memtable/hot_entry.h"

struct hot_node;

struct hot_index {
    struct hot_node *root; // NULL: empty
    unsigned height;       // of the root; that of a leaf is 0
};

// Where a walk stands: it ends behind the last entry. Valid until something is inserted.
struct hot_cursor {
    const struct hot_node *leaf;
    unsigned at;
};

// Gives memory that lives as long as the index, aligned for pointers.
typedef void *hot_take(void *context, size_t length);

// Borrows an entry whose key is not there yet.
void hot_index_insert(struct hot_index *index, struct hot_entry *entry, hot_take *take,
                      void *context);

// A search that asks for the memory of the next node at each step; false when that was the last
// one. Whoever does each step for many keys waits once for all. Nothing changes in the index
// meanwhile.
struct hot_descent {
    const struct hot_node *node;
    unsigned height;
};

struct hot_descent hot_index_descent(const struct hot_index *index);
bool hot_index_descend(struct hot_descent *descent, struct slice key);

// Takes out the entry of `key`, which is there. It has to stay as it is, and where it is, if it
// `parts`.
void hot_index_remove(struct hot_index *index, struct slice key);

// At the first entry whose key is not less than `key`.
struct hot_cursor hot_index_seek(const struct hot_index *index, struct slice key);

// NULL: the walk is at its end.
const struct hot_entry *hot_cursor_entry(const struct hot_cursor *cursor);
void hot_cursor_next(struct hot_cursor *cursor);

#endif
