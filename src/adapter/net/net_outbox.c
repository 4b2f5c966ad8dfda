#include "adapter/net/net_outbox.h"

#include "adapter/net/net_frames.h"
#include "adapter/net/net_tcp.h"
#include "base/check.h"

// An emptied buffer that has grown past this is given back.
enum { KEPT_BYTES_MAX = 1 << 20 };

void net_outbox_init(struct net_outbox *outbox)
{
    rope_init(&outbox->bytes, NET_QUEUE_BYTES_MAX);
    outbox->messages = 0;
}

void net_outbox_release(struct net_outbox *outbox)
{
    rope_release(&outbox->bytes);
    outbox->messages = 0;
}

size_t net_outbox_cost(struct rope_view message)
{
    return NET_FRAME_HEAD_BYTES + message.length;
}

void net_outbox_append(struct net_outbox *outbox, struct rope_view message)
{
    buf_append_u32_be(&outbox->bytes.own, (uint32_t)message.length);
    rope_append_view(&outbox->bytes, message);
    CHECK(!outbox->bytes.own.overflown);
    outbox->messages++;
}

void net_outbox_clear(struct net_outbox *outbox)
{
    rope_clear(&outbox->bytes);
    if (outbox->bytes.own.capacity > KEPT_BYTES_MAX)
        rope_release(&outbox->bytes);
    outbox->messages = 0;
}
