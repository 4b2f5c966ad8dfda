#include "core/strong/shard.h"

#include "base/check.h"
#include "base/rule.h"
#include "core/strong/local_write.h"
#include "core/strong/strong_parts.h"
#include "core/txn/keys.h"
#include "core/txn/flush.h"

#include <stdlib.h>

enum { BUFFER_KEPT_BYTES = 64 << 10 };

void shards_init(struct shards *shards)
{
    *shards = (struct shards){.has_turn_work = false};
    list_init(&shards->all);
    list_init(&shards->active);
}

static void free_batch(struct shard_batch *batch)
{
    buf_release(&batch->commits);
    free(batch);
}

static void free_shard(struct strong *strong, struct shard *shard)
{
    struct list *link;
    CHECK(list_empty(&shard->held));
    while (!list_empty(&shard->entries))
        tail_place(&strong->tail, LIST_ITEM(shard->entries.next, struct tail_entry, link), NULL, 0);
    list_move_all(&strong->receipts.unplaced, &shard->receipts);
    while ((link = list_take_first(&shard->batches)) != NULL) {
        struct shard_batch *batch = LIST_ITEM(link, struct shard_batch, link);
        intents_add_stale(&strong->intents, batch->intent);
        free_batch(batch);
    }
    list_remove(&shard->active_link);
    buf_release(&shard->intent);
    buf_release(&shard->commits);
    free(shard->progress);
    free(shard);
}

void shards_discard(struct strong *strong)
{
    struct shards *shards = &strong->shards;
    struct list *link;
    while ((link = list_take_first(&shards->all)) != NULL)
        free_shard(strong, LIST_ITEM(link, struct shard, link));
    for (unsigned i = 0; i < KEYSPACES_MAX; i++) {
        free((void *)shards->by_set[i]);
        shards->by_set[i] = NULL;
    }
}

static void read_flush(struct strong *strong, struct shard *shard)
{
    struct store_key name;
    struct record record;
    flush_name(&name, shard->keyspace);
    const struct tail_entry *entry = tail_find(&strong->tail, store_key_slice(&name));
    bool exists = tail_read(&strong->tail, entry, store_key_slice(&name), &record) == ERR_OK;
    struct stamp flushed = exists ? flush_decode(&record) : (struct stamp){0};
    if (entry != NULL && !entry->is_committed && stamp_compare(flushed, shard->flushed) != 0)
        shard->flush_batch = entry->shard != NULL ? entry->batch : 1;
    shard->flushed = flushed;
}

static struct shard *new_shard(struct strong *strong, const struct map_keyspace *placement,
                               uint16_t slot)
{
    struct shard *shard = memory_zeroed(1, sizeof *shard);
    const struct replica_set *set = map_keyspace_slot(placement, slot);
    node_set live = cluster_map_live(&strong->agreement->map);
    node_set members = set->in_sync | set->joining;
    shard->keyspace = placement->keyspace.id;
    shard->slot = slot;
    shard->placement = placement;
    shard->set = set;
    shard->is_primary = strong_is_primary(strong, set);
    shard->followers = members & live & ~node_bit(strong->self);
    shard->has_down_member = (members & ~live) != 0 && RULE(WHOLE_LIST);
    shard->has_min_in_sync = node_set_count(set->in_sync & live) >= placement->keyspace.min_in_sync;
    shard->spanned = 1;
    if (shard->is_primary) {
        shard->progress = memory_zeroed(NODES_MAX + 1, sizeof *shard->progress);
        // Recovery at the start of the epoch found no uncommitted records in this shard, or it
        // would have created the shard. Batch 1 is therefore empty and counts as committed.
        if (strong->ready)
            shard->applied = shard->durable = shard->committed = shard->announced = 1;
    }
    list_init(&shard->active_link);
    list_init(&shard->entries);
    list_init(&shard->receipts);
    list_init(&shard->batches);
    list_init(&shard->held);
    buf_init(&shard->intent, MEMBER_MESSAGE_BYTES_MAX);
    buf_init(&shard->commits, MEMBER_MESSAGE_BYTES_MAX);
    list_append(&strong->shards.all, &shard->link);
    if (placement->keyspace.together)
        read_flush(strong, shard);
    return shard;
}

struct shard *shard_of(struct strong *strong, uint32_t keyspace, unsigned slot)
{
    const struct cluster_map *map = &strong->agreement->map;
    const struct map_keyspace *placement = cluster_map_keyspace(map, keyspace);
    if (placement == NULL || slot >= SLOTS)
        return NULL;
    struct shard ***by_set = &strong->shards.by_set[placement - map->keyspaces];
    if (*by_set == NULL)
        *by_set = (struct shard **)memory_zeroed(placement->set_count, sizeof(struct shard *));
    struct shard **shard = &(*by_set)[placement->set_of_slot[slot]];
    if (*shard == NULL)
        *shard = new_shard(strong, placement, (uint16_t)slot);
    return *shard;
}

struct shard *strong_message_shard(struct strong *strong, uint64_t keyspace, uint64_t slot)
{
    return strong->live && keyspace <= UINT32_MAX && slot < SLOTS
               ? shard_of(strong, (uint32_t)keyspace, (unsigned)slot)
               : NULL;
}

bool shard_has(const struct shard *shard, struct slice name)
{
    return store_key_keyspace(name) == shard->keyspace &&
           map_keyspace_slot(shard->placement, store_key_slot(name)) == shard->set;
}

uint64_t shard_newest_batch(const struct shard *shard)
{
    return list_empty(&shard->entries)
               ? 0
               : LIST_ITEM(shard->entries.previous, struct tail_entry, link)->batch;
}

void shard_activate(struct strong *strong, struct shard *shard)
{
    if (list_empty(&shard->active_link))
        list_append(&strong->shards.active, &shard->active_link);
    strong->shards.has_turn_work |= shard->is_primary;
}

// --- writing a batch

struct tail_entry *shard_add(struct strong *strong, struct shard *shard, struct tail_entry *old,
                             const struct txn_write *write, uint64_t number)
{
    struct tail_entry *entry = tail_put(&strong->tail, old, write);
    struct slice name = entry->write.name;
    entry->epoch = strong_epoch(strong);
    entry->token = UINT64_MAX;
    tail_place(&strong->tail, entry, shard, number);
    if (flush_is_name(name))
        read_flush(strong, shard);
    if (entry->write.record.dead)
        local_write_note_delete(strong, &entry->write);
    return entry;
}

static void add_to_batch(struct strong *strong, struct shard *shard, const struct tail_entry *entry)
{
    intents_append(&shard->intent, &entry->write);
    for (uint64_t events = entry->write.events; events != 0; events >>= 8)
        strong->expired_keys += (uint8_t)events == KEY_EVENT_EXPIRED;
    if (recent_is_followed(&strong->commits))
        follow_append(&shard->commits, &entry->write);
}

void shard_store(struct strong *strong, struct effects *effects, struct shard *shard,
                 struct tail_entry *entry)
{
    local_write_replicated(strong, effects, entry);
    add_to_batch(strong, shard, entry);
}

void strong_add_receipt(struct strong *strong, struct shard *shard, const struct receipt_data *data,
                        uint64_t batch)
{
    struct receipt *receipt = receipts_add(&strong->receipts, &shard->receipts, data);
    if (receipt == NULL)
        return;
    receipt->batch = batch;
    receipt->epoch = strong_epoch(strong);
}

void shard_finish_batch(struct strong *strong, struct effects *effects, struct shard *shard,
                        uint64_t number, bool is_complete, struct list *first_receipt)
{
    struct shard_batch *batch = memory_new(sizeof *batch);
    CHECK(!shard->intent.overflown);
    *batch = (struct shard_batch){
        .number = number,
        .is_complete = is_complete,
        .since_us = effects->now_us,
        .intent = intents_write(&strong->intents, effects, NOTE_INTENT, buf_slice(&shard->intent)),
        .commits = shard->commits};
    receipts_persist(&strong->intents, effects, strong_gateway(strong), &shard->receipts,
                     first_receipt);
    batch->token = effects_token(effects, EFFECT_DATA);
    buf_init(&shard->commits, MEMBER_MESSAGE_BYTES_MAX);
    if (shard->intent.capacity > BUFFER_KEPT_BYTES)
        buf_release(&shard->intent);
    buf_clear(&shard->intent);
    if (list_empty(&shard->batches))
        shard->touched_us = effects->now_us;
    list_append(&shard->batches, &batch->link);
    if (is_complete)
        shard->applied = number;
    shard_activate(strong, shard);
    effects_wake(effects, shard->touched_us + SHARD_PROBE_US);
}

// --- handling a new cluster map

// Returns the shard for an uncommitted record or saved reply that this process received in `epoch`.
// Returns NULL if the item must be dropped, because this node no longer replicates the slot or has
// started a new catch-up since then.
static struct shard *keeper_of(struct strong *strong, uint32_t keyspace, uint16_t slot,
                               uint64_t epoch)
{
    const struct replica_set *set = strong_slot(strong, keyspace, slot);
    if (set == NULL || !(node_set_has(set->in_sync, strong->self) ||
                         (node_set_has(set->joining, strong->self) && epoch >= set->join_epoch)))
        return NULL;
    return shard_of(strong, keyspace, slot);
}

static void place_entry(struct strong *strong, struct effects *effects, struct tail_entry *entry)
{
    struct slice name = entry->write.name;
    uint32_t keyspace = store_key_keyspace(name);
    if (entry->is_stored_tombstone && strong_slot(strong, keyspace, 0) != NULL)
        local_write_remove_tombstone(strong, effects, name, &entry->write.record);
    entry->is_stored_tombstone = false;
    struct shard *shard = keeper_of(strong, keyspace, store_key_slot(name), entry->epoch);
    if (shard == NULL) {
        tail_retire(&strong->tail, entry, strong->durable_token);
        return;
    }
    if (entry->write.record.dead)
        local_write_note_delete(strong, &entry->write);
    tail_place(&strong->tail, entry, shard, 1);
    add_to_batch(strong, shard, entry);
}

static void place_receipts(struct strong *strong, struct effects *effects)
{
    struct list dropped;
    struct list *link;
    list_init(&dropped);
    receipts_on_map(&strong->receipts, effects, &strong->agreement->map);
    while ((link = list_take_first(&strong->receipts.unplaced)) != NULL) {
        struct receipt *receipt = LIST_ITEM(link, struct receipt, link);
        struct shard *shard =
            keeper_of(strong, receipt->data.keyspace, receipt->data.slot, receipt->epoch);
        receipt->batch = 1;
        list_append(shard != NULL ? &shard->receipts : &dropped, link);
    }
    receipts_drop(&strong->receipts, &strong->intents, effects, &dropped);
}

void shards_place(struct strong *strong, struct effects *effects)
{
    const struct cluster_map *map = &strong->agreement->map;
    // Create the shard of each single-primary keyspace now. A local read needs the version of the
    // last FLUSHDB from the shard, and cannot create the shard itself.
    for (unsigned i = 0; i < map->keyspace_count; i++)
        if (map->keyspaces[i].keyspace.together)
            (void)shard_of(strong, map->keyspaces[i].keyspace.id, 0);
    if (!strong->live)
        return;
    intents_remove_stale(&strong->intents, effects);
    while (!list_empty(&strong->tail.unplaced))
        place_entry(strong, effects,
                    LIST_ITEM(strong->tail.unplaced.next, struct tail_entry, link));
    place_receipts(strong, effects);
    for (struct list *link = strong->shards.all.next; link != &strong->shards.all;
         link = link->next) {
        struct shard *shard = LIST_ITEM(link, struct shard, link);
        if (!list_empty(&shard->entries))
            shard_finish_batch(strong, effects, shard, 1, false, &shard->receipts);
    }
}

// --- committing

bool shard_update_durable(const struct strong *strong, struct shard *shard)
{
    uint64_t before = shard->durable;
    for (struct list *link = shard->batches.next; link != &shard->batches; link = link->next) {
        const struct shard_batch *batch = LIST_ITEM(link, struct shard_batch, link);
        if (batch->is_complete && batch->token <= strong->durable_token)
            shard->durable = batch->number;
    }
    return shard->durable != before;
}

void shard_commit(struct strong *strong, struct effects *effects, struct shard *shard,
                  uint64_t number)
{
    shard->committed = number > shard->committed ? number : shard->committed;
    while (!list_empty(&shard->entries)) {
        struct tail_entry *entry = LIST_ITEM(shard->entries.next, struct tail_entry, link);
        if (entry->batch > shard->committed &&
            (RULE(COMMIT_BY_BATCH) || shard->is_primary || number == 0))
            break;
        tail_retire(&strong->tail, entry, strong->durable_token);
    }
    while (!list_empty(&shard->batches) &&
           LIST_ITEM(shard->batches.next, struct shard_batch, link)->number <= shard->committed) {
        struct shard_batch *batch =
            LIST_ITEM(list_take_first(&shard->batches), struct shard_batch, link);
        intents_remove(effects, batch->intent);
        follow_publish(strong, buf_slice(&batch->commits));
        free_batch(batch);
        shard->touched_us = effects->now_us;
    }
    shard_activate(strong, shard);
    waiting_on_commit(strong, effects, shard);
}

void shard_want_shrink(struct strong *strong, const struct shard *shard, unsigned slot)
{
    struct slot_set slots;
    slot_set_clear(&slots);
    slot_set_add(&slots, slot);
    strong->wants_changed |= wants_add_shrink(&strong->wants, shard->keyspace, &slots);
}
