#include "core/strong/strong.h"

#include "base/check.h"
#include "core/strong/execute.h"
#include "core/strong/failover.h"
#include "core/strong/housekeeping.h"
#include "core/strong/key_counts.h"
#include "core/strong/key_index.h"
#include "core/strong/learner.h"
#include "core/strong/legacy/legacy.h"
#include "core/strong/primary.h"
#include "core/strong/replica.h"
#include "core/strong/strong_parts.h"
#include "core/strong/sync_range.h"
#include "core/strong/sync_source.h"

#include <stdlib.h>

enum { SETTLE_US_MAX = 150 * 1000, SETTLE_ASK_US = 10 * 1000, SCRATCH_KEPT_BYTES = 1 << 20 };

// --- start

enum err strong_init(struct strong *strong, const struct agreement *agreement,
                     const struct store *data, uint64_t seed, uint64_t now_us)
{
    memset(strong, 0, sizeof *strong);
    strong->agreement = agreement;
    strong->data = data;
    rng_init(&strong->rng, seed);
    txn_init(&strong->txn);
    tail_init(&strong->tail, data);
    intents_init(&strong->intents);
    receipts_init(&strong->receipts);
    shards_init(&strong->shards);
    waiting_init(&strong->waiting);
    list_init(&strong->key_counts);
    list_init(&strong->index_scans);
    buf_init(&strong->scratch, MEMBER_MESSAGE_BYTES_MAX);
    strong->housekeeping = housekeeping_new();
    strong->learner = learner_new();
    strong->sync_range_items = SYNC_RANGE_ITEMS;
    strong->clears = true;
    strong->is_sharded = cluster_map_speaks(&agreement->map, LEVEL_SHARDS);
    enum err error = strong->is_sharded ? ERR_OK : legacy_init(strong, now_us);
    if (error == ERR_OK)
        error = expiries_init(&strong->expiries, data);
    if (error == ERR_OK)
        error = sweep_load(strong);
    if (error == ERR_OK)
        error = key_counts_load(strong);
    // The stored cluster map can be older than the data, so new write intents are always loaded.
    return error != ERR_OK ? error
                           : intents_load(&strong->intents, &strong->tail, strong->is_sharded,
                                          receipts_load, &strong->receipts);
}

void strong_release(struct strong *strong)
{
    if (!strong->is_sharded)
        legacy_release(strong);
    waiting_abandon_held(strong, NULL);
    waiting_release(&strong->waiting);
    sync_source_release(strong);
    shards_discard(strong);
    learner_free(strong->learner);
    housekeeping_free(strong->housekeeping);
    key_counts_release(strong);
    key_index_release(strong);
    free(strong->prefix_job);
    promotions_release(&strong->promotions);
    receipts_release(&strong->receipts);
    intents_release(&strong->intents);
    tail_release(&strong->tail);
    txn_release(&strong->txn);
    buf_release(&strong->scratch);
    slot_pasts_release(&strong->pasts);
    recent_release(&strong->commits);
}

// --- a new map

// The slots of a keyspace that this node may have data of. Before the first map after a start: all,
// for there may be leftovers that were not swept.
static struct holding *holding_of(struct strong *strong, uint32_t keyspace)
{
    unsigned at = 0;
    while (at < strong->holding_count && strong->holdings[at].keyspace != keyspace)
        at++;
    if (at == strong->holding_count) {
        CHECK(at < KEYSPACES_MAX);
        strong->holdings[at].keyspace = keyspace;
        memset(&strong->holdings[at].slots, 0xff, sizeof strong->holdings[at].slots);
        strong->holding_count++;
    }
    return &strong->holdings[at];
}

// Data of slots that this node holds no more, by the newest map, is to be swept.
static void sweep_keyspace_on_map(struct strong *strong, const struct map_keyspace *keyspace)
{
    struct holding *holding = holding_of(strong, keyspace->keyspace.id);
    for (unsigned slot = 0; slot < SLOTS; slot++) {
        const struct replica_set *set = map_keyspace_slot(keyspace, (uint16_t)slot);
        bool holds = node_set_has(set->in_sync | set->joining | set->target, strong->self);
        bool held = slot_set_has(&holding->slots, slot);
        if (holds == held)
            continue;
        if (holds) {
            slot_set_add(&holding->slots, slot);
        } else {
            sweep_add(strong, holding->keyspace, slot);
            slot_set_remove(&holding->slots, slot);
        }
    }
}

static void sweep_on_map(struct strong *strong)
{
    const struct cluster_map *map = &strong->agreement->map;
    unsigned kept = 0;
    for (unsigned i = 0; i < strong->holding_count; i++)
        if (cluster_map_keyspace(map, strong->holdings[i].keyspace) != NULL)
            strong->holdings[kept++] = strong->holdings[i];
    strong->holding_count = kept;
    kept = 0;
    for (unsigned i = 0; i < strong->sweep_count; i++)
        if (cluster_map_keyspace(map, strong->sweeps[i].keyspace) != NULL)
            strong->sweeps[kept++] = strong->sweeps[i];
    strong->sweep_count = kept;
    for (unsigned i = 0; i < map->keyspace_count; i++)
        sweep_keyspace_on_map(strong, &map->keyspaces[i]);
}

// The open batches are written as if they had been sealed just before the new map arrived. The held
// requests are retried by their gateways, and find their receipts.
static void end_epoch(struct strong *strong, struct effects *effects)
{
    struct list *all = &strong->shards.all;
    for (struct list *link = all->next; link != all; link = link->next)
        primary_seal(strong, effects, LIST_ITEM(link, struct shard, link));
    waiting_abandon_held(strong, effects);
    shards_discard(strong);
}

static void place_records(struct strong *strong, struct effects *effects)
{
    if (strong->is_sharded)
        shards_place(strong, effects);
    else if (cluster_map_speaks(&strong->agreement->map, LEVEL_SHARDS))
        legacy_upgrade(strong, effects);
    else
        legacy_revise(strong, effects);
}

static void begin_epoch(struct strong *strong, struct effects *effects)
{
    strong->sweep_next.length = 0;
    housekeeping_on_map(strong);
    sync_source_on_map(strong);
    learner_on_map(strong, effects);
    failover_begin(strong, effects);
    execute_unblock_all(strong);
    execute_waiting(strong, effects);
}

void strong_on_map(struct strong *strong, struct effects *effects)
{
    const struct cluster_map *map = &strong->agreement->map;
    const struct identity *identity = &strong->agreement->identity;
    const struct map_node *node = cluster_map_node_of_store(map, identity->store_id);
    bool named = node != NULL && node->incarnation == identity->incarnation;
    end_epoch(strong, effects);
    strong->self = named ? node->id : NODE_NONE;
    strong->live = named && node->state == NODE_UP && !strong->failed;
    strong->sequence = 0;
    strong->stuck = 0;
    strong->settle_us = 0;
    strong->ready = false;
    follow_on_map(strong);
    slot_pasts_on_map(&strong->pasts, map, strong->live ? strong->self : NODE_NONE);
    wants_clear(&strong->wants);
    promotion_on_map(strong);
    place_records(strong, effects);
    if (named)
        sweep_on_map(strong);
    if (named && !strong->failed) {
        prefix_on_map(strong, effects, node->id);
        expiries_on_map(&strong->expiries, map);
        if (strong->is_sharded) {
            key_counts_on_map(strong, effects);
            key_index_on_map(strong, effects);
        }
    }
    if (strong->sweep_count > 0)
        strong->sweep_token = effects_token(effects, EFFECT_DATA);
    if (strong->is_sharded)
        begin_epoch(strong, effects);
    else
        legacy_begin_epoch(strong, effects);
    strong->wants_changed = true;
    clear_on_map(strong, effects);
}

void strong_on_room(struct strong *strong, node_id member, bool full)
{
    strong->full &= ~node_bit(member);
    strong->full |= full ? node_bit(member) : 0;
}

void strong_on_data_failed(struct strong *strong, struct effects *effects)
{
    strong->failed = true;
    strong_on_map(strong, effects);
}

// --- requests

void strong_request(struct strong *strong, struct effects *effects, uint64_t handle,
                    const struct request *request)
{
    if (strong->is_sharded)
        execute_request(strong, effects, handle, request);
    else
        legacy_request(strong, effects, handle, request);
}

bool strong_withdraw(struct strong *strong, uint64_t handle)
{
    struct queued_request *waiter = waiting_find(&strong->waiting, handle);
    if (waiter != NULL)
        waiting_remove(&strong->waiting, waiter);
    return waiter != NULL;
}

void strong_give_back(struct strong *strong, struct effects *effects)
{
    if (strong->is_sharded)
        execute_give_back(strong, effects);
    else
        legacy_give_back(strong, effects);
}

void strong_on_open_requests(struct strong *strong, struct effects *effects, struct gateway gateway,
                             const struct message_requests_open *report)
{
    receipts_on_report(&strong->receipts, effects, gateway, report);
}

// --- messages, completions, time

static void route(struct strong *strong, struct effects *effects, node_id from,
                  const struct message *message)
{
    switch (message->kind) {
    case MESSAGE_BATCH:
        replica_on_batch(strong, effects, from, &message->batch);
        break;
    case MESSAGE_BATCH_ACK:
        primary_on_batch_ack(strong, effects, from, &message->batch_ack);
        break;
    case MESSAGE_BATCH_COMMIT:
        replica_on_commit(strong, effects, from, &message->batch_commit);
        break;
    case MESSAGE_TAIL_WANT:
        failover_on_tail_want(strong, effects, from);
        break;
    case MESSAGE_TAIL:
        failover_on_tail(strong, effects, from, &message->tail);
        break;
    case MESSAGE_RANGE_OPEN:
        sync_source_on_open(strong, effects, from, &message->range_open);
        break;
    case MESSAGE_RANGE_SYMBOLS:
        learner_on_symbols(strong, effects, from, &message->range_symbols);
        break;
    case MESSAGE_RANGE_MORE:
        sync_source_on_more(strong, effects, from, &message->range_more);
        break;
    case MESSAGE_RANGE_FETCH:
        sync_source_on_fetch(strong, effects, from, &message->range_fetch);
        break;
    case MESSAGE_RANGE_RECORDS:
        learner_on_records(strong, effects, from, &message->range_records);
        break;
    default:
        break;
    }
}

void strong_on_message(struct strong *strong, struct effects *effects, node_id from,
                       const struct message *message)
{
    if (!strong->is_sharded) {
        legacy_on_message(strong, effects, from, message);
        return;
    }
    route(strong, effects, from, message);
    execute_waiting(strong, effects);
}

void strong_on_durable(struct strong *strong, struct effects *effects, uint64_t token)
{
    struct list *active = &strong->shards.active;
    strong->durable_token = token;
    strong->acked_us[strong->self] = effects->now_us;
    if (!strong->is_sharded) {
        legacy_on_durable(strong, effects, token);
        return;
    }
    tail_on_durable(&strong->tail, token);
    for (struct list *link = active->next; link != active; link = link->next) {
        struct shard *shard = LIST_ITEM(link, struct shard, active_link);
        if (!shard_update_durable(strong, shard))
            continue;
        if (shard->is_primary)
            primary_advance(strong, effects, shard);
        else
            replica_acknowledge(strong, effects, shard);
    }
    learner_on_durable(strong, effects);
    execute_waiting(strong, effects);
}

void strong_end_loop_turn(struct strong *strong, struct effects *effects)
{
    struct list *active = &strong->shards.active;
    struct list *next;
    for (struct list *link = active->next; link != active; link = next) {
        struct shard *shard = LIST_ITEM(link, struct shard, active_link);
        next = link->next;
        if (shard->is_primary)
            primary_end_turn(strong, effects, shard);
        if (list_empty(&shard->entries) && list_empty(&shard->batches))
            list_remove(link);
    }
    strong->shards.has_turn_work = false;
    housekeeping_schedule(strong, effects);
}

void strong_end_store_batch(struct strong *strong, struct effects *effects)
{
    key_counts_save(strong, effects);
}

static void tick_shards(struct strong *strong, struct effects *effects)
{
    struct list *active = &strong->shards.active;
    for (struct list *link = active->next; link != active; link = link->next) {
        struct shard *shard = LIST_ITEM(link, struct shard, active_link);
        if (list_empty(&shard->batches))
            continue;
        if (effects->now_us >= shard->touched_us + SHARD_PROBE_US) {
            shard->touched_us = effects->now_us;
            if (shard->is_primary)
                primary_on_timeout(strong, effects, shard);
            else
                replica_acknowledge(strong, effects, shard);
        }
        effects_wake(effects, shard->touched_us + SHARD_PROBE_US);
    }
}

static void tick_sharded(struct strong *strong, struct effects *effects)
{
    uint32_t keyspace;
    failover_tick(strong, effects);
    tick_shards(strong, effects);
    receipts_tick(&strong->receipts, effects, strong->agreement);
    learner_tick(strong, effects);
    if (key_counts_find_scan(strong, &keyspace)) {
        primary_send_open_batches(strong, effects, keyspace);
        key_counts_scan(strong, effects, keyspace);
    }
    if (key_index_find_scan(strong, &keyspace)) {
        primary_send_open_batches(strong, effects, keyspace);
        key_index_scan(strong, effects, keyspace);
    }
    housekeeping_tick(strong, effects);
    execute_tick(strong, effects);
    execute_waiting(strong, effects);
    strong_end_loop_turn(strong, effects);
    if (strong->scratch.capacity > SCRATCH_KEPT_BYTES)
        buf_release(&strong->scratch);
}

void strong_tick(struct strong *strong, struct effects *effects)
{
    stuck_look(strong, effects, effects->now_us);
    if (strong->is_sharded)
        tick_sharded(strong, effects);
    else
        legacy_tick(strong, effects);
    prefix_tick(strong, effects);
    sweep_tick(strong, effects);
    clear_tick(strong, effects);
    strong_invariants(strong);
}

// --- draining before a planned stop (rule 34)

void strong_settle(struct strong *strong, uint64_t now_us)
{
    if (strong->settle_us != 0)
        return;
    strong->settle_us = now_us;
    strong->settle_sent_us = 0;
    strong->settle_wanted = strong_peers(strong);
}

bool strong_has_settled(struct strong *strong, struct effects *effects)
{
    uint64_t end_us =
        strong->settle_us + cluster_map_paced_us(&strong->agreement->map, SETTLE_US_MAX);
    if (strong->settle_us == 0)
        return false;
    if (!strong->live || effects->now_us >= end_us)
        return true;
    bool may_ask =
        strong->ready && strong_has_finished_writes(strong) &&
        (strong->settle_sent_us == 0 || effects->now_us >= strong->settle_sent_us + SETTLE_ASK_US);
    if (may_ask)
        strong->settle_sent_us = effects->now_us;
    effects_wake(effects, effects->now_us + SETTLE_ASK_US);
    return strong->is_sharded ? failover_is_drained(strong, effects, may_ask)
                              : legacy_is_drained(strong, effects, may_ask);
}

// --- status

size_t strong_in_flight(const struct strong *strong)
{
    return strong->is_sharded ? strong->tail.uncommitted
                              : strong->flights.table.count - strong->flights.kept_count;
}

bool strong_has_finished_writes(const struct strong *strong)
{
    const struct list *active = &strong->shards.active;
    for (const struct list *link = active->next; link != active; link = link->next) {
        const struct shard *shard = LIST_ITEM(link, const struct shard, active_link);
        if (shard->is_primary && strong->ready && !list_empty(&shard->entries))
            return false;
    }
    return strong->is_sharded || strong->ordered_count == 0;
}

void strong_wants(const struct strong *strong, struct wants *out)
{
    for (unsigned i = 0; i < strong->wants.shrink_count; i++)
        wants_add_shrink(out, strong->wants.shrinks[i].keyspace, &strong->wants.shrinks[i].slots);
    out->bump |= strong_needs_new_epoch(strong);
    wants_add_stuck(out, strong->self, strong->stuck);
    if (strong->is_sharded)
        housekeeping_wants(strong, out);
    else
        legacy_wants(strong, out);
    promotion_wants(strong, out);
}

void strong_invariants(const struct strong *strong)
{
    const struct list *active = &strong->shards.active;
    CHECK(!strong->live || strong->self != NODE_NONE);
    CHECK(!strong->ready || strong->live);
    CHECK(!strong->ready || strong->takeover_wanted == 0);
    if (!strong->is_sharded)
        legacy_invariants(strong);
    CHECK(!strong->live || !strong->is_sharded || list_empty(&strong->tail.unplaced));
    for (const struct list *link = active->next; link != active; link = link->next) {
        const struct shard *shard = LIST_ITEM(link, const struct shard, active_link);
        CHECK(shard->durable <= shard->applied);
        CHECK(shard->committed <= shard->applied || shard->committed == 1);
        CHECK(shard_newest_batch(shard) <= shard->applied + 1);
    }
}
