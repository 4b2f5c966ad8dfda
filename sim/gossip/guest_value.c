#include "sim/gossip/guest_value.h"

static bool find_source(struct slice value, uint64_t *space, struct dot *dot)
{
    struct guest_value_copy restored;
    if (value.length != sizeof restored)
        return false;
    memcpy(&restored, value.bytes, sizeof restored);
    *space = restored.space;
    *dot = restored.dot;
    return true;
}

static uint64_t number_of(struct slice key, struct slice value)
{
    struct guest_value_copy restored;
    uint32_t original = 0;
    (void)key;
    if (value.length == sizeof restored)
        return ((struct guest_value_copy *)memcpy(&restored, value.bytes, sizeof restored))->number;
    memcpy(&original, value.bytes, value.length < sizeof original ? value.length : sizeof original);
    return original;
}

static void append_copy(struct buf *out, const struct operation *former)
{
    struct guest_value_copy value = {number_of(former->key, former->value), former->space,
                                     former->dot};
    buf_append(out, &value, sizeof value);
}

const struct guest_value_rules guest_value_rules = {
    .find_source = find_source, .append_copy = append_copy, .modified_ms = number_of};
