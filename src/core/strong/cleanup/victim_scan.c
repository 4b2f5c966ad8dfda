#include "core/strong/cleanup/victim_scan.h"

#include "base/check.h"
#include "base/hash.h"
#include "core/strong/storage/key_counts.h"
#include "core/txn/keys.h"

// Is added to the rank of a key whose last use is remembered.
#define RANK_USED (UINT64_C(1) << 63)

enum {
    CANDIDATES_MAX = 8,
    ROUND_KEYS = 65536,
    SELECTIVE_ROUNDS = 4,
    // The expiry index is read if fewer than one in this many keys have a TTL.
    RARE_DIVISOR = 8
};

// A key that the scan has passed, and whose last use is being loaded into the CPU cache.
struct candidate {
    uint64_t hash;
    uint64_t order; // its version or expiry time; 0 if it is expired or flushed
    struct store_key name;
};

struct victim_step {
    struct victim_scan *scan;
    struct execution *execution;
    const struct quota *quota;
    struct stamp flushed;
    unsigned candidate_count;
    struct candidate candidates[CANDIDATES_MAX];
};

static bool ranks_by_use(const struct victim_scan *scan)
{
    return scan->order == EVICTION_LRU || scan->order == EVICTION_LFU;
}

static uint64_t rank_of(const struct victim_scan *scan, struct execution *execution, uint64_t hash,
                        uint64_t order)
{
    if (!ranks_by_use(scan))
        return scan->order == EVICTION_TTL ? order : rng_u64(&execution->rng);
    const struct recency *recency = key_uses_recency(execution->uses);
    uint64_t last_use = recency_last_use(recency, hash);
    uint64_t frequency = scan->order == EVICTION_LFU ? recency_frequency(recency, hash) : 0;
    if (last_use == 0)
        return order / 2; // halving keeps it below RANK_USED
    // The frequency decides, and the time of the last use breaks ties.
    return RANK_USED + frequency * RECENCY_TIME_END + last_use;
}

// After several rounds without an eviction, the cutoff is evidently too low, and any key will do.
static bool takes(const struct victim_scan *scan, uint64_t rank)
{
    return rank <= scan->cutoff.rank || scan->idle_rounds >= SELECTIVE_ROUNDS;
}

bool victim_scan_confirm(struct victim_scan *scan, struct execution *execution, struct slice name,
                         const struct record *record)
{
    // A use since the scan raises the key's rank, and saves it.
    if (ranks_by_use(scan))
        return takes(scan, rank_of(scan, execution, hash64(name, 0), 0));
    if (scan->lists_all)
        cutoff_visit(&scan->cutoff, &execution->rng, record->expiry_ms);
    return scan->order == EVICTION_RANDOM || takes(scan, record->expiry_ms);
}

static void rank_candidates(struct victim_step *step)
{
    struct victim_scan *scan = step->scan;
    for (unsigned i = 0; i < step->candidate_count; i++) {
        const struct candidate *key = &step->candidates[i];
        uint64_t rank = key->order != 0 ? rank_of(scan, step->execution, key->hash, key->order) : 0;
        if (!scan->lists_all)
            cutoff_visit(&scan->cutoff, &step->execution->rng, rank);
        if (scan->lists_all || takes(scan, rank))
            store_key_copy(&scan->victims[scan->victim_count++], store_key_slice(&key->name));
    }
    scan->pass_keys += step->candidate_count;
    step->candidate_count = 0;
}

// Returns false to stop in front of the key.
static bool consider(struct victim_step *step, struct slice name, uint64_t order)
{
    const struct tail_entry *newer = tail_find(&step->execution->storage->tail, name);
    // The scan reads the store, which still has a key whose delete is queued.
    if (newer != NULL && newer->write.record.dead)
        return true;
    if (step->candidate_count == CANDIDATES_MAX)
        rank_candidates(step);
    if (step->scan->victim_count + step->candidate_count == VICTIMS_MAX)
        return false;
    struct candidate *key = &step->candidates[step->candidate_count++];
    key->hash = hash64(name, 0);
    key->order = order;
    store_key_copy(&key->name, name);
    if (ranks_by_use(step->scan))
        recency_prefetch(key_uses_recency(step->execution->uses), key->hash);
    return true;
}

static bool visit_record(void *context, struct slice name, const struct record *record,
                         struct slice bytes)
{
    struct victim_step *step = context;
    (void)bytes;
    if (!quota_may_evict(step->quota, name, record))
        return true;
    bool is_visible = key_is_visible(record, step->flushed, step->execution->time.now_ms);
    uint64_t order = step->scan->order == EVICTION_TTL ? record->expiry_ms : record->stamp.counter;
    return consider(step, name, is_visible ? order : 0);
}

static bool visit_expiry(void *context, struct slice entry, struct slice value)
{
    struct victim_step *step = context;
    struct expiry expiry;
    struct store_key key;
    (void)value;
    if (!expiry_parse(entry, &expiry) || expiry.kind != RECORD_KEY ||
        !slot_set_has(&step->quota->slots, expiry.slot))
        return true;
    store_key_of(&key, expiry.keyspace, RECORD_KEY, expiry.slot, expiry.key);
    return consider(step, store_key_slice(&key), expiry.at_ms);
}

static enum scan_result read_records(struct victim_step *step, struct budget *budget)
{
    const struct record_visitor visitor = {.slots = &step->quota->slots,
                                           .stored = visit_record,
                                           .skips_values = true,
                                           .is_urgent = true,
                                           .context = step};
    return record_scan_step(&step->scan->records, step->execution->storage, &visitor, budget);
}

static enum scan_result read_expiries(struct victim_step *step, struct budget *budget)
{
    const struct scan_visitor visitor = {visit_expiry, scan_skip_damaged, .context = step};
    struct expiry_key end;
    return table_scan_step(
        &step->scan->expiries, &step->execution->storage->urgent,
        expiry_key_make(&end, step->quota->keyspace, UINT64_MAX, 0, slice_of(NULL, 0)), &visitor,
        budget);
}

static void begin_pass(struct victim_scan *scan, const struct storage *storage,
                       const struct quota *quota)
{
    struct key_count count;
    struct expiry_key first;
    bool are_rare = !eviction_takes_any_key(quota->policy) &&
                    key_counts_sum(storage, quota->keyspace, &quota->slots, &count) &&
                    count.expiring < count.keys / RARE_DIVISOR;
    scan->pass = are_rare ? PASS_EXPIRIES : PASS_RECORDS;
    scan->order = eviction_order_of(quota->policy);
    scan->lists_all = are_rare && scan->order == EVICTION_TTL;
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
    if (scan->order == EVICTION_LRU)
        cutoff_end_round(&scan->cutoff, ends_pass);
    else
        cutoff_end_unordered_round(&scan->cutoff);
    scan->is_one_round = false;
    if (ends_pass)
        scan->pass = PASS_NONE;
    bool is_empty = ends_pass && scan->pass_keys == 0;
    return ++scan->idle_rounds > SELECTIVE_ROUNDS || is_empty ? VICTIMS_NONE : VICTIMS_CONTINUE;
}

enum victim_result victim_scan_step(struct victim_scan *scan, struct execution *execution,
                                    const struct quota *quota, struct budget *budget)
{
    struct victim_step step = {.scan = scan,
                               .execution = execution,
                               .quota = quota,
                               .flushed =
                                   shards_last_flush(execution->replication, quota->keyspace)};
    CHECK(scan->victim_count == 0);
    if (is_round_over(scan))
        return end_round(scan);
    if (scan->pass == PASS_NONE || scan->pass == PASS_FINISHED)
        begin_pass(scan, execution->storage, quota);
    enum scan_result result =
        scan->pass == PASS_RECORDS ? read_records(&step, budget) : read_expiries(&step, budget);
    rank_candidates(&step);
    if (result == SCAN_FINISHED || result == SCAN_FAILED)
        scan->pass = PASS_FINISHED;
    return result == SCAN_PAUSED && scan->victim_count == 0 ? VICTIMS_PAUSED : VICTIMS_CONTINUE;
}
