// Entries of a hot table by their whole key, each found with two looks at memory: a hash table with
// open addressing.
//
// It grows by doubling. The hash of a key is the caller's, and always the same.
#ifndef BRUSIO_STORE_MEMTABLE_HOT_NAMES_H
#define BRUSIO_STORE_MEMTABLE_HOT_NAMES_H

#include "store/memtable/hot_entry.h"

struct hot_name;

struct hot_names {
    struct hot_name *names;
    size_t room; // 0 or a power of two
    size_t count;
};

void hot_names_release(struct hot_names *names);

// Asks for the memory that a search for `hash` begins with.
void hot_names_fetch(const struct hot_names *names, uint64_t hash);

// The first entry whose key has that hash: very likely the one that will be found. Or NULL.
struct hot_entry *hot_names_guess(const struct hot_names *names, uint64_t hash);

// The entry of `key`, or NULL.
struct hot_entry *hot_names_find(const struct hot_names *names, uint64_t hash, struct slice key);

// Borrows an entry whose key is not there yet; gives how many bytes more that takes.
size_t hot_names_add(struct hot_names *names, uint64_t hash, struct hot_entry *entry);

// The next entry from `*position` on (0 at first), in no order; NULL at the end.
struct hot_entry *hot_names_next(const struct hot_names *names, size_t *position);

// Takes out an entry that is there.
void hot_names_remove(struct hot_names *names, uint64_t hash, const struct hot_entry *entry);

#endif
