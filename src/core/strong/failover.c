#include "core/strong/failover.h"

#include "base/rule.h"
#include "core/strong/primary.h"
#include "core/strong/replica.h"
#include "core/strong/strong_parts.h"

enum { ASK_AGAIN_US = 30 * 1000 };

// Returns the shard after `shard`, or the first one if `shard` is NULL. Returns NULL at the end.
static struct shard *next_shard(const struct strong *strong, const struct shard *shard)
{
    struct list *link = shard != NULL ? shard->link.next : strong->shards.all.next;
    return link != &strong->shards.all ? LIST_ITEM(link, struct shard, link) : NULL;
}

static void start_batches(struct strong *strong, struct effects *effects, struct shard *shard)
{
    if (list_empty(&shard->entries)) {
        shard->applied = shard->durable = 1;
        shard_commit(strong, effects, shard, 1);
        return;
    }
    shard_finish_batch(strong, effects, shard, 1, true, &shard->receipts);
    primary_send(strong, effects, shard, shard->followers);
    for (struct list *link = shard->entries.next; shard->has_down_member && link != &shard->entries;
         link = link->next)
        shard_want_shrink(strong, shard,
                          store_key_slot(LIST_ITEM(link, struct tail_entry, link)->write.name));
}

static void finish(struct strong *strong, struct effects *effects)
{
    for (struct shard *shard = NULL; (shard = next_shard(strong, shard)) != NULL;)
        if (shard->is_primary)
            start_batches(strong, effects, shard);
    strong->ready = true;
    strong->wants_changed = true;
    strong->waiting.may_proceed = true;
    effects_wake(effects, effects->now_us);
}

void failover_begin(struct strong *strong, struct effects *effects)
{
    strong->takeover_us = effects->now_us;
    strong->takeover_sent_us = 0;
    strong->takeover_wanted = strong->live && RULE(TAKEOVER) ? strong_peers(strong) : 0;
    if (!RULE(ASK_LEARNERS))
        strong->takeover_wanted &= ~strong_learners(strong);
    if (strong->live && strong->takeover_wanted == 0)
        finish(strong, effects);
    failover_tick(strong, effects);
}

void failover_tick(struct strong *strong, struct effects *effects)
{
    if (strong->takeover_wanted == 0)
        return;
    if (strong->takeover_sent_us == 0 ||
        effects->now_us >= strong->takeover_sent_us + ASK_AGAIN_US) {
        agreement_send_all(strong->agreement, effects, strong->takeover_wanted,
                           &(struct message){.kind = MESSAGE_TAIL_WANT});
        strong->takeover_sent_us = effects->now_us;
    }
    effects_wake(effects, strong->takeover_sent_us + ASK_AGAIN_US);
}

void failover_on_tail_want(struct strong *strong, struct effects *effects, node_id from)
{
    if (!strong->live ||
        parcels_has_kind(effects->parcels, strong_store(strong, from), MESSAGE_TAIL))
        return;
    struct buf *bytes = strong_scratch(strong);
    for (struct shard *shard = NULL; (shard = next_shard(strong, shard)) != NULL;)
        for (struct list *link = shard->receipts.next;
             shard->set->primary == from && link != &shard->receipts; link = link->next)
            receipt_encode(bytes, &LIST_ITEM(link, struct receipt, link)->data);
    size_t split = bytes->length;
    for (struct shard *shard = NULL; (shard = next_shard(strong, shard)) != NULL;)
        for (struct list *link = shard->entries.next;
             shard->set->primary == from && link != &shard->entries; link = link->next) {
            const struct tail_entry *entry = LIST_ITEM(link, struct tail_entry, link);
            tail_encode_write(bytes, &entry->write, entry->encoded);
        }
    struct cursor parts = cursor_of(buf_slice(bytes));
    struct message message = {.kind = MESSAGE_TAIL, .tail.receipts = cursor_bytes(&parts, split)};
    message.tail.writes = cursor_bytes(&parts, cursor_left(&parts));
    if (!bytes->overflown)
        agreement_send(strong->agreement, effects, from, &message);
}

static struct shard *own_shard(struct strong *strong, uint32_t keyspace, uint16_t slot)
{
    struct shard *shard = shard_of(strong, keyspace, slot);
    return shard != NULL && shard->is_primary ? shard : NULL;
}

static void merge_write(struct strong *strong, struct effects *effects, struct txn_write *write)
{
    struct shard *shard =
        own_shard(strong, store_key_keyspace(write->name), store_key_slot(write->name));
    if (shard == NULL)
        return;
    struct tail_entry *old = tail_find(&strong->tail, write->name);
    write->former = tail_former(&strong->tail, old, write->name);
    struct stamp own = old != NULL ? old->write.record.stamp : write->former.stamp;
    if (stamp_compare(write->record.stamp, own) > 0 &&
        (RULE(GREATEST_RECORD) || stamp_is_zero(own)))
        shard_store(strong, effects, shard, shard_add(strong, shard, old, write, 1));
}

static bool is_well_formed(const struct message_tail *tail)
{
    struct cursor writes = cursor_of(tail->writes);
    struct cursor receipts = cursor_of(tail->receipts);
    struct txn_write write;
    struct receipt_data receipt;
    while (cursor_left(&writes) > 0)
        (void)tail_decode_write(&writes, &write);
    while (cursor_left(&receipts) > 0)
        (void)receipt_decode(&receipts, &receipt);
    return !writes.failed && !receipts.failed;
}

static void merge_receipts(struct strong *strong, struct effects *effects, struct slice receipts)
{
    struct cursor in = cursor_of(receipts);
    struct receipt_data data;
    while (cursor_left(&in) > 0 && receipt_decode(&in, &data)) {
        struct shard *shard = own_shard(strong, data.keyspace, data.slot);
        if (shard != NULL)
            strong_add_receipt(strong, shard, &data, 1);
    }
    for (struct shard *shard = NULL; (shard = next_shard(strong, shard)) != NULL;)
        if (shard->is_primary)
            receipts_persist(&strong->intents, effects, strong_gateway(strong), &shard->receipts,
                             shard->receipts.next);
}

void failover_on_tail(struct strong *strong, struct effects *effects, node_id from,
                      const struct message_tail *tail)
{
    struct cursor in = cursor_of(tail->writes);
    struct txn_write write;
    if (!node_set_has(strong->takeover_wanted, from) || !is_well_formed(tail))
        return;
    while (cursor_left(&in) > 0 && tail_decode_write(&in, &write))
        merge_write(strong, effects, &write);
    merge_receipts(strong, effects, tail->receipts);
    for (struct shard *shard = NULL; (shard = next_shard(strong, shard)) != NULL;)
        if (shard->intent.length > 0)
            shard_finish_batch(strong, effects, shard, 1, false, &shard->receipts);
    strong->takeover_wanted &= ~node_bit(from);
    if (strong->takeover_wanted == 0)
        finish(strong, effects);
}

static node_set uninformed_followers(const struct shard *shard)
{
    node_set all = shard->followers;
    node_set found = 0;
    for (node_id id = node_set_first(all); id != NODE_NONE; id = node_set_after(all, id))
        found |= shard->progress[id].committed < shard->committed ? node_bit(id) : 0;
    return found;
}

bool failover_is_drained(struct strong *strong, struct effects *effects, bool may_ask)
{
    bool is_drained = strong->ready && strong->tail.uncommitted == 0;
    for (struct shard *shard = NULL; (shard = next_shard(strong, shard)) != NULL;) {
        node_set uninformed = shard->is_primary && strong->ready ? uninformed_followers(shard) : 0;
        is_drained = is_drained && uninformed == 0;
        if (may_ask && uninformed != 0)
            primary_probe(strong, effects, shard, uninformed);
        else if (may_ask && !shard->is_primary && !list_empty(&shard->entries))
            replica_acknowledge(strong, effects, shard);
    }
    return is_drained;
}
