#include "core/gossip/nearby.h"

void nearby_note(struct gossip *gossip, uint32_t keyspace, struct slice channel)
{
    struct cursor in = cursor_of(buf_slice(&gossip->nearby));
    uint32_t known;
    struct slice name;
    while (nearby_next(&in, &known, &name))
        if (known == keyspace && slice_equal(name, channel))
            return;
    if (gossip->nearby.length + channel.length + 16 > NEARBY_BYTES_MAX)
        return;
    buf_append_varint(&gossip->nearby, keyspace);
    buf_append_counted(&gossip->nearby, channel);
}

void nearby_forget(struct gossip *gossip, uint32_t keyspace, struct slice channel)
{
    struct buf *list = &gossip->nearby;
    struct cursor in = cursor_of(buf_slice(list));
    uint32_t known;
    struct slice name;
    for (size_t start = 0; nearby_next(&in, &known, &name);
         start = list->length - cursor_left(&in)) {
        if (known != keyspace || !slice_equal(name, channel))
            continue;
        memmove(list->bytes + start, in.next, cursor_left(&in));
        list->length = start + cursor_left(&in);
        return;
    }
}

bool nearby_next(struct cursor *in, uint32_t *keyspace, struct slice *channel)
{
    if (cursor_left(in) == 0)
        return false;
    *keyspace = (uint32_t)cursor_varint_max(in, UINT32_MAX);
    *channel = cursor_counted(in);
    return !in->failed;
}
