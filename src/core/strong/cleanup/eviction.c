#include "core/strong/cleanup/eviction.h"

#include "base/check.h"
#include "core/strong/cleanup/housekeeping.h"
#include "core/strong/cleanup/victim_scan.h"
#include "core/strong/execution/shard_view.h"
#include "core/strong/storage/record_header.h"
#include "core/txn/keys.h"
#include "model/lock_value.h"

#include <stdlib.h>

enum {
    // Eviction pauses while a shard has this many bytes of uncommitted records.
    UNCOMMITTED_BYTES_MAX = 4 << 20,
    RETRY_US = 1000,
    // The pause after a scan that has found nothing doubles up to this length.
    BACKOFF_MAX_US = 1000 * 1000,
    // A new primary learns of the tasks that free space when housekeeping.c first runs them.
    FIRST_PAUSE_US = 30 * 1000
};

// The state of one keyspace that has a limit.
struct evictor {
    struct list link;
    uint32_t keyspace;
    struct victim_scan scan;
    struct task_fetches fetches; // of the victims' records or of a task's
    bool has_skipped;            // a victim could not be deleted for a temporary reason
    bool was_exhausted;
    uint64_t resume_us; // 0 after a new map
    uint64_t backoff_us;
};

struct eviction_work {
    struct execution *execution;
    struct evictor *evictor;
    struct quota *quota;
    struct budget *budget;
    uint64_t now_us;
};

static struct evictor *evictor_of(struct list *link)
{
    return LIST_ITEM(link, struct evictor, link);
}

void eviction_release(struct cleanup *cleanup)
{
    for (struct list *link; (link = list_take_first(&cleanup->evictors)) != NULL;)
        free(evictor_of(link));
}

void eviction_on_map(struct cleanup *cleanup)
{
    const struct quota_set *quotas = &cleanup->execution->quotas;
    struct list *next;
    for (struct list *link = cleanup->evictors.next; link != &cleanup->evictors; link = next) {
        const struct quota *quota = quota_set_find_limited(quotas, evictor_of(link)->keyspace);
        next = link->next;
        evictor_of(link)->resume_us = evictor_of(link)->backoff_us = 0;
        // After a change of the policy or the slots, the loop below starts a new evictor.
        if (quota == NULL || quota->needs_new_scan) {
            list_remove(link);
            free(evictor_of(link));
        }
    }
    for (struct list *link = quotas->limited.next; link != &quotas->limited; link = link->next) {
        struct quota *quota = LIST_ITEM(link, struct quota, link);
        if (!quota->needs_new_scan || quota->slot_count == 0)
            continue;
        struct evictor *evictor = memory_zeroed(1, sizeof *evictor);
        evictor->keyspace = quota->keyspace;
        list_append(&cleanup->evictors, &evictor->link);
        quota->needs_new_scan = false;
    }
}

// --- deleting

// Returns ERR_BUSY if the shard of a record can soon take another write, and ERR_UNAVAILABLE if
// that may take long.
static enum err check_shard(const struct eviction_work *step, struct slice name, struct shard **out)
{
    struct replication *replication = step->execution->replication;
    struct shard *shard = shard_of(replication, step->quota->keyspace, store_key_slot(name));
    enum err error = shard_view_check_primary(step->execution, shard);
    *out = shard;
    if (error == ERR_RETRY || !shard->has_min_in_sync)
        return ERR_UNAVAILABLE;
    if (error == ERR_OK && shard->has_down_member) {
        shard_want_shrink(replication, shard, store_key_slot(name));
        return ERR_UNAVAILABLE;
    }
    return shard->queue.bytes >= UNCOMMITTED_BYTES_MAX ? ERR_BUSY : error;
}

static bool awaits_fetches(const struct eviction_work *step)
{
    return !background_is_ready(&step->execution->storage->urgent, step->evictor->fetches.ticket);
}

static enum err commit(const struct eviction_work *step, struct shard_view *view)
{
    struct txn *txn = &step->execution->txn;
    // The budget counts records and bytes. A delete adds one record of almost no size.
    for (size_t i = 0; i < txn->writes; i++)
        budget_charge(step->budget, 0);
    budget_charge(step->budget, txn->read_bytes);
    enum err error = txn_commit(txn);
    shard_view_end(view);
    return error;
}

// A task that has more to do writes its record again, which puts it back on the list. A task that
// cannot run is left to housekeeping.c. Returns whether the step can continue.
static bool run_eviction_task(const struct eviction_work *step)
{
    struct execution *execution = step->execution;
    struct evictor *evictor = step->evictor;
    struct quota *quota = step->quota;
    const struct store_key task = quota->tasks[--quota->task_count];
    struct slice name = store_key_slice(&task);
    struct shard_view view;
    struct shard *shard;
    enum err error = check_shard(step, name, &shard);
    bool must_retry = error == ERR_BUSY;
    if (error == ERR_OK && !housekeeping_awaits_repair(execution->storage, name)) {
        struct txn *txn =
            shard_view_begin(&view, execution, shard, store_key_slot(name), true, false);
        shard_view_avoid_disk(&view, &evictor->fetches);
        execution->executor.run_task(execution->executor.context, txn, name);
        must_retry = commit(step, &view) != ERR_OK && awaits_fetches(step);
    }
    if (must_retry)
        quota->tasks[quota->task_count++] = task;
    else
        evictor->fetches.retry = (struct fetch_retry){0};
    return !must_retry;
}

// Returns ERR_NOT_FOUND if the key no longer qualifies.
static enum err evict(const struct eviction_work *step, struct shard *shard, struct slice name)
{
    struct shard_view view;
    struct record record;
    CHECK(quota_is_exceeded(step->quota) && step->quota->task_count == 0); // invariants 2 and 3
    struct txn *txn =
        shard_view_begin(&view, step->execution, shard, store_key_slot(name), true, false);
    // A key that has expired or was flushed is removed as such, and does not count as evicted.
    key_collect(txn, name);
    // The key may have changed since the scan. Only a key that may be a lock needs its value read.
    bool evicts = txn_stat(txn, name, &record) &&
                  (!lock_value_may_be_in(name, &record) || txn_get(txn, name, &record)) &&
                  quota_may_evict(step->quota, name, &record) &&
                  victim_scan_confirm(&step->evictor->scan, step->execution, name, &record);
    if (evicts)
        key_discard(txn, name, KEY_EVENT_EVICTED);
    enum err error = commit(step, &view);
    if (evicts && error == ERR_OK)
        step->quota->evicted_keys++;
    return error == ERR_OK && !txn->has_written ? ERR_NOT_FOUND : error;
}

// Returns whether the step can continue.
static bool take_victim(const struct eviction_work *step)
{
    struct evictor *evictor = step->evictor;
    struct victim_scan *scan = &evictor->scan;
    struct slice name = store_key_slice(&scan->victims[scan->victim_count - 1]);
    struct shard *shard;
    enum err error = check_shard(step, name, &shard);
    if (error == ERR_BUSY)
        return false;
    if (error == ERR_OK)
        error = evict(step, shard, name);
    scan->victim_count--;
    evictor->has_skipped |= error == ERR_UNAVAILABLE || error == ERR_BUSY;
    if (error == ERR_OK) {
        scan->idle_rounds = 0;
        evictor->backoff_us = 0;
        step->quota->is_exhausted = false;
    }
    return true;
}

// --- searching

// The scan reads the store, which may not have the newest keys yet.
static bool has_candidate_in_tail(const struct tail *tail, const struct quota *quota)
{
    for (struct table_node *node = table_first(&tail->entries); node != NULL;
         node = table_next(&tail->entries, node)) {
        const struct txn_write *write = &LIST_ITEM(node, struct tail_entry, node)->write;
        if (store_key_keyspace(write->name) == quota->keyspace &&
            slot_set_has(&quota->slots, store_key_slot(write->name)) &&
            quota_may_evict(quota, write->name, &write->record))
            return true;
    }
    return false;
}

// Writes are refused only if the scan cannot have missed a key. The next scan starts selective
// again, so that it does not take the first key that it finds.
static void back_off(const struct eviction_work *step)
{
    struct evictor *evictor = step->evictor;
    struct quota *quota = step->quota;
    bool is_in_tail = has_candidate_in_tail(&step->execution->storage->tail, quota);
    bool expects_keys = quota->has_new_candidates || is_in_tail;
    quota->is_exhausted = !expects_keys && !evictor->has_skipped;
    quota->has_new_candidates = is_in_tail; // the next scan may still miss those keys
    evictor->has_skipped = false;
    evictor->scan.idle_rounds = 0;
    evictor->backoff_us = 2 * evictor->backoff_us + RETRY_US;
    if (evictor->backoff_us > BACKOFF_MAX_US)
        evictor->backoff_us = BACKOFF_MAX_US;
    evictor->resume_us = step->now_us + evictor->backoff_us;
}

// Returns whether the step can continue.
static bool find_victims(const struct eviction_work *step)
{
    struct victim_scan *scan = &step->evictor->scan;
    enum victim_result result = victim_scan_step(scan, step->execution, step->quota, step->budget);
    for (unsigned i = 0; i < scan->victim_count; i++) {
        const struct store_span span = {.table = STORE_RECORDS,
                                        .first = store_key_slice(&scan->victims[i]),
                                        .limit = record_header_bytes};
        background_fetch_key(&step->execution->storage->urgent, &span,
                             &step->evictor->fetches.ticket);
    }
    if (result == VICTIMS_NONE)
        back_off(step);
    return result == VICTIMS_CONTINUE;
}

// --- one step

// Returns the time at which to continue, or UINT64_MAX.
static uint64_t free_space(const struct eviction_work *step)
{
    struct evictor *evictor = step->evictor;
    const struct quota *quota = step->quota;
    for (bool continues = true; quota_is_exceeded(quota);) {
        if (budget_is_spent(step->budget))
            return step->now_us;
        if (!continues || awaits_fetches(step))
            return step->now_us + RETRY_US;
        if (quota->task_count > 0)
            continues = run_eviction_task(step);
        else if (quota->policy == EVICT_NOTHING)
            break;
        else if (step->now_us < evictor->resume_us)
            return evictor->resume_us;
        else
            continues = evictor->scan.victim_count > 0 ? take_victim(step) : find_victims(step);
    }
    return UINT64_MAX;
}

static void evict_in_keyspace(const struct eviction_work *step, struct effects *effects)
{
    struct evictor *evictor = step->evictor;
    if (evictor->resume_us == 0)
        evictor->resume_us = step->now_us + FIRST_PAUSE_US;
    // quota_on_write has seen a new candidate, such as a key that was given a TTL. Writes may wait
    // for its eviction, so the pause ends.
    if (evictor->was_exhausted && !step->quota->is_exhausted) {
        evictor->resume_us = step->now_us;
        evictor->backoff_us = 0;
    }
    bool has_delayed = quota_verdict(step->quota) == QUOTA_DELAYS;
    effects_wake(effects, free_space(step));
    evictor->was_exhausted = step->quota->is_exhausted;
    if (has_delayed && quota_verdict(step->quota) != QUOTA_DELAYS)
        effects_wake(effects, step->now_us);
}

void eviction_step(struct cleanup *cleanup, struct effects *effects)
{
    struct execution *execution = cleanup->execution;
    struct list *evictors = &cleanup->evictors;
    // Without the cluster time, a transaction cannot tell which keys have expired.
    if (list_empty(evictors) || !cleanup->replication->ready || execution->time.is_pending)
        return;
    struct budget budget = budget_begin(cleanup->local->progress);
    for (struct list *link = evictors->next; link != evictors; link = link->next) {
        struct evictor *evictor = evictor_of(link);
        const struct eviction_work step = {
            execution, evictor, quota_set_find_limited(&execution->quotas, evictor->keyspace),
            &budget, effects->now_us};
        evict_in_keyspace(&step, effects);
    }
    // The keyspaces share the budget, so they take turns at going first.
    list_append(evictors, list_take_first(evictors));
}
