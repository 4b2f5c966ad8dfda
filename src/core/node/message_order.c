#include "core/node/message_order.h"

void message_order_step(struct message_order *order)
{
    order->taken_now = 0;
}

bool message_order_takes(struct message_order *order, const struct map_node *from,
                         uint64_t own_incarnation, const struct message *message)
{
    if (message->from_incarnation != from->incarnation ||
        message->to_incarnation != own_incarnation)
        return false;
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
