#include "sim/runs/replica_checks.h"

#include "base/check.h"
#include "core/map/shares.h"
#include "core/strong/strong_state.h"
#include "base/hash.h"
#include "core/strong/storage/slot_sizes.h"
#include "sim/tree/verify.h"

#include <stdlib.h>

enum { PAUSE_US = 200 * 1000, ATTEMPTS_MAX = 100 };

// The records of the slots for which one node is an in-sync replica. The node may still hold
// leftovers of other slots, which it removes in no particular order.
struct node_records {
    const struct tail *tail;
    const struct map_keyspace *keyspace;
    node_id self;
    const struct sim_node *damaged; // unless NULL, scans skip what may stay damaged there
    txn_visit *visit;               // the callback of the scan in progress
    void *context;
};

static bool has_slot(const struct node_records *replica, uint16_t slot)
{
    return node_set_has(map_keyspace_slot(replica->keyspace, slot)->in_sync, replica->self);
}

static enum err replica_get(void *source, struct slice name, struct record *out)
{
    const struct node_records *replica = source;
    return tail_read(replica->tail, tail_find(replica->tail, name), name, out);
}

static bool visit_own(void *source, struct slice name, const struct record *record)
{
    const struct node_records *replica = source;
    return !has_slot(replica, store_key_slot(name)) ||
           (replica->damaged != NULL && ledger_excuses_structure(replica->damaged, name)) ||
           replica->visit(replica->context, name, record);
}

static enum err replica_scan(void *source, struct slice first, struct slice end, txn_visit *visit,
                             void *context)
{
    struct node_records *replica = source;
    replica->visit = visit;
    replica->context = context;
    return tail_scan(replica->tail, first, end, visit_own, replica, STORE_PLAIN);
}

// Reports that FLUSHDB has never run, so that the check also covers the collections that a flush
// has hidden. They must stay well formed until they are removed.
static struct stamp never_flushed(void *source)
{
    (void)source;
    return (struct stamp){0};
}

static const char *check_collections(struct node_records replica, const struct cluster_sim *cluster,
                                     const struct sim_node *damaged)
{
    static const struct txn_source_ops ops = {
        .get = replica_get, .scan = replica_scan, .flushed = never_flushed};
    struct txn txn;
    txn_init(&txn);
    txn.page_entries_max = cluster->page_entries_max;
    replica.damaged = damaged;
    txn_begin(&txn, &(struct txn_setting){.ops = &ops, .source = &replica, .reach = TXN_ALL_SLOTS});
    const char *violation = verify_collections(&txn);
    txn_release(&txn);
    return violation;
}

static bool add_to_digest(void *context, struct slice name, const struct record *record)
{
    uint64_t *digest = (uint64_t *)context + store_key_slot(name);
    *digest = hash64(name, *digest ^ record->stamp.counter);
    *digest = hash64(record->value, *digest ^ record->expiry_ms ^ record->type);
    return true;
}

// Compares a replica's records with those of the replicas checked earlier, and returns a
// description of the mismatch or NULL. If `is_set[slot]` is true, `digests[slot]` is an earlier
// replica's digest of that slot. This replica's digests are added to both arrays.
static const char *compare_records(struct node_records *replica, uint64_t *digests, bool *is_set)
{
    uint64_t *own = memory_zeroed(SLOTS, sizeof *own);
    const char *violation = NULL;
    struct store_key first;
    struct store_key end;
    store_key_of(&first, 0, RECORD_KEY, 0, slice_of(NULL, 0));
    store_key_of(&end, 0, RECORD_SYSTEM, SLOTS, slice_of(NULL, 0));
    if (replica_scan(replica, store_key_slice(&first), store_key_slice(&end), add_to_digest, own) !=
        ERR_OK)
        violation = "its records cannot be read";
    for (unsigned slot = 0; slot < SLOTS && violation == NULL; slot++) {
        if (!has_slot(replica, (uint16_t)slot))
            continue;
        if (is_set[slot] && digests[slot] != own[slot])
            violation = "its records differ from those of another replica";
        digests[slot] = own[slot];
        is_set[slot] = true;
    }
    free(own);
    return violation;
}

static bool add_size(void *context, struct slice name, const struct record *record)
{
    if (store_key_kind(name) != RECORD_SYSTEM)
        *(uint64_t *)context +=
            store_key_name(name).length + record->value.length + SIZE_OVERHEAD_BYTES;
    return true;
}

static const char *check_replica_size(struct node_records *replica, const struct storage *storage)
{
    struct slot_set slots = {0};
    struct store_key first;
    struct store_key end;
    uint64_t counted = 0;
    uint64_t found = 0;
    for (uint16_t slot = 0; slot < SLOTS; slot++)
        slot_set_put(&slots, slot, has_slot(replica, slot));
    store_key_of(&first, 0, RECORD_KEY, 0, slice_of(NULL, 0));
    store_key_of(&end, 0, RECORD_SYSTEM, SLOTS, slice_of(NULL, 0));
    bool is_right = replica_scan(replica, store_key_slice(&first), store_key_slice(&end), add_size,
                                 &found) == ERR_OK &&
                    slot_sizes_sum(storage, 0, &slots, &counted) && counted == found;
    return is_right ? NULL : "the sizes of its slots are wrong";
}

// Checks every node's records. Returns NULL if all are valid. Otherwise returns a description of
// the first problem, and sets `*index` to the node that has it.
static const char *find_violation(struct cluster_sim *cluster, unsigned *index)
{
    uint64_t *digests = memory_zeroed(SLOTS, sizeof *digests);
    bool *is_set = memory_zeroed(SLOTS, sizeof *is_set);
    const char *violation = NULL;
    for (unsigned i = 0; i < cluster->node_count && violation == NULL; i++) {
        struct node_records replica = {.tail = &host_strong(cluster->nodes[i].host)->storage.tail,
                                       .keyspace = &cluster_sim_map(cluster)->keyspaces[0],
                                       .self = sim_node_status(&cluster->nodes[i]).self};
        *index = i;
        violation = compare_records(&replica, digests, is_set);
        // Each excuse is counted, so the check first runs without any.
        if (violation == NULL && check_collections(replica, cluster, NULL) != NULL)
            violation = check_collections(replica, cluster, &cluster->nodes[i]);
        if (violation == NULL)
            violation = check_replica_size(&replica, &host_strong(cluster->nodes[i].host)->storage);
    }
    free(is_set);
    free(digests);
    return violation;
}

void replica_checks(struct cluster_sim *cluster)
{
    const char *violation = NULL;
    unsigned index = 0;
    for (unsigned attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
        violation = find_violation(cluster, &index);
        if (violation == NULL)
            return;
        timeline_run_until(cluster->timeline, timeline_now_us(cluster->timeline) + PAUSE_US);
    }
    cluster_sim_violation(cluster, "the replica on node %u is invalid: %s", index + 1, violation);
}

// A node that does not serve counts too, because none may serve during a change of the map.
static const struct sim_node *find_scrubbing(const struct cluster_sim *cluster)
{
    for (unsigned i = 0; i < cluster->node_count; i++) {
        const struct host *host = cluster->nodes[i].host;
        const struct strong *strong = host != NULL ? host_strong(host) : NULL;
        const struct integrity *integrity =
            strong != NULL && strong->local.live ? host_integrity(host) : NULL;
        if (integrity != NULL && (integrity->scrubs_finished < integrity->scrubs_started ||
                                  integrity->damaged_slots > 0))
            return &cluster->nodes[i];
    }
    return NULL;
}

size_t replica_checks_count_ranges(const struct cluster_sim *cluster)
{
    size_t records = 0;
    for (unsigned i = 0; i < cluster->node_count; i++) {
        size_t own = store_sim_durable(cluster->nodes[i].data, STORE_RECORDS)->count;
        records = own > records ? own : records;
    }
    return cluster->sync_range_items != 0 ? records / cluster->sync_range_items : 0;
}

static bool has_promoted(const struct cluster_sim *cluster, uint64_t *fewest_awaited)
{
    uint64_t awaited = shares_count_awaited(&cluster->newest);
    if (awaited >= *fewest_awaited)
        return false;
    *fewest_awaited = awaited;
    return true;
}

struct replica_totals replica_checks_totals(const struct cluster_sim *cluster)
{
    struct replica_totals totals = {0};
    for (unsigned i = 0; i < cluster->node_count; i++) {
        const struct host *host = cluster->nodes[i].host;
        const struct strong *strong = host != NULL ? host_strong(host) : NULL;
        if (strong == NULL)
            continue;
        totals.fetched_bytes += strong->catch_up.sync_bytes;
        totals.scrubbed_bytes += strong->storage.integrity.scrubbed_bytes;
    }
    return totals;
}

void replica_checks_scrub(struct cluster_sim *cluster)
{
    const struct sim_node *node = NULL;
    // A primary compares one follower of one keyspace at a time, and a new map repeats a round.
    uint64_t comparing_us =
        (uint64_t)2 * cluster->keyspace_count * cluster->node_count * cluster->round_trip_us;
    size_t attempts_per_range = 1 + 2 * cluster->round_trip_us / PAUSE_US;
    size_t attempts_max = replica_checks_count_ranges(cluster) * attempts_per_range +
                          comparing_us / PAUSE_US + (size_t)3 * ATTEMPTS_MAX;
    for (unsigned i = 0; i < cluster->node_count; i++)
        if (cluster->nodes[i].host != NULL && host_scrub(cluster->nodes[i].host) == ERR_OK)
            node = &cluster->nodes[i];
    uint64_t fewest_awaited = UINT64_MAX;
    // With a tiny memory account, reading the digests of many keyspaces takes a minute.
    size_t reading_attempts = attempts_max;
    for (size_t attempt = 0; node != NULL && attempt < attempts_max; attempt++) {
        uint64_t scrubbed_bytes = replica_checks_totals(cluster).scrubbed_bytes;
        timeline_run_until(cluster->timeline, timeline_now_us(cluster->timeline) + PAUSE_US);
        node = find_scrubbing(cluster);
        if (replica_checks_totals(cluster).scrubbed_bytes > scrubbed_bytes &&
            reading_attempts > 0) {
            reading_attempts--;
            attempts_max++;
        }
        // A catch-up that is still running leaves more digests to compare.
        if (has_promoted(cluster, &fewest_awaited))
            attempt = 0;
    }
    if (node != NULL)
        cluster_sim_violation(cluster, "the scrub or a repair of node %u does not end",
                              node->index + 1);
}
