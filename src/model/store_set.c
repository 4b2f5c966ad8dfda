#include "model/store_set.h"

bool store_set_has(const struct store_set *set, uint64_t id)
{
    for (unsigned i = 0; i < set->count; i++)
        if (set->ids[i] == id)
            return true;
    return false;
}

bool store_set_equal(const struct store_set *a, const struct store_set *b)
{
    for (unsigned i = 0; i < a->count; i++)
        if (!store_set_has(b, a->ids[i]))
            return false;
    return a->count == b->count;
}

void store_set_encode(struct buf *out, const struct store_set *set)
{
    buf_append_varint(out, set->count);
    for (unsigned i = 0; i < set->count; i++)
        buf_append_u64_be(out, set->ids[i]);
}

void store_set_decode(struct cursor *in, struct store_set *out)
{
    uint64_t count = cursor_varint_max(in, STORE_SET_MAX);
    *out = (struct store_set){0};
    while (out->count < count && !in->failed) {
        uint64_t id = cursor_u64_be(in);
        in->failed |= id == 0 || store_set_has(out, id);
        out->ids[out->count++] = id;
    }
}
