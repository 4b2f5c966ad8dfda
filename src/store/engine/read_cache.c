#include "store/engine/read_cache.h"

#include "adapter/os/fetch.h"
#include "adapter/os/large.h"

enum { COUNT_FIRST = 16, WAYS = 4, GROWTH = 4, PAIR_BYTES = READ_CACHE_PAIR_BYTES_MAX };

struct read_place {
    uint16_t table;
    uint16_t key_length;
    uint32_t value_length;
    uint8_t pair[PAIR_BYTES];
};

_Static_assert(sizeof(struct read_place) == 256, "a place begins a line of memory");

void read_cache_init(struct read_cache *cache, size_t bytes_max)
{
    *cache = (struct read_cache){.bytes_max = bytes_max};
}

void read_cache_release(struct read_cache *cache)
{
    large_free(cache->tags, cache->count * sizeof cache->tags[0]);
    large_free(cache->places, cache->count * sizeof cache->places[0]);
    read_cache_init(cache, cache->bytes_max);
}

// A key stands at the place that its hash names, or near it: their tags share a line of memory.
static size_t place_of(const struct read_cache *cache, uint64_t hash, unsigned way)
{
    return (hash & (cache->count - 1)) ^ way;
}

static uint32_t tag_of(uint64_t hash)
{
    return (uint32_t)(hash >> 32) | 1;
}

void read_cache_fetch(const struct read_cache *cache, uint64_t hash, int step)
{
    if (cache->count == 0 || step > 1)
        return;
    if (step == 0)
        __builtin_prefetch(&cache->tags[place_of(cache, hash, 0)]);
    for (unsigned way = 0; way < WAYS && step == 1; way++) {
        size_t at = place_of(cache, hash, way);
        if (cache->tags[at] == tag_of(hash))
            fetch(&cache->places[at], sizeof cache->places[at]);
    }
}

bool read_cache_find(const struct read_cache *cache, uint64_t hash, enum store_table table,
                     struct slice key, struct slice *value)
{
    for (unsigned way = 0; way < WAYS && cache->count > 0; way++) {
        size_t at = place_of(cache, hash, way);
        const struct read_place *place = &cache->places[at];
        if (cache->tags[at] == tag_of(hash) && place->table == table &&
            slice_equal(slice_of(place->pair, place->key_length), key)) {
            *value = slice_of(place->pair + place->key_length, place->value_length);
            return true;
        }
    }
    return false;
}

static void enlarge(struct read_cache *cache)
{
    size_t count = cache->count > 0 ? GROWTH * cache->count : COUNT_FIRST;
    if (count > cache->bytes_max / sizeof cache->places[0])
        return;
    read_cache_release(cache);
    cache->count = count;
    cache->tags = large_new(count * sizeof cache->tags[0]);
    cache->places = large_new(count * sizeof cache->places[0]);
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
    // The first free one, or else each in turn.
    size_t at;
    unsigned tried = 0;
    do
        at = place_of(cache, hash, (unsigned)(cache->kept + tried) % WAYS);
    while (cache->tags[at] != 0 && ++tried < WAYS);
    struct read_place *place = &cache->places[at];
    *place = (struct read_place){.table = (uint16_t)table,
                                 .key_length = (uint16_t)key.length,
                                 .value_length = (uint32_t)value.length};
    memcpy(place->pair, key.bytes, key.length);
    if (value.length > 0)
        memcpy(place->pair + key.length, value.bytes, value.length);
    cache->tags[at] = tag_of(hash);
}

void read_cache_forget(struct read_cache *cache, uint64_t hash)
{
    for (unsigned way = 0; way < WAYS && cache->count > 0; way++) {
        size_t at = place_of(cache, hash, way);
        if (cache->tags[at] == tag_of(hash))
            cache->tags[at] = 0;
    }
}
