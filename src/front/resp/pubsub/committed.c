#include "front/resp/pubsub/committed.h"

#include "core/command/published.h"
#include "core/strong/replication/inbox.h"
#include "front/resp/pubsub/topics.h"

bool committed_has_work(const struct resp *resp)
{
    const struct inbox *inbox = strong_inbox(host_strong(resp->host));
    return (!inbox->has_reader || inbox->items.length > 0) && host_failure(resp->host) == ERR_OK;
}

static void take_in_step(void *items, const struct node_parts *parts)
{
    *(struct buf *)items = strong_take_messages(parts->strong);
}

// Returns the number of receivers.
static uint64_t handle_item(const struct topics *topics, uint8_t kind, struct cursor messages)
{
    uint64_t receivers = 0;
    if (kind == INBOX_GAP)
        topics_disconnect_subscribed_before(topics, UINT64_MAX);
    for (struct published_message message; published_next(&messages, &message);) {
        if (kind == INBOX_DELIVERED)
            receivers += topics_publish(topics, message.kind, message.channel, message.text);
        else
            topics_disconnect_receivers(topics, message.kind, message.channel);
    }
    return receivers;
}

void committed_deliver(struct resp *resp, struct deliveries *deliveries)
{
    struct buf items = {0};
    (void)host_call(resp->host, take_in_step, &items);
    for (struct cursor in = cursor_of(buf_slice(&items)); cursor_left(&in) > 0;) {
        uint8_t kind = cursor_u8(&in);
        struct stamp stamp = stamp_decode(&in);
        uint64_t receivers = handle_item(resp->topics, kind, cursor_of(cursor_counted(&in)));
        deliveries_add(deliveries, stamp, receivers, resp->run_us);
    }
    buf_release(&items);
}

bool committed_are_delivered(const struct resp *resp, struct cursor ids)
{
    const struct inbox *inbox = strong_inbox(host_strong(resp->host));
    while (cursor_left(&ids) > 0) {
        struct cursor in = cursor_of(cursor_counted(&ids));
        struct message_id id = message_id_decode(&in);
        if (!in.failed && (inbox->items.length > 0 || !inbox_has_passed(inbox, id)))
            return false;
    }
    return true;
}
