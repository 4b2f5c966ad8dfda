#include "store/engine/read_cache.h"

#include "base/prefetch.h"
#include "adapter/os/huge_pages.h"

enum { COUNT_FIRST = 16, WAYS = 4, GROWTH = 4, PAIR_BYTES = READ_CACHE_PAIR_BYTES_MAX };

struct read_slot {
    uint16_t table;
    uint16_t key_length;
    uint32_t value_length;
    uint8_t pair[PAIR_BYTES];
};

_Static_assert(sizeof(struct read_slot) == 256, "slots are aligned to cache lines");

void read_cache_init(struct read_cache *cache, size_t bytes_max)
{
    *cache = (struct read_cache){.bytes_max = bytes_max};
}

void read_cache_release(struct read_cache *cache)
{
    huge_pages_free(cache->tags, cache->count * sizeof cache->tags[0]);
    huge_pages_free(cache->slots, cache->count * sizeof cache->slots[0]);
    read_cache_init(cache, cache->bytes_max);
}

// The cache is set-associative: a key can be in any of WAYS adjacent slots, whose tags (high hash
// bits) share a cache line.
static size_t slot_of(const struct read_cache *cache, uint64_t hash, unsigned way)
{
    return (hash & (cache->count - 1)) ^ way;
}

static uint32_t tag_of(uint64_t hash)
{
    return (uint32_t)(hash >> 32) | 1;
}

void read_cache_prefetch(const struct read_cache *cache, uint64_t hash, int step)
{
    if (cache->count == 0 || step > 1)
        return;
    if (step == 0)
        __builtin_prefetch(&cache->tags[slot_of(cache, hash, 0)]);
    for (unsigned way = 0; way < WAYS && step == 1; way++) {
        size_t at = slot_of(cache, hash, way);
        if (cache->tags[at] == tag_of(hash))
            prefetch(&cache->slots[at], sizeof cache->slots[at]);
    }
}

bool read_cache_find(const struct read_cache *cache, uint64_t hash, enum store_table table,
                     struct slice key, struct slice *value)
{
    for (unsigned way = 0; way < WAYS && cache->count > 0; way++) {
        size_t at = slot_of(cache, hash, way);
        const struct read_slot *slot = &cache->slots[at];
        if (cache->tags[at] == tag_of(hash) && slot->table == table &&
            slice_equal(slice_of(slot->pair, slot->key_length), key)) {
            *value = slice_of(slot->pair + slot->key_length, slot->value_length);
            return true;
        }
    }
    return false;
}

static void enlarge(struct read_cache *cache)
{
    size_t count = cache->count > 0 ? GROWTH * cache->count : COUNT_FIRST;
    while (count > cache->bytes_max / sizeof cache->slots[0])
        count /= 2;
    if (count <= cache->count || count < WAYS)
        return;
    read_cache_release(cache);
    cache->count = count;
    cache->tags = huge_pages_new(count * sizeof cache->tags[0]);
    cache->slots = huge_pages_new(count * sizeof cache->slots[0]);
}

void read_cache_keep(struct read_cache *cache, uint64_t hash, enum store_table table,
                     struct slice key, struct slice value)
{
    if (key.length + value.length > PAIR_BYTES)
        return;
    if (cache->kept >= cache->count)
        enlarge(cache);
    if (cache->count == 0)
        return;
    cache->kept++;
    // Use an empty slot of the key's cache set if there is one. Otherwise evict in rotation.
    size_t at;
    unsigned tried = 0;
    do
        at = slot_of(cache, hash, (unsigned)(cache->kept + tried) % WAYS);
    while (cache->tags[at] != 0 && ++tried < WAYS);
    struct read_slot *slot = &cache->slots[at];
    *slot = (struct read_slot){.table = (uint16_t)table,
                               .key_length = (uint16_t)key.length,
                               .value_length = (uint32_t)value.length};
    memcpy(slot->pair, key.bytes, key.length);
    if (value.length > 0)
        memcpy(slot->pair + key.length, value.bytes, value.length);
    cache->tags[at] = tag_of(hash);
}

void read_cache_forget(struct read_cache *cache, uint64_t hash)
{
    for (unsigned way = 0; way < WAYS && cache->count > 0; way++) {
        size_t at = slot_of(cache, hash, way);
        if (cache->tags[at] == tag_of(hash)) {
            cache->tags[at] = 0;
            cache->kept--;
        }
    }
}
