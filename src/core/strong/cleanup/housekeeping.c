#include "core/strong/cleanup/housekeeping.h"

#include "base/check.h"
#include "core/strong/execution/shard_view.h"
#include "core/txn/keys.h"

#include <stdlib.h>

enum {
    VISITS_PER_STEP = 1024,
    // Housekeeping pauses while a shard has this many bytes of uncommitted records.
    STEP_BYTES_MAX = 1 << 20,
    BUSY_AGAIN_MS = 2,
    IDLE_AGAIN_MS = 20,
    // Each pass over the expiry index starts OVERLAP_MS before the time at which the previous pass
    // ended, to find entries whose write was still queued then. Once per FULL_PASS_MS, a pass
    // starts at the beginning of the index.
    OVERLAP_MS = 50,
    FULL_PASS_MS = 1000,
    // A node that is not the primary waits this long after a key's expiry time before it checks
    // whether the entry in the expiry index is obsolete.
    STALE_MS = 5000
};

// The progress of the scan through one keyspace's expiry index.
struct pass {
    uint8_t next[STORE_KEY_BYTES_MAX];
    size_t next_length; // length of `next`, the index key to continue at; 0 between scans
    uint64_t from_ms;
    uint64_t full_ms; // when the last scan from the beginning of the index started
};

struct housekeeping {
    struct pass passes[KEYSPACES_MAX]; // indexed like the keyspaces in the cluster map
    uint64_t earliest_ms;              // expired keys are not scanned for before this time
};

struct housekeeping *housekeeping_new(void)
{
    return memory_zeroed(1, sizeof(struct housekeeping));
}

void housekeeping_free(struct housekeeping *housekeeping)
{
    free(housekeeping);
}

void housekeeping_on_map(struct cleanup *cleanup)
{
    memset(cleanup->housekeeping, 0, sizeof *cleanup->housekeeping);
    cleanup->storage->expiries.next_ms = 0;
}

enum progress { SKIPPED, DONE, THROTTLED };

static enum progress run_job(struct cleanup *cleanup, struct shard *shard, struct slice name)
{
    struct shard_view view;
    bool is_key = store_key_kind(name) == RECORD_KEY;
    if (shard_view_check_primary(cleanup->execution, shard) != ERR_OK)
        return SKIPPED;
    if (shard->has_down_member) {
        if (is_key)
            shard_want_shrink(cleanup->replication, shard, store_key_slot(name));
        return SKIPPED;
    }
    if (shard->queue.bytes >= STEP_BYTES_MAX)
        return THROTTLED;
    struct txn *txn =
        shard_view_begin(&view, cleanup->execution, shard, store_key_slot(name), true, false);
    if (is_key)
        key_collect(txn, name);
    else
        cleanup->execution->executor.run_task(cleanup->execution->executor.context, txn, name);
    enum err error = txn_commit(txn);
    shard_view_end(&view);
    return error == ERR_OK ? DONE : SKIPPED;
}

static enum progress take_entry(struct cleanup *cleanup, struct effects *effects,
                                const struct expiry *expiry)
{
    struct store_key store_key;
    store_key_of(&store_key, expiry->keyspace, expiry->kind, expiry->slot, expiry->key);
    struct slice name = store_key_slice(&store_key);
    struct shard *shard = shard_of(cleanup->replication, expiry->keyspace, expiry->slot);
    if (!shard->is_primary && expiry->at_ms + STALE_MS >= cleanup->execution->time.now_ms)
        return SKIPPED;
    const struct tail_entry *entry = tail_find(&cleanup->storage->tail, name);
    if (tail_former(&cleanup->storage->tail, entry, name).expiry_ms == expiry->at_ms)
        return run_job(cleanup, shard, name);
    // The record no longer has this expiry time. If a write to the record is pending, that write
    // has already updated the expiry index. Otherwise the index entry is obsolete, so remove it.
    if (entry == NULL)
        expiries_move_record(&cleanup->storage->expiries, effects, name, expiry->at_ms, 0);
    return SKIPPED;
}

struct step {
    const struct cleanup *cleanup;
    struct buf due; // length-prefixed keys of the expiry index
    unsigned visits;
    uint64_t next_ms; // the earliest expiry time in the future, if the scan has reached one
};

static bool visit(void *context, struct slice name, struct slice value)
{
    struct step *step = context;
    struct expiry expiry;
    (void)value;
    if (!expiry_parse(name, &expiry))
        return true;
    if (!execution_is_due(step->cleanup->execution, expiry.at_ms)) {
        step->next_ms = expiry.at_ms;
        return false;
    }
    buf_append_counted(&step->due, name);
    return ++step->visits <= VISITS_PER_STEP;
}

static void scan_due(const struct cleanup *cleanup, uint32_t keyspace, struct pass *pass,
                     struct step *step)
{
    if (pass->next_length == 0 && cleanup->execution->time.now_ms - pass->full_ms >= FULL_PASS_MS) {
        pass->full_ms = cleanup->execution->time.now_ms;
        pass->from_ms = 0;
    }
    if (expiries_scan_from(cleanup->storage->data, keyspace, pass->from_ms,
                           slice_of(pass->next, pass->next_length), visit, step) != ERR_OK)
        buf_clear(&step->due);
}

// Deletes the next expired keys of a keyspace and runs its due background tasks. Returns the time
// at which to call it again, and sets `has_worked` if it has written anything.
static uint64_t step_keyspace(struct cleanup *cleanup, struct effects *effects, uint32_t keyspace,
                              struct pass *pass, bool *has_worked)
{
    struct step step = {.cleanup = cleanup, .next_ms = UINT64_MAX};
    struct expiry expiry;
    buf_init(&step.due, (size_t)(VISITS_PER_STEP + 1) * (STORE_KEY_BYTES_MAX + 2));
    scan_due(cleanup, keyspace, pass, &step);
    pass->next_length = 0;
    struct cursor in = cursor_of(buf_slice(&step.due));
    for (unsigned i = 0; cursor_left(&in) > 0 && pass->next_length == 0; i++) {
        struct slice name = cursor_counted(&in);
        enum progress progress = i < VISITS_PER_STEP && expiry_parse(name, &expiry)
                                     ? take_entry(cleanup, effects, &expiry)
                                     : THROTTLED;
        *has_worked |= progress == DONE;
        if (progress == THROTTLED) {
            memcpy(pass->next, name.bytes, name.length);
            pass->next_length = name.length;
        }
    }
    buf_release(&step.due);
    if (pass->next_length == 0)
        pass->from_ms = cleanup->execution->time.now_ms - OVERLAP_MS;
    return step.visits > 0 ? cleanup->execution->time.now_ms : step.next_ms;
}

// --- giving the slots of a single-primary keyspace separate primaries

static bool is_parting(const struct keyspace *keyspace)
{
    return keyspace->together && !keyspace_has_one_primary(keyspace);
}

static bool take_first(void *context, struct slice name, const struct record *record)
{
    (void)record;
    store_key_copy(context, name);
    return false;
}

// Prepares a keyspace's switch from one primary to one per slot. Finishes the background tasks that
// span several slots, and sets `may_part` once all multi-slot transactions are committed.
static void prepare_parting(struct cleanup *cleanup, struct effects *effects, struct shard *shard)
{
    static const uint8_t tag = SYSTEM_SPANS;
    struct store_key first;
    struct store_key end;
    struct store_key found = {.length = 0};
    if (!shard->is_primary || shard->may_part || shard->has_down_member)
        return;
    store_key_of(&first, shard->keyspace, RECORD_SYSTEM, 0, slice_of(&tag, 1));
    store_key_of(&end, shard->keyspace, RECORD_SYSTEM, 1, slice_of(NULL, 0));
    if (tail_scan(&cleanup->storage->tail, store_key_slice(&first), store_key_slice(&end),
                  take_first, &found) != ERR_OK)
        return;
    if (found.length > 0) {
        (void)run_job(cleanup, shard, store_key_slice(&found));
        shard->spanned = shard_newest_batch(shard);
    } else if (shard->committed >= shard->spanned) {
        shard->may_part = cleanup->replication->wants_changed = true;
    }
    effects_wake(effects, effects->now_us + BUSY_AGAIN_MS * UINT64_C(1000));
}

void housekeeping_wants(const struct cleanup *cleanup, struct wants *out)
{
    const struct cluster_map *map = &cleanup->local->agreement->map;
    for (unsigned i = 0; i < map->keyspace_count && cleanup->replication->ready; i++) {
        const struct keyspace *keyspace = &map->keyspaces[i].keyspace;
        const struct shard *shard = shard_find(cleanup->replication, keyspace->id, 0);
        struct slot_set slots;
        if (!is_parting(keyspace) || shard == NULL || !shard->is_primary)
            continue;
        // A replica that is down may hold a multi-slot transaction that no other node has. Request
        // its removal from the in-sync set before the slots get separate primaries.
        if (shard->has_down_member) {
            slot_set_clear(&slots);
            slot_set_add(&slots, 0);
            wants_add_shrink(out, keyspace->id, &slots);
        } else if (shard->may_part) {
            wants_add_part(out, keyspace->id);
        }
    }
}

static void step_all(struct cleanup *cleanup, struct effects *effects)
{
    const struct cluster_map *map = &cleanup->local->agreement->map;
    struct housekeeping *housekeeping = cleanup->housekeeping;
    uint64_t next_ms = cleanup->execution->time.now_ms + FULL_PASS_MS;
    bool has_worked = false;
    for (unsigned i = 0; i < map->keyspace_count; i++) {
        uint32_t keyspace = map->keyspaces[i].keyspace.id;
        if (!expiries_has(&cleanup->storage->expiries, keyspace))
            continue;
        uint64_t due_ms =
            step_keyspace(cleanup, effects, keyspace, &housekeeping->passes[i], &has_worked);
        next_ms = due_ms < next_ms ? due_ms : next_ms;
    }
    cleanup->storage->expiries.next_ms = next_ms;
    housekeeping->earliest_ms =
        cleanup->execution->time.now_ms + (has_worked ? BUSY_AGAIN_MS : IDLE_AGAIN_MS);
}

// Returns the time of the next scan for expired keys. If the clock was set back, the scan is
// delayed by at most a second.
static uint64_t next_step_ms(const struct cleanup *cleanup)
{
    uint64_t due_ms =
        latest_us(cleanup->storage->expiries.next_ms, cleanup->housekeeping->earliest_ms, 0);
    return due_ms > cleanup->execution->time.now_ms + FULL_PASS_MS ? cleanup->execution->time.now_ms
                                                                   : due_ms;
}

static bool may_expire(const struct cleanup *cleanup)
{
    return cleanup->replication->ready && cleanup->storage->expiries.count > 0 &&
           cleanup->execution->time.now_ms != 0;
}

void housekeeping_schedule(const struct cleanup *cleanup, struct effects *effects)
{
    if (!may_expire(cleanup))
        return;
    uint64_t due_ms = latest_us(next_step_ms(cleanup), cleanup->execution->time.now_ms, 0);
    effects_wake(effects, effects->now_us + (due_ms - cleanup->execution->time.now_ms) * 1000);
}

void housekeeping_tick(struct cleanup *cleanup, struct effects *effects)
{
    const struct cluster_map *map = &cleanup->local->agreement->map;
    if (!cleanup->replication->ready)
        return;
    for (unsigned i = 0; i < map->keyspace_count; i++)
        if (is_parting(&map->keyspaces[i].keyspace))
            prepare_parting(cleanup, effects,
                            shard_of(cleanup->replication, map->keyspaces[i].keyspace.id, 0));
    if (may_expire(cleanup) && cleanup->execution->time.now_ms >= next_step_ms(cleanup))
        step_all(cleanup, effects);
}
