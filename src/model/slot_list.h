// A list of slots, encoded as two bytes each. A request that runs in several slots of one shard
// lists the slot of each of its transactions (rule 72), so a slot may occur more than once.
#ifndef BRUSIO_MODEL_SLOT_LIST_H
#define BRUSIO_MODEL_SLOT_LIST_H

#include "model/cluster_map.h"

#define SLOT_LIST_ENTRY_BYTES sizeof(uint16_t)
#define SLOT_LIST_COUNT_MAX 256

static inline size_t slot_list_count(struct slice list)
{
    return list.length / SLOT_LIST_ENTRY_BYTES;
}

static inline uint16_t slot_list_get(struct slice list, size_t index)
{
    const uint8_t *entry = list.bytes + index * SLOT_LIST_ENTRY_BYTES;
    return (uint16_t)(entry[0] << 8 | entry[1]);
}

static inline void slot_list_put(uint8_t *list, size_t index, uint16_t slot)
{
    put_be(list + index * SLOT_LIST_ENTRY_BYTES, SLOT_LIST_ENTRY_BYTES, slot);
}

// Returns a view of `count` entries, starting at the index `first`.
static inline struct slice slot_list_of(const uint8_t *list, size_t first, size_t count)
{
    return slice_of(list + first * SLOT_LIST_ENTRY_BYTES, count * SLOT_LIST_ENTRY_BYTES);
}

// Returns whether the bytes are an empty list, or a list that starts with `first`.
bool slot_list_is_valid(struct slice list, uint16_t first);

// Both return true for an empty list.
bool slot_list_has_one_slot(struct slice list);
bool slot_list_has_one_shard(struct slice list, const struct map_keyspace *keyspace);

#endif
