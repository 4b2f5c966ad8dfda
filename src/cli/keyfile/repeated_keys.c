#include "cli/keyfile/repeated_keys.h"

#include "base/hash.h"

#include <stdlib.h>

enum { FILTER_BITS = 1 << 27, FILTER_PROBES = 4, SLOTS_FIRST = 1024 };

struct repeated_key {
    struct hash128 hash;
    uint64_t last_row; // 0 marks a free slot: the first row cannot repeat a key
    uint64_t content;  // the hash that repeated_keys_differs got last, or 0
};

void repeated_keys_release(struct repeated_keys *keys)
{
    free(keys->filter);
    free(keys->slots);
    *keys = (struct repeated_keys){0};
}

// Adds a hash to the Bloom filter. Returns true if it may have been added before.
static bool filter_add(uint8_t *filter, struct hash128 hash)
{
    bool seen = true;
    for (uint64_t i = 0; i < FILTER_PROBES; i++) {
        uint64_t bit = (hash.high + i * hash.low) % FILTER_BITS;
        uint8_t mask = (uint8_t)(1u << bit % 8);
        seen &= (filter[bit / 8] & mask) != 0;
        filter[bit / 8] |= mask;
    }
    return seen;
}

// Returns the hash table slot that holds `hash`, or the free slot where it belongs.
static struct repeated_key *find_key_slot(const struct repeated_keys *keys, struct hash128 hash)
{
    for (size_t i = hash.low;; i++) {
        struct repeated_key *slot = &keys->slots[i & (keys->slot_count - 1)];
        if (slot->last_row == 0 || (slot->hash.low == hash.low && slot->hash.high == hash.high))
            return slot;
    }
}

// Doubles the hash table of repeated keys. Its size depends on the user's file, so a failed
// allocation returns false instead of aborting.
static bool grow(struct repeated_keys *keys)
{
    struct repeated_keys old = *keys;
    size_t slot_count = old.slot_count > 0 ? 2 * old.slot_count : SLOTS_FIRST;
    struct repeated_key *slots = calloc(slot_count, sizeof *slots);
    if (slots == NULL)
        return false;
    keys->slots = slots;
    keys->slot_count = slot_count;
    for (size_t i = 0; i < old.slot_count; i++)
        if (old.slots[i].last_row != 0)
            *find_key_slot(keys, old.slots[i].hash) = old.slots[i];
    free(old.slots);
    return true;
}

enum err repeated_keys_add(struct repeated_keys *keys, struct slice key, uint64_t row)
{
    struct hash128 hash = hash128(key, 0);
    if (keys->filter == NULL)
        keys->filter = calloc(FILTER_BITS / 8, 1);
    if (keys->filter == NULL)
        return ERR_FULL;
    if (!filter_add(keys->filter, hash))
        return ERR_OK;
    if (keys->count >= keys->slot_count / 4 * 3 && !grow(keys))
        return ERR_FULL;
    struct repeated_key *slot = find_key_slot(keys, hash);
    keys->count += slot->last_row == 0;
    *slot = (struct repeated_key){.hash = hash, .last_row = row};
    return ERR_OK;
}

bool repeated_keys_is_replaced(const struct repeated_keys *keys, struct slice key, uint64_t row)
{
    return keys->count > 0 && find_key_slot(keys, hash128(key, 0))->last_row > row;
}

bool repeated_keys_differs(struct repeated_keys *keys, struct slice key, uint64_t row,
                           uint64_t content)
{
    struct repeated_key *slot = keys->count > 0 ? find_key_slot(keys, hash128(key, 0)) : NULL;
    if (slot == NULL || slot->last_row == 0)
        return false;
    content |= 1;
    bool differs = slot->content != 0 && slot->content != content;
    slot->content = row < slot->last_row ? content : 0;
    return differs;
}
