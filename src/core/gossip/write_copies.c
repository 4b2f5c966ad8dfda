#include "core/gossip/write_copies.h"

#include "core/gossip/deferred.h"
#include "core/gossip/pace.h"
#include "core/gossip/rumors.h"

void write_copies_on_message(struct gossip *gossip, struct effects *effects, uint64_t peer,
                             const struct message_write_copy *copy)
{
    // The write may be the first of a channel.
    if (replica_find(gossip, copy->space) == NULL && gossip->on_channel != NULL &&
        copy->keyspace <= UINT32_MAX)
        gossip->on_channel(gossip->context, copy->space, (uint32_t)copy->keyspace, copy->channel);
    struct replica *replica = replica_find(gossip, copy->space);
    // The disk of a removed member may be discarded.
    bool is_stored = replica != NULL && !gossip->parts_for_good && !deferred_is_busy(gossip) &&
                     rumors_apply(gossip, effects, replica, copy->operations);
    if (!is_stored) {
        struct message refusal = {.kind = MESSAGE_WRITE_COPY_ACK,
                                  .write_copy_ack = {.number = copy->number}};
        pace_send(gossip, effects, peer, &refusal);
        return;
    }
    if (copy->awaits_outcome)
        replica_decide_now(gossip, replica);
    deferred_copy_ack(gossip, effects, peer, copy->number);
}
