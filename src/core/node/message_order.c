#include "core/node/message_order.h"

void message_order_step(struct message_order *order)
{
    order->taken_now = 0;
}

// Catch-up (SYNC) messages need no ordering, because the catch-up protocol retries lost requests
// and matches each reply to its request.
static bool is_sync(enum message_kind kind)
{
    return kind == MESSAGE_SYNC_OPEN || kind == MESSAGE_SYNC_SYMBOLS || kind == MESSAGE_SYNC_MORE ||
           kind == MESSAGE_SYNC_FETCH || kind == MESSAGE_SYNC_RECORDS;
}

bool message_order_takes(struct message_order *order, const struct map_node *from,
                         uint64_t own_incarnation, const struct message *message)
{
    if (message->from_incarnation != from->incarnation ||
        message->to_incarnation != own_incarnation)
        return false;
    if (is_sync(message->kind))
        return true;
    bool known = order->last[from->id].store_id == from->store_id &&
                 order->last[from->id].incarnation == message->from_incarnation;
    if (known && message->sequence <= order->last[from->id].sequence &&
        message->sequence != order->taken_now)
        return false;
    order->last[from->id].store_id = from->store_id;
    order->last[from->id].incarnation = message->from_incarnation;
    order->last[from->id].sequence = message->sequence;
    order->taken_now = message->sequence;
    return true;
}
