#include "core/strong/execution/quota.h"

#include "base/check.h"
#include "base/rule.h"
#include "core/strong/storage/slot_sizes.h"
#include "model/lock_value.h"

#include <stdlib.h>

enum {
    // Writes run ahead of eviction by at most this fraction of the allowance.
    SLACK_DIVISOR = 32,
    // A size is reported at once when it has changed by this fraction of the primary's share.
    REPORT_DIVISOR = 64,
    // A node that has not learned a new map yet drops the first reports, so they start frequent.
    REPORT_FIRST_US = 125 * 1000,
    REPORT_MAX_US = 2 * 1000 * 1000
};

static struct quota *quota_of(struct list *link)
{
    return LIST_ITEM(link, struct quota, link);
}

static struct quota *find_quota(const struct list *all, uint32_t keyspace)
{
    for (struct list *link = all->next; link != all; link = link->next)
        if (quota_of(link)->keyspace == keyspace)
            return quota_of(link);
    return NULL;
}

struct quota *quota_set_find_limited(const struct quota_set *quotas, uint32_t keyspace)
{
    return find_quota(&quotas->limited, keyspace);
}

struct quota *quota_set_find(const struct quota_set *quotas, uint32_t keyspace)
{
    struct quota *quota = find_quota(&quotas->limited, keyspace);
    return quota != NULL ? quota : find_quota(&quotas->unlimited, keyspace);
}

void quota_set_init(struct quota_set *quotas, const struct replication *replication)
{
    quotas->replication = replication;
    list_init(&quotas->limited);
    list_init(&quotas->unlimited);
}

static void free_all(struct list *all)
{
    for (struct list *link; (link = list_take_first(all)) != NULL;)
        free(quota_of(link));
}

void quota_set_release(struct quota_set *quotas)
{
    free_all(&quotas->limited);
    free_all(&quotas->unlimited);
}

// --- the limit

static int64_t share_bytes(const struct quota *quota)
{
    _Static_assert(SIZE_LIMIT_BYTES_MAX <= UINT64_MAX / SLOTS, "the product fits");
    return (int64_t)(quota->limit_bytes * quota->slot_count / SLOTS);
}

// Estimates the size of the slots whose primaries have not reported in this epoch.
static int64_t unreported_bytes(const struct quota *quota)
{
    bool applies = quota->unheard != 0 && RULE(ESTIMATE_SIZES);
    return applies && quota->remainder_bytes > 0 ? quota->remainder_bytes : 0;
}

static int64_t allowance_bytes(const struct quota *quota)
{
    int64_t left = (int64_t)quota->limit_bytes - quota->others_bytes;
    if (quota->policy == EVICT_NOTHING)
        return left - unreported_bytes(quota);
    return left > share_bytes(quota) ? left : share_bytes(quota);
}

static int64_t excess_bytes(const struct quota *quota)
{
    int64_t excess = quota->own_bytes - allowance_bytes(quota);
    return excess > 0 ? excess : 0;
}

bool quota_is_exceeded(const struct quota *quota)
{
    return quota->slot_count > 0 && excess_bytes(quota) > 0;
}

enum quota_verdict quota_verdict(const struct quota *quota)
{
    if (quota == NULL || !quota_is_exceeded(quota))
        return QUOTA_ADMITS;
    // Eviction can free nothing here, so a write waits only for the tasks that do (invariant 3).
    if (quota->policy == EVICT_NOTHING || quota->is_exhausted)
        return quota->task_count > 0 ? QUOTA_DELAYS : QUOTA_REFUSES;
    int64_t tolerated = quota->backlog_bytes + allowance_bytes(quota) / SLACK_DIVISOR;
    return excess_bytes(quota) > tolerated ? QUOTA_DELAYS : QUOTA_ADMITS;
}

bool quota_may_evict(const struct quota *quota, struct slice name, const struct record *record)
{
    if (record->dead || store_key_kind(name) != RECORD_KEY || quota->policy == EVICT_NOTHING ||
        lock_value_is_in(name, record))
        return false;
    return eviction_takes_any_key(quota->policy) || record->expiry_ms != 0 ||
           !RULE(EVICT_BY_POLICY);
}

// --- counting

static void note_task(struct quota *quota, const struct txn_write *write, uint64_t now_ms)
{
    uint8_t tag = store_key_name(write->name).bytes[0];
    uint64_t due_ms = write->record.expiry_ms;
    if ((tag != SYSTEM_GARBAGE && tag != SYSTEM_FLUSH) || !RULE(RECLAIM_FIRST))
        return;
    // The list has each task once, and only while it is due. A finished task has no due time.
    for (unsigned i = 0; i < quota->task_count; i++)
        if (slice_equal(store_key_slice(&quota->tasks[i]), write->name))
            quota->tasks[i] = quota->tasks[--quota->task_count];
    if (due_ms != 0 && due_ms <= now_ms && quota->task_count < QUOTA_TASKS_MAX)
        store_key_copy(&quota->tasks[quota->task_count++], write->name);
}

static void reduce_backlog(struct quota *quota, int64_t freed_bytes)
{
    quota->backlog_bytes -= freed_bytes / 2;
    if (quota->backlog_bytes < 0)
        quota->backlog_bytes = 0;
    if (quota->backlog_bytes > excess_bytes(quota))
        quota->backlog_bytes = excess_bytes(quota);
}

void quota_on_write(struct quota *quota, const struct txn_write *write, uint64_t now_ms)
{
    int64_t growth = size_growth(write);
    quota->own_bytes += growth;
    if (growth < 0)
        reduce_backlog(quota, -growth);
    if (store_key_kind(write->name) == RECORD_SYSTEM)
        note_task(quota, write, now_ms);
    if (quota_may_evict(quota, write->name, &write->record)) {
        quota->has_new_candidates = true;
        quota->is_exhausted = false;
    }
}

// The slots' sizes do not include the writes of open batches.
static int64_t open_growth(const struct shard *shard)
{
    const struct list *entries = &shard->queue.entries;
    int64_t growth = 0;
    for (struct list *link = entries->previous; link != entries; link = link->previous) {
        const struct tail_entry *entry = LIST_ITEM(link, struct tail_entry, link);
        if (entry->token != TAIL_TOKEN_UNQUEUED)
            break;
        growth += size_growth(&entry->write);
    }
    return growth;
}

static void count(const struct replication *replication, struct quota *quota)
{
    const struct list *shards = &replication->shards.all;
    int64_t former_bytes = quota->own_bytes;
    uint64_t stored_bytes;
    (void)slot_sizes_sum(replication->storage, quota->keyspace, &quota->slots, &stored_bytes);
    quota->own_bytes = (int64_t)stored_bytes;
    for (struct list *link = shards->next; link != shards; link = link->next) {
        const struct shard *shard = LIST_ITEM(link, struct shard, link);
        if (shard->keyspace == quota->keyspace && shard->is_primary)
            quota->own_bytes += open_growth(shard);
    }
    if (quota->count_us != 0)
        return;
    // This is the first count under a new map.
    // Slots that this node has gained or lost only move between its own size and the remainder.
    quota->remainder_bytes -= quota->own_bytes - former_bytes;
    quota->backlog_bytes = excess_bytes(quota);
}

// --- a new cluster map

static void find_own_slots(const struct map_keyspace *placement, node_id self, struct slot_set *out)
{
    slot_set_clear(out);
    for (uint16_t slot = 0; self != NODE_NONE && slot < SLOTS; slot++)
        if (map_keyspace_slot(placement, slot)->primary == self)
            slot_set_add(out, slot);
}

// The other primaries need reports for the limit. A node that lacks some slots needs them to show
// the keyspace's size.
static void reset_reports(struct quota *quota, const struct local_node *local,
                          const struct map_keyspace *placement)
{
    const struct cluster_map *map = &local->agreement->map;
    node_set self = local->live ? node_bit(local->self) : 0;
    node_set primaries = 0;
    node_set recipients = 0;
    for (unsigned i = 0; i < placement->set_count; i++) {
        const struct replica_set *set = &placement->sets[i];
        // A shard without a primary sends no report, so its replicas stay unheard.
        primaries |= set->primary != NODE_NONE ? node_bit(set->primary) : set->in_sync;
        if (placement->keyspace.strategy != STRATEGY_FULL)
            recipients |= ~set->in_sync;
    }
    if (quota->limit_bytes != 0)
        recipients |= primaries;
    bool reports = (primaries & self) != 0;
    quota->recipients = reports ? recipients & cluster_map_live(map) & ~self : 0;
    quota->report_interval_us = REPORT_FIRST_US;
    quota->unheard = primaries & ~self;
    quota->others_bytes = 0;
    memset(quota->bytes_of, 0, sizeof quota->bytes_of);
}

// Returns the size of the whole keyspace, as far as this node knows it when a new map arrives. The
// reports of a keyspace without a limit can be seconds old, so they are not used.
static int64_t estimate_size(const struct storage *storage, const struct quota *quota)
{
    uint64_t stored_bytes;
    if (local_has_all(storage->local, quota->keyspace) &&
        slot_sizes_sum(storage, quota->keyspace, NULL, &stored_bytes))
        return (int64_t)stored_bytes;
    if (quota->limit_bytes == 0)
        return 0;
    return quota->own_bytes + quota->others_bytes + unreported_bytes(quota);
}

static void configure(struct quota *quota, const struct storage *storage,
                      const struct map_keyspace *placement)
{
    const struct local_node *local = storage->local;
    const struct keyspace_options *options = &placement->keyspace.options;
    struct slot_set slots = {0};
    bool was_limited = quota->limit_bytes != 0;
    quota->keyspace = placement->keyspace.id;
    if (options->size_limit_bytes != 0)
        quota->remainder_bytes = estimate_size(storage, quota) - quota->own_bytes;
    quota->limit_bytes = options->size_limit_bytes;
    quota->count_us = 0;
    reset_reports(quota, local, placement);
    if (local->live && (quota->limit_bytes != 0 || quota->recipients != 0))
        find_own_slots(placement, local->self, &slots);
    if (was_limited && quota->policy == options->eviction &&
        memcmp(&slots, &quota->slots, sizeof slots) == 0)
        return;
    quota->policy = options->eviction;
    quota->slots = slots;
    quota->slot_count = slot_set_count(&slots);
    quota->task_count = 0;
    quota->is_exhausted = false;
    quota->needs_new_scan = quota->has_new_candidates = true;
}

void quota_set_on_map(struct quota_set *quotas)
{
    const struct cluster_map *map = &quotas->replication->local->agreement->map;
    struct list previous;
    list_init(&previous);
    list_move_all(&previous, &quotas->limited);
    list_move_all(&previous, &quotas->unlimited);
    for (unsigned i = 0; i < map->keyspace_count; i++) {
        struct quota *quota = find_quota(&previous, map->keyspaces[i].keyspace.id);
        if (quota != NULL)
            list_remove(&quota->link);
        else
            quota = memory_zeroed(1, sizeof *quota);
        configure(quota, quotas->replication->storage, &map->keyspaces[i]);
        if (quota->limit_bytes != 0)
            count(quotas->replication, quota);
        list_append(quota->limit_bytes != 0 ? &quotas->limited : &quotas->unlimited, &quota->link);
    }
    free_all(&previous);
}

// --- reporting

static void count_due(const struct replication *replication, const struct list *all,
                      uint64_t now_us)
{
    for (struct list *link = all->next; link != all; link = link->next) {
        struct quota *quota = quota_of(link);
        if (quota->slot_count == 0 || now_us < quota->count_us)
            continue;
        count(replication, quota);
        quota->owes_report = true;
        quota->count_us = now_us + quota->report_interval_us;
        if (quota->report_interval_us < REPORT_MAX_US)
            quota->report_interval_us *= 2;
    }
}

// A takeover can still change the sizes, so the first count of an epoch waits for it.
void quota_set_count(struct quota_set *quotas, uint64_t now_us)
{
    if (!quotas->replication->ready)
        return;
    count_due(quotas->replication, &quotas->limited, now_us);
    count_due(quotas->replication, &quotas->unlimited, now_us);
}

static void report_due(const struct agreement *agreement, const struct list *all,
                       struct effects *effects)
{
    for (struct list *link = all->next; link != all; link = link->next) {
        struct quota *quota = quota_of(link);
        bool is_counted = quota->count_us != 0;
        if (quota->recipients == 0 || !is_counted)
            continue;
        int64_t change = llabs(quota->own_bytes - quota->reported_bytes);
        if (!quota->owes_report && change <= share_bytes(quota) / REPORT_DIVISOR)
            continue;
        struct message message = {
            .kind = MESSAGE_KEYSPACE_SIZE,
            .keyspace_size = {.keyspace = quota->keyspace,
                              .bytes = quota->own_bytes > 0 ? (uint64_t)quota->own_bytes : 0}};
        agreement_send_all(agreement, effects, quota->recipients, &message);
        quota->reported_bytes = quota->own_bytes;
        quota->owes_report = false;
    }
}

void quota_set_report(struct quota_set *quotas, struct effects *effects)
{
    report_due(quotas->replication->local->agreement, &quotas->limited, effects);
    report_due(quotas->replication->local->agreement, &quotas->unlimited, effects);
}

void quota_set_on_report(struct quota_set *quotas, struct effects *effects, node_id from,
                         const struct message_keyspace_size *report)
{
    struct quota *quota = quota_set_find(quotas, (uint32_t)report->keyspace);
    if (quota == NULL || report->bytes > SIZE_LIMIT_BYTES_MAX)
        return;
    quota->others_bytes += (int64_t)report->bytes - quota->bytes_of[from];
    quota->bytes_of[from] = (int64_t)report->bytes;
    if (node_set_has(quota->unheard, from)) {
        quota->unheard &= ~node_bit(from);
        quota->remainder_bytes -= (int64_t)report->bytes;
        // The excess that a first report reveals was not caused by this node's writes.
        quota->backlog_bytes = excess_bytes(quota);
    }
    if (quota->limit_bytes != 0 && quota_is_exceeded(quota))
        effects_wake(effects, effects->now_us);
}

bool quota_set_keyspace_size(const struct quota_set *quotas, uint32_t keyspace, uint64_t *out)
{
    const struct quota *quota = quota_set_find(quotas, keyspace);
    if (quota == NULL)
        return false;
    const struct storage *storage = quotas->replication->storage;
    const struct local_node *local = storage->local;
    const struct map_keyspace *placement = cluster_map_keyspace(&local->agreement->map, keyspace);
    struct slot_set slots;
    if (local_has_all(local, keyspace))
        return slot_sizes_sum(storage, keyspace, NULL, out);
    find_own_slots(placement, local->self, &slots);
    bool is_known = slot_sizes_sum(storage, keyspace, &slots, out) && quota->unheard == 0;
    *out += (uint64_t)quota->others_bytes;
    return is_known;
}
