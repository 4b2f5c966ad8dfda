// One key in a hot table, with the last that was said of it.
#ifndef BRUSIO_STORE_MEMTABLE_HOT_ENTRY_H
#define BRUSIO_STORE_MEMTABLE_HOT_ENTRY_H

#include "base/slice.h"

struct hot_entry {
    uint8_t *value;
    uint8_t *key;
    uint32_t value_length;
    uint32_t value_room;
    uint16_t key_length;
    uint16_t key_room;
    bool removed;
    bool parts; // the index knows a range by it
    bool loose; // the index does not have it yet
};

static inline struct slice hot_entry_key(const struct hot_entry *entry)
{
    return slice_of(entry->key, entry->key_length);
}

static inline struct slice hot_entry_value(const struct hot_entry *entry)
{
    return slice_of(entry->value, entry->value_length);
}

#endif
