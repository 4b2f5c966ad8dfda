#include "store/lmdb/store_chunks.h"

#include "base/check.h"

_Static_assert(STORE_VALUE_BYTES_MAX / STORE_CHUNK_BYTES < UINT16_MAX,
               "a chunk number fits into two bytes");

struct store_chunk_key store_chunk_key_of(enum store_table table, struct slice key, uint32_t number)
{
    struct store_chunk_key name = {.length = 1 + key.length + sizeof(uint16_t)};
    CHECK(key.length <= STORE_KEY_BYTES_MAX && number <= UINT16_MAX);
    name.bytes[0] = (uint8_t)table;
    memcpy(name.bytes + 1, key.bytes, key.length);
    name.bytes[1 + key.length] = (uint8_t)(number >> 8);
    name.bytes[2 + key.length] = (uint8_t)number;
    return name;
}

struct slice store_chunk_of(struct slice value, uint32_t number)
{
    size_t start = (size_t)number * STORE_CHUNK_BYTES;
    CHECK(start < value.length);
    size_t left = value.length - start;
    return slice_of(value.bytes + start, left < STORE_CHUNK_BYTES ? left : STORE_CHUNK_BYTES);
}
