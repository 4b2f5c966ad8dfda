#include "store/lmdb/store_chunks.h"

#include "store/lmdb/store_env.h"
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

enum err store_chunks_read(MDB_cursor *chunks, enum store_table table, struct slice key,
                           struct store_head head, size_t wanted_bytes, struct buf *out)
{
    uint32_t count = store_chunks_count(head.length);
    buf_clear(out);
    for (uint32_t number = 0; number < count; number++) {
        if (out->length >= wanted_bytes)
            return buf_extend(out, head.length - out->length) != NULL ? ERR_OK : ERR_CORRUPT;
        struct store_chunk_key name = store_chunk_key_of(table, key, number);
        MDB_val wanted = {.mv_size = name.length, .mv_data = name.bytes};
        MDB_val chunk;
        int result = mdb_cursor_get(chunks, &wanted, &chunk, MDB_SET);
        if (result != MDB_SUCCESS)
            return store_env_error(result == MDB_NOTFOUND ? MDB_CORRUPTED : result);
        if (chunk.mv_size > head.length - out->length)
            return ERR_CORRUPT;
        buf_append(out, chunk.mv_data, chunk.mv_size);
    }
    struct store_head found = store_head_of(table, key, buf_slice(out));
    return found.length == head.length && found.sum == head.sum ? ERR_OK : ERR_CORRUPT;
}
