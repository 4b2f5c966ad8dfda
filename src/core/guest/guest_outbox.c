#include "core/guest/guest_outbox.h"

#include "base/check.h"

#include <stdlib.h>

void guest_outbox_init(struct guest_outbox *outbox)
{
    *outbox = (struct guest_outbox){.added = 0};
    list_init(&outbox->actions);
}

void guest_outbox_release(struct guest_outbox *outbox)
{
    while (!list_empty(&outbox->actions))
        free(guest_outbox_take(outbox, UINT64_MAX));
}

void guest_outbox_add(struct guest_outbox *outbox, struct guest_local *local,
                      enum guest_action_kind kind, uint64_t connection, struct slice bytes)
{
    struct guest_action *action = memory_new(sizeof *action + bytes.length + 1);
    action->kind = kind;
    action->connection = connection;
    action->token = overlay_token(&local->gossip->overlay, local->effects);
    if (action->token < local->barrier_token)
        action->token = local->barrier_token;
    action->length = bytes.length;
    if (bytes.length > 0)
        memcpy(action->bytes, bytes.bytes, bytes.length);
    action->bytes[bytes.length] = '\0';
    list_append(&outbox->actions, &action->link);
    outbox->added++;
}

struct guest_action *guest_outbox_take(struct guest_outbox *outbox, uint64_t durable)
{
    if (list_empty(&outbox->actions) ||
        LIST_ITEM(outbox->actions.next, struct guest_action, link)->token > durable)
        return NULL;
    outbox->taken++;
    return LIST_ITEM(list_take_first(&outbox->actions), struct guest_action, link);
}
