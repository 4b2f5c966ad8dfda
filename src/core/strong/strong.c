#include "core/strong/strong_state.h"

#include "base/rule.h"
#include "core/strong/catch_up/learner.h"
#include "core/strong/catch_up/sync_source.h"
#include "core/strong/cleanup/clear.h"
#include "core/strong/cleanup/eviction.h"
#include "core/strong/cleanup/housekeeping.h"
#include "core/strong/cleanup/parting.h"
#include "core/strong/cleanup/sweep.h"
#include "core/strong/execution/execute.h"
#include "core/strong/execution/direct_read.h"
#include "core/strong/execution/reads.h"
#include "core/strong/replication/commits.h"
#include "core/strong/replication/continuation.h"
#include "core/strong/replication/early_ack.h"
#include "core/strong/replication/failover.h"
#include "core/strong/replication/follow.h"
#include "core/strong/replication/primary.h"
#include "core/strong/replication/replica.h"
#include "core/strong/storage/key_counts.h"
#include "core/strong/storage/key_index.h"
#include "core/strong/storage/lost_notes.h"
#include "core/strong/storage/prefix.h"
#include "core/strong/storage/prefix_answer.h"
#include "core/strong/catch_up/sync_session.h"
#include "core/strong/storage/damage.h"
#include "core/strong/storage/digest_notes.h"
#include "core/strong/storage/slot_check.h"

// --- start

enum err strong_init(struct strong *strong, const struct agreement *agreement,
                     const struct store *data, uint64_t seed)
{
    memory_account_init(&strong->default_account, 0);
    strong->local = (struct local_node){.agreement = agreement, .memory = &strong->default_account};
    strong->failed = false;
    enum err stored = storage_init(&strong->storage, &strong->local, data);
    enum err replicated = replication_init(&strong->replication, &strong->storage);
    catch_up_init(&strong->catch_up, &strong->replication, seed);
    repair_init(&strong->repair, &strong->catch_up);
    comparison_init(&strong->comparison, &strong->catch_up);
    salvage_init(&strong->salvage, &strong->replication);
    scrub_init(&strong->scrub, &strong->catch_up);
    listings_reset(&strong->listings, &strong->replication);
    execution_init(&strong->execution, &strong->listings, ~seed);
    cleanup_init(&strong->cleanup, &strong->execution, &strong->catch_up);
    return stored != ERR_OK ? stored : replicated;
}

enum claim strong_claim(const struct strong *strong)
{
    if (strong->replication.intents.names_damaged_record && RULE(DOUBT_TAIL))
        return CLAIM_SUSPECT;
    return strong->storage.lag_note.bytes.length > 0 ? CLAIM_SYNCED : CLAIM_WHOLE;
}

void strong_set_account(struct strong *strong, struct memory_account *account)
{
    strong->local.memory = account;
    strong->storage.snapshots.bytes_max = account->shares[SHARE_SNAPSHOT];
    strong->replication.receipts.bytes_max = account->shares[SHARE_RECEIPTS];
    strong->replication.journal.bytes_max = account->shares[SHARE_HISTORY];
}

void strong_measure_memory(const struct strong *strong)
{
    const struct replication *replication = &strong->replication;
    size_t *used = strong->local.memory->used;
    used[USE_WAITING] = strong->execution.waiting.bytes + replication->held_bytes;
    used[USE_READS] = strong->execution.claims.bytes + strong->storage.snapshots.bytes;
    used[USE_REPLICATION] = strong->storage.tail.bytes + replication->receipts.bytes +
                            replication->journal.bytes + replication->deferred_bytes +
                            replication->commits.bytes;
}

void strong_release(struct strong *strong)
{
    reads_release(&strong->execution);
    cleanup_release(&strong->cleanup);
    execution_release(&strong->execution);
    scrub_release(&strong->scrub);
    repair_release(&strong->repair);
    catch_up_release(&strong->catch_up);
    replication_release(&strong->replication);
    storage_release(&strong->storage);
}

// --- a new map

void strong_await_takeovers(struct strong *strong)
{
    strong->local.awaited_primaries = RULE(AWAIT_TAKEOVER) ? ~(node_set)0 : 0;
}

static void update_awaited(struct strong *strong, struct effects *effects)
{
    if (strong->local.awaited_primaries != 0 && strong->local.live)
        strong->local.awaited_primaries =
            failover_await_first_batches(&strong->replication, effects);
}

static void begin_epoch(struct strong *strong, struct effects *effects)
{
    strong->cleanup.is_sweeping = false;
    housekeeping_on_map(&strong->cleanup, effects->now_us);
    strong->execution.uses = key_uses_on_map(strong->execution.uses, &strong->local);
    quota_set_on_map(&strong->execution.quotas);
    eviction_on_map(&strong->cleanup);
    sync_sessions_on_map(&strong->catch_up);
    copy_space_continue(&strong->catch_up.space, &strong->storage, effects);
    learner_on_map(strong->catch_up.learner, effects);
    repair_on_map(&strong->repair);
    comparison_on_map(&strong->comparison);
    salvage_restart(&strong->salvage);
    scrub_on_map(&strong->scrub, effects);
    failover_begin(&strong->replication, effects);
    update_awaited(strong, effects);
    continuation_ask_again(&strong->replication, effects);
    execute_on_map(&strong->execution);
    execute_waiting(&strong->execution, effects);
}

void strong_on_map(struct strong *strong, struct effects *effects)
{
    const struct cluster_map *map = &strong->local.agreement->map;
    const struct identity *identity = &strong->local.agreement->identity;
    const struct map_node *node = cluster_map_node_of_store(map, identity->store_id);
    bool named = node != NULL && node->incarnation == identity->incarnation;
    bool is_live = named && node->state == NODE_UP && !strong->failed;
    execute_restart_reads(&strong->execution, effects);
    replication_end_epoch(&strong->replication, effects, is_live);
    strong->local.self = named ? node->id : NODE_NONE;
    strong->local.live = is_live;
    listings_reset(&strong->listings, &strong->replication);
    follow_on_map(&strong->replication);
    fanout_on_map(&strong->replication.fanout, effects);
    if (slot_pasts_on_map(&strong->storage.pasts, map, is_live ? strong->local.self : NODE_NONE))
        strong->dropped_epoch = map->epoch;
    promotion_on_map(&strong->catch_up);
    copy_space_on_map(&strong->catch_up.space, &strong->storage);
    if (named && !strong->failed)
        digests_on_map(&strong->storage);
    collection_cache_clear(&strong->storage.cache);
    damage_count(&strong->storage);
    lost_table_on_map(&strong->storage.integrity.lost, map);
    shards_place(&strong->replication, effects);
    journal_on_map(&strong->replication.journal, map);
    if (named)
        sweep_on_map(&strong->cleanup);
    if (named && !strong->failed) {
        strong->cleanup.clears |= prefix_on_map(&strong->storage, effects, node->id);
        early_ack_on_map(&strong->replication, effects);
        expiries_on_map(&strong->storage.expiries, map);
        key_counts_on_map(&strong->storage, effects);
        key_index_on_map(&strong->storage, effects);
    }
    if (strong->cleanup.sweep_count > 0)
        strong->cleanup.sweep_token = effects_token(effects, EFFECT_DATA);
    begin_epoch(strong, effects);
    strong->replication.wants_changed = true;
    clear_on_map(&strong->cleanup, effects);
}

void strong_on_room(struct strong *strong, node_id member, bool full)
{
    strong->execution.full &= ~node_bit(member);
    strong->execution.full |= full ? node_bit(member) : 0;
}

void strong_on_data_failed(struct strong *strong, struct effects *effects)
{
    strong->failed = true;
    strong_on_map(strong, effects);
}

// --- background work

// Damage can be found by code that has no effects to set the timer with.
static void wake_if_needed(struct strong *strong, struct effects *effects)
{
    if (strong->storage.needs_tick)
        effects_wake(effects, effects->now_us);
    strong->storage.needs_tick = false;
}

// Performs one step of each job that reads the store for a catch-up, a check or a repair.
static void continue_jobs(struct strong *strong, struct effects *effects)
{
    if (strong->failed)
        return;
    slot_checks_run(&strong->storage, effects);
    copy_space_continue(&strong->catch_up.space, &strong->storage, effects);
    learner_continue(strong->catch_up.learner, effects);
    repair_continue(&strong->repair, effects);
    salvage_continue(&strong->salvage, effects);
    scrub_continue(&strong->scrub, effects);
    comparison_continue(&strong->comparison, effects);
    sync_source_continue(&strong->catch_up, effects);
}

enum err strong_scrub(struct strong *strong, struct effects *effects)
{
    if (!strong->local.live)
        return ERR_UNAVAILABLE;
    scrub_start(&strong->scrub, effects);
    return ERR_OK;
}

void strong_check(struct strong *strong, struct effects *effects, uint32_t keyspace)
{
    struct digests *digests = digests_find(&strong->storage, keyspace);
    if (digests != NULL)
        slot_set_fill(&digests->to_check);
    effects_wake(effects, effects->now_us);
}

bool strong_is_checking(const struct strong *strong, uint32_t keyspace)
{
    const struct digests *digests = digests_find(&strong->storage, keyspace);
    struct slot_set all;
    slot_set_fill(&all);
    return digests != NULL && damage_awaits_check(&strong->storage, digests, &all);
}

const struct integrity *strong_integrity(const struct strong *strong)
{
    return &strong->storage.integrity;
}

bool strong_is_repairing(const struct strong *strong, uint32_t keyspace)
{
    return damage_blocks_scans(&strong->storage, keyspace);
}

bool strong_read_kept_copy(const struct strong *strong, struct slice name, struct record *out)
{
    struct readable_copy copy;
    if (!lost_notes_read_copy(&strong->storage, name, &copy))
        return false;
    *out = copy.record;
    return true;
}

const struct collection_cache *strong_cache(const struct strong *strong)
{
    return &strong->storage.cache;
}

struct background *strong_background(struct strong *strong)
{
    return &strong->storage.background;
}

// --- requests

void strong_request(struct strong *strong, struct effects *effects, uint64_t handle,
                    const struct request *request)
{
    execute_request(&strong->execution, effects, handle, request);
    wake_if_needed(strong, effects);
}

bool strong_read_now(struct strong *strong, const struct request *request, struct reply *reply)
{
    return direct_read_request(&strong->execution, request, reply);
}

bool strong_withdraw(struct strong *strong, uint64_t handle)
{
    return execute_withdraw(&strong->execution, handle);
}

void strong_on_fetched(struct strong *strong, struct effects *effects, uint64_t tag)
{
    struct background *background = &strong->storage.background;
    if (tag == URGENT_FETCH_TAG) {
        strong->storage.urgent.fetches_finished++;
        replica_on_fetched(&strong->replication, effects);
        housekeeping_on_fetched(&strong->cleanup, effects);
        execute_waiting(&strong->execution, effects);
    } else if (tag != OPTIONAL_FETCH_TAG) {
        execute_on_fetched(&strong->execution, effects, tag);
    } else if (++background->fetches_finished == background->fetches_started) {
        continue_jobs(strong, effects);
        execute_waiting(&strong->execution, effects);
    }
    wake_if_needed(strong, effects);
}

uint64_t strong_delayed_since_us(const struct strong *strong)
{
    return execute_delayed_since_us(&strong->execution);
}

void strong_give_back(struct strong *strong, struct effects *effects)
{
    execute_give_back(&strong->execution, effects);
}

void strong_on_open_requests(struct strong *strong, struct effects *effects, struct gateway gateway,
                             const struct message_requests_open *report)
{
    receipts_on_report(&strong->replication.receipts, effects, gateway, report);
}

// --- messages, completions, time

void strong_tell_prefix(struct strong *strong, struct effects *effects, uint64_t peer,
                        const struct message_prefix_want *want, bool is_intact)
{
    // A failed store would report no prefix, although it may have the longest after a restart.
    if (!strong->failed)
        prefix_answer_begin(&strong->storage, effects, peer, want, is_intact);
}

static void route_background(struct strong *strong, struct effects *effects, node_id from,
                             const struct message *message)
{
    switch (message->kind) {
    case MESSAGE_JOURNAL_WANT:
    case MESSAGE_DIGESTS_WANT:
    case MESSAGE_CHECK_WANT:
    case MESSAGE_SWEEP_WANT:
    case MESSAGE_RANGE_OPEN:
    case MESSAGE_RANGE_MORE:
    case MESSAGE_RANGE_FETCH:
        sync_source_on_message(&strong->catch_up, effects, from, message);
        break;
    case MESSAGE_JOURNAL:
    case MESSAGE_DIGESTS:
    case MESSAGE_CHECK:
    case MESSAGE_RANGE_SYMBOLS:
    case MESSAGE_RANGE_RECORDS:
        learner_on_message(strong->catch_up.learner, effects, from, message);
        repair_on_message(&strong->repair, effects, from, message);
        successor_check_on_message(&strong->cleanup.successor_check, effects, from, message);
        break;
    case MESSAGE_COPIES_WANT:
    case MESSAGE_COPIES:
        salvage_on_message(&strong->salvage, effects, from, message);
        break;
    case MESSAGE_COMPARE_WANT:
    case MESSAGE_COMPARE:
    case MESSAGE_COMPARED:
        comparison_on_message(&strong->comparison, effects, from, message);
        break;
    case MESSAGE_BARRIER_WANT:
    case MESSAGE_BARRIER:
        parting_on_message(&strong->cleanup, effects, from, message);
        break;
    case MESSAGE_COPY_SIZE_WANT:
    case MESSAGE_COPY_SIZE:
        copy_space_on_message(&strong->catch_up.space, &strong->storage, effects, from, message);
        break;
    case MESSAGE_PUBLISHED:
    case MESSAGE_PUBLISHED_ACK:
        fanout_on_message(&strong->replication.fanout, effects, from, message);
        break;
    case MESSAGE_KEYS_READ:
        key_uses_on_report(strong->execution.uses, &message->keys_read);
        break;
    case MESSAGE_CONGESTION:
        throttle_on_message(&strong->execution.throttle, effects, from, &message->congestion);
        break;
    case MESSAGE_KEYSPACE_SIZE:
        quota_set_on_report(&strong->execution.quotas, effects, from, &message->keyspace_size);
        break;
    default:
        break;
    }
}

static void route(struct strong *strong, struct effects *effects, node_id from,
                  const struct message *message)
{
    switch (message->kind) {
    case MESSAGE_BATCH:
        replica_on_batch(&strong->replication, effects, from, &message->batch);
        break;
    case MESSAGE_BATCH_ACK:
        primary_on_batch_ack(&strong->replication, effects, from, &message->batch_ack);
        break;
    case MESSAGE_BATCH_LOGGED:
        primary_on_batch_logged(&strong->replication, effects, from, &message->batch_logged);
        break;
    case MESSAGE_BATCH_COMMIT:
        replica_on_commit(&strong->replication, effects, from, &message->batch_commit);
        break;
    case MESSAGE_TAIL_WANT:
        failover_on_tail_want(&strong->replication, effects, from);
        break;
    case MESSAGE_TAIL:
        failover_on_tail(&strong->replication, effects, from, &message->tail);
        break;
    default:
        route_background(strong, effects, from, message);
    }
}

bool strong_admits_other_epoch(struct strong *strong, const struct message *message)
{
    return message->kind == MESSAGE_PUBLISHED || message->kind == MESSAGE_PUBLISHED_ACK ||
           continuation_admits(&strong->replication, message);
}

void strong_on_message(struct strong *strong, struct effects *effects, node_id from,
                       const struct message *message)
{
    route(strong, effects, from, message);
    update_awaited(strong, effects);
    execute_waiting(&strong->execution, effects);
    wake_if_needed(strong, effects);
}

void strong_on_durable(struct strong *strong, struct effects *effects, uint64_t token)
{
    strong->storage.durable_token = token;
    tail_on_durable(&strong->storage.tail, token, strong->storage.local->progress);
    key_uses_report(strong->execution.uses, effects); // in the packet of the acknowledgments
    replication_on_durable(&strong->replication, effects);
    learner_continue(strong->catch_up.learner, effects);
    repair_continue(&strong->repair, effects);
    execute_waiting(&strong->execution, effects);
    wake_if_needed(strong, effects);
}

void strong_on_logged(struct strong *strong, struct effects *effects, uint64_t token)
{
    early_ack_on_logged(&strong->replication, effects, token);
    execute_waiting(&strong->execution, effects);
    wake_if_needed(strong, effects);
}

bool strong_pause_early_acks(struct strong *strong, struct effects *effects)
{
    return early_ack_pause(&strong->replication, effects);
}

void strong_end_loop_turn(struct strong *strong, struct effects *effects)
{
    quota_set_count(&strong->execution.quotas, effects->now_us);
    eviction_step(&strong->cleanup, effects);
    quota_set_report(&strong->execution.quotas, effects);
    replication_end_turn(&strong->replication, effects);
    throttle_end_turn(&strong->execution.throttle, effects);
    housekeeping_schedule(&strong->cleanup, effects);
}

bool strong_has_turn_work(const struct strong *strong)
{
    return strong->replication.shards.has_turn_work;
}

void strong_end_store_batch(struct strong *strong, struct effects *effects)
{
    key_counts_save(&strong->storage, effects);
    digest_notes_save(&strong->storage, effects);
}

void strong_tick(struct strong *strong, struct effects *effects)
{
    replication_tick(&strong->replication, effects);
    update_awaited(strong, effects);
    early_ack_tick(&strong->replication, effects);
    continue_jobs(strong, effects);
    key_counts_tick(&strong->storage, effects);
    key_index_tick(&strong->storage, effects);
    parting_tick(&strong->cleanup, effects);
    housekeeping_tick(&strong->cleanup, effects);
    key_uses_report(strong->execution.uses, effects);
    execute_tick(&strong->execution, effects);
    execute_waiting(&strong->execution, effects);
    execute_continue(&strong->execution, effects);
    strong_end_loop_turn(strong, effects);
    if (!strong->failed)
        prefix_answer_tick(&strong->storage, effects);
    sweep_tick(&strong->cleanup, effects);
    clear_tick(&strong->cleanup, effects);
    wake_if_needed(strong, effects);
    strong_invariants(strong);
}

// --- draining before a planned stop (rule 34)

void strong_settle(struct strong *strong, uint64_t now_us)
{
    if (strong->replication.settle_us != 0)
        return;
    strong->replication.settle_us = now_us;
    strong->replication.settle_sent_us = 0;
}

bool strong_has_settled(struct strong *strong, struct effects *effects)
{
    return replication_has_settled(&strong->replication, effects);
}

// --- status

size_t strong_in_flight(const struct strong *strong)
{
    return strong->storage.tail.uncommitted;
}

uint64_t strong_committed_us(const struct strong *strong, uint32_t keyspace, uint16_t slot)
{
    const struct shard *shard = shard_find(&strong->replication, keyspace, slot);
    return shard != NULL ? shard->committed_us : 0;
}

bool strong_has_finished_writes(const struct strong *strong)
{
    return replication_has_finished_writes(&strong->replication);
}

void strong_wants(const struct strong *strong, struct wants *out)
{
    for (unsigned i = 0; i < strong->replication.wants.shrink_count; i++)
        wants_add_shrink(out, strong->replication.wants.shrinks[i].keyspace,
                         &strong->replication.wants.shrinks[i].slots);
    out->bump |= shard_view_needs_new_epoch(&strong->execution);
    wants_add_stuck(out, strong->local.self, strong->replication.stuck);
    parting_wants(&strong->cleanup, out);
    promotion_wants(&strong->catch_up, out);
}

bool strong_was_dropped(const struct strong *strong)
{
    return strong->dropped_epoch == local_epoch(&strong->local);
}

bool strong_is_full(const struct strong *strong)
{
    return storage_is_full(&strong->storage);
}

bool strong_serves(const struct strong *strong, uint32_t keyspace, uint16_t slot)
{
    return local_serves(&strong->local, keyspace, slot);
}

bool strong_has_all(const struct strong *strong, uint32_t keyspace)
{
    return local_has_all(&strong->local, keyspace);
}

bool strong_is_primary(const struct strong *strong, uint32_t keyspace, uint16_t slot)
{
    return local_slot(&strong->local, keyspace, slot)->primary == strong->local.self;
}

bool strong_takes_groups(const struct strong *strong, uint32_t keyspace, uint16_t slot)
{
    const struct shard *shard = shard_find(&strong->replication, keyspace, slot);
    // A single write waits for its own fetch, but a long request may read on the event loop.
    return shard != NULL && shard_takes_writes(shard) &&
           !throttle_is_active(&strong->execution.throttle, shard) &&
           !store_may_miss(strong->storage.data);
}

bool strong_takes_writes(const struct strong *strong)
{
    return strong->local.live && !strong->replication.draining;
}

bool strong_is_resuming(const struct strong *strong)
{
    return strong->execution.is_resuming;
}

void strong_follow(struct strong *strong)
{
    commits_follow(&strong->replication.commits, strong->local.memory->shares[SHARE_HISTORY]);
}

const struct recent *strong_commits(const struct strong *strong)
{
    return &strong->replication.commits;
}

const struct inbox *strong_inbox(const struct strong *strong)
{
    return &strong->replication.fanout.inbox;
}

struct buf strong_take_messages(struct strong *strong)
{
    return inbox_take(&strong->replication.fanout.inbox);
}

bool strong_may_miss_messages(const struct strong *strong)
{
    return strong->replication.fanout.is_joining;
}

const struct executor *strong_executor(const struct strong *strong)
{
    return &strong->execution.executor;
}

uint64_t strong_expired_keys(const struct strong *strong)
{
    return strong->replication.expired_keys;
}

uint64_t strong_throttled_writes(const struct strong *strong)
{
    return strong->execution.throttle.delayed_writes;
}

uint64_t strong_evicted_keys(const struct strong *strong)
{
    return strong->replication.evicted_keys;
}

uint64_t strong_evictions(const struct strong *strong, uint32_t keyspace)
{
    const struct quota *quota = quota_set_find(&strong->execution.quotas, keyspace);
    return quota != NULL ? quota->evicted_keys : 0;
}

bool strong_keyspace_size(const struct strong *strong, uint32_t keyspace, uint64_t *out)
{
    return quota_set_keyspace_size(&strong->execution.quotas, keyspace, out);
}

node_set strong_full_members(const struct strong *strong)
{
    return (strong->execution.full & cluster_map_live(&strong->local.agreement->map)) |
           (strong_is_full(strong) ? node_bit(strong->local.self) : 0);
}

bool strong_is_bound_by_limit(const struct strong *strong, uint32_t keyspace)
{
    return quota_set_find_limited(&strong->execution.quotas, keyspace) != NULL &&
           strong_full_members(strong) == 0;
}

bool strong_is_over_limit(const struct strong *strong, uint32_t keyspace)
{
    const struct quota_set *quotas = &strong->execution.quotas;
    const struct quota *quota = quota_set_find_limited(quotas, keyspace);
    uint64_t bytes;
    if (quota == NULL || quota->slot_count > 0)
        return quota_verdict(quota) == QUOTA_REFUSES;
    return quota->policy == EVICT_NOTHING && quota_set_keyspace_size(quotas, keyspace, &bytes) &&
           bytes > quota->limit_bytes;
}

bool strong_count_keys(const struct strong *strong, uint32_t keyspace, uint64_t *out)
{
    struct key_count count;
    bool is_counted = key_counts_sum(&strong->storage, keyspace, NULL, &count);
    *out = count.keys;
    return is_counted;
}

const struct store *strong_data(const struct strong *strong)
{
    return strong->storage.data;
}

void strong_invariants(const struct strong *strong)
{
    replication_invariants(&strong->replication);
}
