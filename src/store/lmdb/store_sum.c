#include "store/lmdb/store_sum.h"

#include "base/hash.h"

// What a sum is of: it is part of the seed, so that none is taken for another.
enum content { WHOLE_VALUE, HEAD, CUT_VALUE };

static uint64_t sum_of(enum content content, enum store_table table, struct slice key,
                       struct slice bytes)
{
    return hash64(bytes, hash64(key, (uint64_t)content << 32 | ((uint64_t)table + 1)));
}

static void seal(enum content content, enum store_table table, struct slice key, struct slice value,
                 uint8_t *out)
{
    uint64_t sum = sum_of(content, table, key, value);
    if (value.length > 0)
        memcpy(out, value.bytes, value.length);
    memcpy(out + value.length, &sum, sizeof sum);
}

static enum err open(enum content content, enum store_table table, struct slice key,
                     struct slice sealed, struct slice *out)
{
    uint64_t sum = 0;
    *out = slice_of(NULL, 0);
    if (sealed.length < sizeof sum)
        return ERR_CORRUPT;
    struct slice value = slice_of(sealed.bytes, sealed.length - sizeof sum);
    memcpy(&sum, sealed.bytes + value.length, sizeof sum);
    if (sum != sum_of(content, table, key, value))
        return ERR_CORRUPT;
    *out = value;
    return ERR_OK;
}

void store_sum_seal(enum store_table table, struct slice key, struct slice value, uint8_t *out)
{
    seal(WHOLE_VALUE, table, key, value, out);
}

enum err store_sum_open(enum store_table table, struct slice key, struct slice sealed,
                        struct slice *out)
{
    return open(WHOLE_VALUE, table, key, sealed, out);
}

struct store_head store_head_of(enum store_table table, struct slice key, struct slice value)
{
    return (struct store_head){.length = (uint32_t)value.length,
                               .sum = sum_of(CUT_VALUE, table, key, value)};
}

void store_head_seal(enum store_table table, struct slice key, struct store_head head, uint8_t *out)
{
    uint8_t bytes[sizeof head.length + sizeof head.sum];
    memcpy(bytes, &head.length, sizeof head.length);
    memcpy(bytes + sizeof head.length, &head.sum, sizeof head.sum);
    seal(HEAD, table, key, slice_of(bytes, sizeof bytes), out);
}

bool store_head_open(enum store_table table, struct slice key, struct slice sealed,
                     struct store_head *out)
{
    struct slice bytes;
    if (sealed.length != STORE_HEAD_BYTES || open(HEAD, table, key, sealed, &bytes) != ERR_OK)
        return false;
    memcpy(&out->length, bytes.bytes, sizeof out->length);
    memcpy(&out->sum, bytes.bytes + sizeof out->length, sizeof out->sum);
    return out->length <= STORE_VALUE_BYTES_MAX;
}
