#include "core/strong/replication/continuation.h"

#include "base/rule.h"
#include "core/strong/replication/primary.h"
#include "core/strong/replication/replica.h"

void continuation_begin(struct replication *replication, bool is_live)
{
    const struct local_node *local = replication->local;
    struct list *all = &replication->shards.all;
    for (struct list *link = all->next; link != all; link = link->next) {
        struct shard *shard = LIST_ITEM(link, struct shard, link);
        const struct replica_set *set =
            is_live ? local_slot(local, shard->keyspace, shard->slot) : NULL;
        // The map records when the shard began. The replica sets alone would not show that it has
        // changed and changed back in maps that this node has skipped.
        shard->is_continued = set != NULL && set->unchanged_since == shard->epoch &&
                              node_set_has(set->in_sync, local->self);
        if (shard->is_continued) {
            shard->placement = cluster_map_keyspace(&local->agreement->map, shard->keyspace);
            shard->set = set;
            shard->lag_limit = cluster_map_lag_limit(&local->agreement->map, shard->placement, set);
        }
    }
}

// Returns NULL for the messages of takeovers, catch-up and repair, which are valid in one epoch.
static struct shard *addressed_shard(struct replication *replication, const struct message *message)
{
    if (message->kind == MESSAGE_BATCH)
        return shard_of_message(replication, message->batch.keyspace, message->batch.slot);
    if (message->kind == MESSAGE_BATCH_ACK)
        return shard_of_message(replication, message->batch_ack.keyspace, message->batch_ack.slot);
    if (message->kind == MESSAGE_BATCH_LOGGED)
        return shard_of_message(replication, message->batch_logged.keyspace,
                                message->batch_logged.slot);
    if (message->kind == MESSAGE_BATCH_COMMIT)
        return shard_of_message(replication, message->batch_commit.keyspace,
                                message->batch_commit.slot);
    return NULL;
}

bool continuation_admits(struct replication *replication, const struct message *message)
{
    struct shard *shard = addressed_shard(replication, message);
    if (shard == NULL)
        return false;
    // A message from before the shard began uses the batch numbers of an earlier shard.
    if (message->epoch <= local_epoch(replication->local))
        return message->epoch >= shard->epoch || !RULE(SHARD_EPOCH);
    // Only the sender's map can tell whether it means the same shard.
    shard->has_dropped_message = true;
    if (message->kind == MESSAGE_BATCH)
        shard->dropped_round = message->batch.round;
    return false;
}

void continuation_ask_again(struct replication *replication, struct effects *effects)
{
    struct list *all = &replication->shards.all;
    for (struct list *link = all->next; link != all; link = link->next) {
        struct shard *shard = LIST_ITEM(link, struct shard, link);
        if (!shard->has_dropped_message)
            continue;
        shard->has_dropped_message = false;
        // A gap report makes the primary resend its batches. A probe makes the followers repeat
        // their acknowledgments.
        if (!shard->is_primary)
            replica_report_gap(replication, effects, shard, shard->dropped_round);
        else if (shard_takes_writes(shard))
            primary_probe(replication, effects, shard, shard->followers);
    }
}
