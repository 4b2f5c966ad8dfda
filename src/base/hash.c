#include "base/hash.h"

#define XXH_INLINE_ALL
#include <xxhash.h>

uint64_t hash64(struct slice bytes, uint64_t seed)
{
    return XXH3_64bits_withSeed(bytes.bytes, bytes.length, seed);
}

uint64_t hash64_view(struct rope_view bytes, uint64_t seed)
{
    struct slice next = rope_view_next(&bytes, SIZE_MAX).slice;
    if (bytes.length == 0)
        return hash64(next, seed);
    XXH3_state_t state;
    XXH3_INITSTATE(&state);
    (void)XXH3_64bits_reset_withSeed(&state, seed);
    for (; next.length > 0; next = rope_view_next(&bytes, SIZE_MAX).slice)
        (void)XXH3_64bits_update(&state, next.bytes, next.length);
    return XXH3_64bits_digest(&state);
}

struct hash128 hash128(struct slice bytes, uint64_t seed)
{
    XXH128_hash_t hash = XXH3_128bits_withSeed(bytes.bytes, bytes.length, seed);
    return (struct hash128){.high = hash.high64, .low = hash.low64};
}
