// A memtable entry: a key and its latest value or deletion.
#ifndef BRUSIO_STORE_MEMTABLE_HOT_ENTRY_H
#define BRUSIO_STORE_MEMTABLE_HOT_ENTRY_H

#include "base/slice.h"

struct hot_share;

// The key follows the entry in memory.
struct hot_entry {
    uint8_t *value;
    struct hot_share *share; // NULL unless the key has had a shared value (hot_table.c)
    uint32_t value_length;
    uint32_t value_room;
    uint16_t key_length;
    uint16_t key_room;
    bool removed;
    bool is_separator; // an inner node of the B+tree refers to this key
    bool loose;        // not yet inserted into the memtable's B+tree
};

static inline struct slice hot_entry_key(const struct hot_entry *entry)
{
    return slice_of(entry + 1, entry->key_length);
}

static inline struct slice hot_entry_value(const struct hot_entry *entry)
{
    return slice_of(entry->value, entry->value_length);
}

#endif
