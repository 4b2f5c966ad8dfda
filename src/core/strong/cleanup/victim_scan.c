#include "core/strong/cleanup/victim_scan.h"

#include "base/check.h"
#include "core/strong/storage/key_counts.h"
#include "core/txn/keys.h"

// Is added to the rank of a key whose last use is remembered.
#define RANK_USED (UINT64_C(1) << 63)

enum {
    ROUND_KEYS = 65536,
    SELECTIVE_ROUNDS = 4,
    // The expiry index is read if fewer than one in this many keys have a TTL.
    RARE_DIVISOR = 8
};

struct step {
    struct victim_scan *scan;
    struct execution *execution;
    const struct quota *quota;
    struct stamp flushed;
};

// `order` ranks the key if none of its uses is remembered.
static uint64_t rank_of(const struct execution *execution, struct slice name, uint64_t order)
{
    uint64_t last_use = key_uses_last(execution->uses, name);
    return last_use != 0 ? RANK_USED + last_use : order / 2;
}

static bool takes(const struct victim_scan *scan, uint64_t rank)
{
    return rank <= scan->cutoff.rank || scan->idle_rounds >= SELECTIVE_ROUNDS;
}

bool victim_scan_confirm(const struct victim_scan *scan, const struct execution *execution,
                         struct slice name)
{
    return takes(scan, rank_of(execution, name, 0));
}

// Returns false to stop in front of the key.
static bool consider(const struct step *step, struct slice name, uint64_t rank)
{
    struct victim_scan *scan = step->scan;
    const struct tail_entry *newer = tail_find(&step->execution->storage->tail, name);
    if (newer != NULL && newer->write.record.dead)
        return true;
    if (scan->victim_count == VICTIMS_MAX)
        return false;
    scan->pass_keys++;
    cutoff_visit(&scan->cutoff, &step->execution->rng, rank);
    if (takes(scan, rank))
        store_key_copy(&scan->victims[scan->victim_count++], name);
    return true;
}

static bool visit_record(void *context, struct slice name, const struct record *record,
                         struct slice bytes)
{
    const struct step *step = context;
    (void)bytes;
    if (!quota_may_evict(step->quota, name, record))
        return true;
    bool is_visible = key_is_visible(record, step->flushed, step->execution->time.now_ms);
    return consider(step, name,
                    is_visible ? rank_of(step->execution, name, record->stamp.counter) : 0);
}

static bool visit_expiry(void *context, struct slice entry, struct slice value)
{
    const struct step *step = context;
    struct expiry expiry;
    struct store_key key;
    (void)value;
    if (!expiry_parse(entry, &expiry) || expiry.kind != RECORD_KEY ||
        !slot_set_has(&step->quota->slots, expiry.slot))
        return true;
    store_key_of(&key, expiry.keyspace, RECORD_KEY, expiry.slot, expiry.key);
    struct slice name = store_key_slice(&key);
    return consider(step, name, rank_of(step->execution, name, expiry.at_ms));
}

static enum scan_result read_records(struct step *step, struct budget *budget)
{
    const struct record_visitor visitor = {.slots = &step->quota->slots,
                                           .stored = visit_record,
                                           .skips_values = true,
                                           .context = step};
    return record_scan_step(&step->scan->records, step->execution->storage, &visitor, budget);
}

static enum scan_result read_expiries(struct step *step, struct budget *budget)
{
    const struct scan_visitor visitor = {visit_expiry, scan_skip_damaged, .context = step};
    struct expiry_key end;
    return table_scan_step(
        &step->scan->expiries, &step->execution->storage->background,
        expiry_key_make(&end, step->quota->keyspace, UINT64_MAX, 0, slice_of(NULL, 0)), &visitor,
        budget);
}

static void begin_pass(struct victim_scan *scan, const struct storage *storage,
                       const struct quota *quota)
{
    struct key_count count;
    struct expiry_key first;
    bool are_rare = quota->policy == EVICT_EXPIRING_KEYS &&
                    key_counts_sum(storage, quota->keyspace, &quota->slots, &count) &&
                    count.expiring < count.keys / RARE_DIVISOR;
    scan->pass = are_rare ? PASS_EXPIRIES : PASS_RECORDS;
    scan->pass_keys = 0;
    scan->is_one_round = scan->cutoff.visited == 0;
    record_scan_begin(&scan->records, quota->keyspace, RECORD_KEY);
    table_scan_begin(&scan->expiries, STORE_EXPIRIES,
                     expiry_key_make(&first, quota->keyspace, 0, 0, slice_of(NULL, 0)));
}

// A large keyspace has several rounds per pass, and the rest of a pass joins the next round. The
// order of the expiry index is related to the ranks, so only all of it is a fair sample.
static bool is_round_over(const struct victim_scan *scan)
{
    if (scan->pass == PASS_FINISHED)
        return scan->is_one_round || scan->pass_keys < ROUND_KEYS;
    return scan->pass == PASS_RECORDS && scan->cutoff.visited >= ROUND_KEYS;
}

static enum victim_result end_round(struct victim_scan *scan)
{
    bool ends_pass = scan->pass == PASS_FINISHED;
    cutoff_end_round(&scan->cutoff, ends_pass);
    scan->is_one_round = false;
    if (ends_pass)
        scan->pass = PASS_NONE;
    return ++scan->idle_rounds > SELECTIVE_ROUNDS ? VICTIMS_NONE : VICTIMS_CONTINUE;
}

enum victim_result victim_scan_step(struct victim_scan *scan, struct execution *execution,
                                    const struct quota *quota, struct budget *budget)
{
    struct step step = {scan, execution, quota,
                        shards_last_flush(execution->replication, quota->keyspace)};
    CHECK(scan->victim_count == 0);
    if (is_round_over(scan))
        return end_round(scan);
    if (scan->pass == PASS_NONE || scan->pass == PASS_FINISHED)
        begin_pass(scan, execution->storage, quota);
    enum scan_result result =
        scan->pass == PASS_RECORDS ? read_records(&step, budget) : read_expiries(&step, budget);
    if (result == SCAN_FINISHED || result == SCAN_FAILED)
        scan->pass = PASS_FINISHED;
    return result == SCAN_PAUSED && scan->victim_count == 0 ? VICTIMS_PAUSED : VICTIMS_CONTINUE;
}
