#include "core/gossip/deferred.h"

#include "base/check.h"
#include "core/gossip/pace.h"

#include <stdlib.h>

enum deferred_kind { DEFERRED_REPLY, DEFERRED_NEWS, DEFERRED_COPY_ACK };

struct deferred {
    struct list link;
    uint64_t token;
    enum deferred_kind kind;
    uint64_t space; // of the new operation `dot`
    struct dot dot;
    uint64_t peer;   // of an acknowledgment
    uint64_t handle; // of the request, or the number of the copy
    struct reply reply;
    uint8_t *value; // owned copy of the reply's value, or NULL
};

bool deferred_is_busy(const struct gossip *gossip)
{
    return gossip->reply_count + gossip->write_replies.count >= GOSSIP_REPLIES_MAX ||
           gossip->write_replies.bytes > OVERLAY_BYTES_MAX ||
           overlay_bytes(&gossip->overlay) > OVERLAY_BYTES_MAX / 2;
}

static void add(struct gossip *gossip, struct effects *effects, const struct deferred *what)
{
    struct deferred *entry = memory_new(sizeof *entry);
    *entry = *what;
    entry->token = overlay_token(&gossip->overlay, effects);
    list_init(&entry->link);
    list_append(&gossip->replies, &entry->link);
    gossip->reply_count++;
    gossip->reply_bytes += entry->value != NULL ? entry->reply.value.length : 0;
    // Send the reply now if all writes are already durable. If the request wrote nothing, no store
    // completion will arrive to trigger the reply.
    deferred_on_durable(gossip, effects, gossip->overlay.durable);
}

void deferred_reply(struct gossip *gossip, struct effects *effects, uint64_t handle,
                    const struct reply *reply)
{
    add(gossip, effects,
        &(struct deferred){.kind = DEFERRED_REPLY, .handle = handle, .reply = *reply});
}

enum err deferred_value(struct gossip *gossip, struct effects *effects, uint64_t handle,
                        const struct reply *reply)
{
    struct deferred entry = {.kind = DEFERRED_REPLY, .handle = handle, .reply = *reply};
    if (reply->value.length > GOSSIP_LATE_BYTES_MAX - gossip->reply_bytes)
        return ERR_BUSY;
    entry.value = memory_copy(reply->value.bytes, reply->value.length);
    entry.reply.value.bytes = entry.value;
    add(gossip, effects, &entry);
    return ERR_OK;
}

void deferred_news(struct gossip *gossip, struct effects *effects, const struct replica *replica,
                   struct dot news)
{
    add(gossip, effects,
        &(struct deferred){.kind = DEFERRED_NEWS, .space = replica->space.id, .dot = news});
}

void deferred_copy_ack(struct gossip *gossip, struct effects *effects, uint64_t peer,
                       uint64_t number)
{
    add(gossip, effects,
        &(struct deferred){.kind = DEFERRED_COPY_ACK, .peer = peer, .handle = number});
}

void deferred_written(struct gossip *gossip, struct effects *effects, const struct replica *replica,
                      const struct space_written *written)
{
    struct dot dot = written->dot;
    dot.sequence -= written->count - 1;
    for (; dot.sequence <= written->dot.sequence; dot.sequence++)
        deferred_news(gossip, effects, replica, dot);
}

static void drop_first(struct gossip *gossip)
{
    struct deferred *entry = LIST_ITEM(list_take_first(&gossip->replies), struct deferred, link);
    gossip->reply_count--;
    gossip->reply_bytes -= entry->value != NULL ? entry->reply.value.length : 0;
    free(entry->value);
    free(entry);
}

static void send_copy_ack(struct gossip *gossip, struct effects *effects,
                          const struct deferred *entry)
{
    struct message ack = {.kind = MESSAGE_WRITE_COPY_ACK,
                          .write_copy_ack = {.number = entry->handle, .is_stored = true}};
    pace_send(gossip, effects, entry->peer, &ack);
}

void deferred_on_durable(struct gossip *gossip, struct effects *effects, uint64_t token)
{
    while (!list_empty(&gossip->replies)) {
        const struct deferred *entry = LIST_ITEM(gossip->replies.next, struct deferred, link);
        if (entry->token > token)
            return;
        struct replica *replica = replica_find(gossip, entry->space);
        if (entry->kind == DEFERRED_REPLY)
            effects_reply(effects, entry->handle, &entry->reply);
        else if (entry->kind == DEFERRED_COPY_ACK)
            send_copy_ack(gossip, effects, entry);
        else if (replica != NULL)
            replica_heat(gossip, replica, entry->dot);
        drop_first(gossip);
    }
}

void deferred_release(struct gossip *gossip)
{
    while (!list_empty(&gossip->replies))
        drop_first(gossip);
}
