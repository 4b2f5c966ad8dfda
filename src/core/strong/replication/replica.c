#include "core/strong/replication/replica.h"

#include "base/check.h"
#include "base/rule.h"
#include "core/strong/replication/batch_room.h"

static void send_ack(struct replication *replication, struct effects *effects,
                     const struct shard *shard, bool has_gap, uint64_t round)
{
    CHECK(!shard->is_primary && shard->durable <= shard->applied);
    struct message message = {.kind = MESSAGE_BATCH_ACK,
                              .batch_ack = {.keyspace = shard->keyspace,
                                            .slot = shard->slot,
                                            .applied = shard->applied,
                                            .durable = shard->durable,
                                            .committed = shard->committed,
                                            .round = round,
                                            .has_gap = has_gap}};
    if (shard->set->primary != NODE_NONE)
        agreement_send(replication->local->agreement, effects, shard->set->primary, &message);
}

void replica_acknowledge(struct replication *replication, struct effects *effects,
                         const struct shard *shard)
{
    send_ack(replication, effects, shard, false, 0);
}

void replica_report_gap(struct replication *replication, struct effects *effects,
                        const struct shard *shard, uint64_t round)
{
    send_ack(replication, effects, shard, true, round);
}

// Returns the shard if this node replicates it and `from` is its primary.
static struct shard *followed_shard(struct replication *replication, node_id from,
                                    uint64_t keyspace, uint64_t slot)
{
    struct shard *shard = shard_of_message(replication, keyspace, slot);
    return shard != NULL && !shard->is_primary && shard->set->primary == from &&
                   node_set_has(shard->set->in_sync | shard->set->joining, replication->local->self)
               ? shard
               : NULL;
}

static bool is_well_formed(struct progress_hook *progress, const struct shard *shard,
                           const struct message_batch *batch)
{
    struct cursor writes = cursor_of(batch->writes);
    struct cursor receipts = cursor_of(batch->receipts);
    struct txn_write write;
    struct receipt_data receipt;
    while (cursor_left(&writes) > 0 && tail_decode_write(&writes, &write)) {
        progress_count(progress);
        writes.failed |= !shard_has(shard, write.name);
    }
    while (cursor_left(&receipts) > 0 && receipt_decode(&receipts, &receipt))
        receipts.failed |= receipt.keyspace != shard->keyspace ||
                           map_keyspace_slot(shard->placement, receipt.slot) != shard->set;
    return !writes.failed && !receipts.failed;
}

static void apply(struct replication *replication, struct effects *effects, struct shard *shard,
                  const struct message_batch *batch)
{
    CHECK(batch->last > shard->applied && (batch->first <= shard->applied + 1 || !RULE(NO_GAPS)));
    // Each write in the message describes the record that it replaces. An in-sync replica that
    // receives exactly one new batch has the same previous state as the primary. It can therefore
    // use those descriptions instead of reading the old records from its store.
    bool trusts_former = batch->first == batch->last && batch->last > 1 &&
                         node_set_has(shard->set->in_sync, replication->local->self);
    struct cursor in = cursor_of(batch->writes);
    struct txn_write write;
    struct receipt_data data;
    while (cursor_left(&in) > 0 && tail_decode_write(&in, &write)) {
        struct tail_entry *old = tail_find(&replication->storage->tail, write.name);
        if (old != NULL && !old->is_committed &&
            stamp_compare(old->write.record.stamp, write.record.stamp) == 0)
            continue;
        if (!trusts_former)
            write.former = tail_former(&replication->storage->tail, old, write.name);
        shard_store(replication, effects, shard,
                    shard_add(replication, shard, old, &write, batch->last));
    }
    struct list *before = shard->receipts.previous;
    for (in = cursor_of(batch->receipts); cursor_left(&in) > 0 && receipt_decode(&in, &data);)
        shard_add_receipt(replication, shard, &data, batch->last);
    shard_finish_batch(replication, effects, shard, batch->last, true, before->next);
}

// Applies the primary's announcement that all batches up to `committed` are committed. It is
// ignored if this node lacks those batches. The exception is batch 1, which the primary commits
// without acknowledgments if it is empty.
static void take_commit(struct replication *replication, struct effects *effects,
                        struct shard *shard, uint64_t committed)
{
    if (committed > shard->committed && (committed <= shard->applied || committed == 1))
        shard_commit(replication, effects, shard, committed);
}

// Returns whether the store can take the batch. If not, the batch counts as lost (rule 12).
static bool check_room(const struct storage *storage, struct shard *shard,
                       const struct message_batch *batch)
{
    uint64_t growth = batch_room_suffices(storage, batch->writes.length)
                          ? 0
                          : batch_room_growth(storage, batch->writes);
    shard->refused_bytes = batch_room_suffices(storage, growth) ? 0 : growth;
    return shard->refused_bytes == 0;
}

void replica_on_batch(struct replication *replication, struct effects *effects, node_id from,
                      const struct message_batch *batch)
{
    struct shard *shard = followed_shard(replication, from, batch->keyspace, batch->slot);
    if (shard == NULL)
        return;
    bool is_probe = batch->first > batch->last;
    bool has_gap = batch->first > shard->applied + 1 && (is_probe || RULE(NO_GAPS));
    bool applies = !has_gap && !is_probe && batch->last > shard->applied &&
                   is_well_formed(replication->local->progress, shard, batch) &&
                   check_room(replication->storage, shard, batch);
    take_commit(replication, effects, shard, batch->committed);
    if (applies)
        apply(replication, effects, shard, batch);
    if (applies && batch->last <= shard->committed)
        shard_commit(replication, effects, shard, shard->committed);
    // Asking again for a batch that does not fit would hide that this node is stuck, because the
    // primary does not count the time of a transfer.
    if (!applies)
        send_ack(replication, effects, shard,
                 has_gap && batch_room_suffices(replication->storage, shard->refused_bytes),
                 batch->round);
}

void replica_on_commit(struct replication *replication, struct effects *effects, node_id from,
                       const struct message_batch_commit *commit)
{
    struct shard *shard = followed_shard(replication, from, commit->keyspace, commit->slot);
    if (shard != NULL)
        take_commit(replication, effects, shard, commit->committed);
}
