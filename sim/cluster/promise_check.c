#include "sim/cluster/promise_check.h"

#include "core/map/map_step.h"
#include "core/strong/strong_state.h"
#include "sim/cluster/cluster_sim.h"
#include "sim/cluster/lag_check.h"

// --- replication

// Returns NULL if the node has changed its map since it queued the message.
static const struct shard *find_shard(const struct sim_node *node, const struct message *message,
                                      uint64_t keyspace, uint64_t slot)
{
    if (message->epoch != host_map(node->host)->epoch)
        return NULL;
    return shard_find(&host_strong(node->host)->replication, (uint32_t)keyspace, (unsigned)slot);
}

static bool has_write(const struct pairs *records, const struct txn_write *write)
{
    const struct pair *pair = pairs_find(records, write->name);
    struct record record;
    if (pair == NULL)
        return write->record.dead;
    return record_decode(pair->value, &record) == ERR_OK &&
           stamp_compare(record.stamp, write->record.stamp) == 0;
}

// Rule 26. A receipt's note is in the same store batch as its writes. The node's own requests need
// none, because they end with its process.
static bool has_receipts(const struct sim_node *node, const struct shard *shard, uint64_t durable)
{
    for (struct list *link = shard->receipts.next; link != &shard->receipts; link = link->next) {
        const struct receipt *receipt = LIST_ITEM(link, struct receipt, link);
        if (receipt->batch == durable && durable > shard->committed && receipt->note == NULL &&
            receipt->data.gateway.store_id != node->store_id)
            return false;
    }
    return true;
}

// The shard's queue names the writes of each uncommitted batch that no later one has replaced.
static bool has_writes(const struct sim_node *node, const struct shard *shard,
                       const struct pairs *records, uint64_t last_batch)
{
    const struct list *entries = &shard->queue.entries;
    for (struct list *link = entries->next; link != entries; link = link->next) {
        const struct tail_entry *entry = LIST_ITEM(link, struct tail_entry, link);
        if (entry->batch <= last_batch && !has_write(records, &entry->write) &&
            pairs_find(store_sim_altered(node->data), entry->write.name) == NULL)
            return false;
    }
    return true;
}

static bool has_batches(const struct sim_node *node, const struct message *message)
{
    const struct message_batch_ack *ack = &message->batch_ack;
    const struct shard *shard = find_shard(node, message, ack->keyspace, ack->slot);
    return shard == NULL ||
           (has_writes(node, shard, store_sim_durable(node->data, STORE_RECORDS), ack->durable) &&
            has_receipts(node, shard, ack->durable));
}

// Rule 82. What a store shows is in its WAL.
static bool has_logged(const struct sim_node *node, const struct message *message)
{
    const struct message_batch_logged *ack = &message->batch_logged;
    const struct shard *shard = find_shard(node, message, ack->keyspace, ack->slot);
    return lag_check_note(node).length > 0 &&
           (shard == NULL ||
            has_writes(node, shard, store_sim_visible(node->data, STORE_RECORDS), ack->logged));
}

static bool has_token(const struct pairs *meta, const struct message *message, uint64_t token)
{
    struct watermark stored = disks_watermark(*meta);
    return token == 0 || (stored.incarnation == message->from_incarnation && stored.token >= token);
}

static bool has_barrier(const struct sim_node *node, const struct message *message)
{
    const struct shard *shard = find_shard(node, message, message->barrier.keyspace, 0);
    return shard == NULL || shard->barrier.batch > message->barrier.batch ||
           has_token(store_sim_synced(node->data, STORE_META), message, shard->barrier.token);
}

// --- the cluster map

// Pings are frequent and decoding a map is slow, so each claim is checked only once.
static bool has_watermark(struct sim_node *node, const struct message *message)
{
    struct watermark last = node->announced;
    node->announced =
        (struct watermark){message->from_incarnation, message->durable, message->ping.kept};
    return (message->ping.kept == last.epoch || disks_epoch(node) >= message->ping.kept) &&
           (message->durable == last.token ||
            has_token(store_sim_durable(node->data, STORE_META), message, message->durable));
}

static bool has_ballot(const struct sim_node *node, const struct message *message,
                       struct ballot ballot)
{
    struct acceptor_state vote = disks_last_vote(node);
    if (vote.base_epoch != message->epoch)
        return disks_epoch(node) > message->epoch;
    return ballot_compare(message->kind == MESSAGE_PROMISE ? &vote.promised : &vote.accepted,
                          &ballot) >= 0;
}

// Rule 36: a confirmation claims that the disk is the one that the map has admitted, and that it
// has no lag note (rule 83).
static bool has_admitted_disk(const struct sim_node *node, const struct message *message)
{
    const struct cluster_map *map = host_map(node->host);
    const struct map_node *member = cluster_map_node_of_store(map, node->store_id);
    return message->epoch != map->epoch ||
           (member != NULL && member->incarnation == disks_incarnation(node) &&
            (member->state != NODE_UP || lag_check_note(node).length == 0));
}

void promise_check_turn(struct sim_node *node)
{
    const struct cluster_map *map = host_map(node->host);
    if (map == NULL)
        return;
    const struct agreement *agreement = host_agreement(node->host);
    struct cluster_map next;
    if (node->fence.epoch == map->epoch && ballot_equal(&node->fence.ballot, &agreement->accepted))
        return;
    node->fence = (struct accepted_fence){map->epoch, agreement->accepted, 0};
    cluster_map_init(&next);
    if (agreement->accepted.counter != 0 &&
        cluster_map_decode(buf_slice(&agreement->accepted_map), &next) == ERR_OK)
        node->fence.nodes =
            next.voters != map->voters ? ~(node_set)0 : map_step_restricted(map, &next);
    cluster_map_release(&next);
}

// Rules 8 and 9. A grant may precede an acceptance in the same turn, so only earlier ones count.
static bool grants_to_fenced_node(const struct sim_node *voter, uint64_t to,
                                  const struct message *message)
{
    if (message->kind != MESSAGE_LEASE || message->epoch != voter->fence.epoch ||
        !ballot_equal(&voter->fence.ballot, &host_agreement(voter->host)->accepted))
        return false;
    const struct map_node *holder = cluster_map_node_of_store(host_map(voter->host), to);
    return holder != NULL && node_set_has(voter->fence.nodes, holder->id);
}

static bool is_on_disk(struct sim_node *node, const struct message *message)
{
    const struct message_promise *promise = &message->promise;
    const struct message_accepted *vote = &message->accepted;
    switch (message->kind) {
    case MESSAGE_BATCH_ACK:
        return has_batches(node, message);
    case MESSAGE_BATCH_LOGGED:
        return has_logged(node, message);
    case MESSAGE_BARRIER:
        return has_barrier(node, message);
    case MESSAGE_PING:
        return has_watermark(node, message);
    case MESSAGE_PROMISE:
        return has_ballot(
            node, message,
            (struct ballot){promise->counter, promise->store_id, promise->incarnation});
    case MESSAGE_ACCEPTED:
        return has_ballot(node, message,
                          (struct ballot){vote->counter, vote->store_id, vote->incarnation});
    case MESSAGE_CONFIRM:
        return has_admitted_disk(node, message);
    default:
        return true;
    }
}

static const struct store_sim *find_disk(const void *context, uint64_t store_id)
{
    const struct sim_node *sender = context;
    const struct sim_node *node = cluster_sim_node_of_store(sender->cluster, store_id);
    return node != NULL ? node->data : NULL;
}

void promise_check_message(struct sim_node *sender, uint64_t to, const struct message *message)
{
    const struct voter_disks disks = {find_disk, sender};
    const char *problem =
        decision_check_message(&disks, sender->store_id, &sender->proposed, message);
    if (!is_on_disk(sender, message))
        problem = "its disk lacks what the message claims";
    if (grants_to_fenced_node(sender, to, message))
        problem = "it has accepted a map that fences the holder";
    if (problem != NULL)
        cluster_sim_violation(sender->cluster, "node %u sends %s, but %s", sender->index + 1,
                              message_name(message->kind), problem);
}
