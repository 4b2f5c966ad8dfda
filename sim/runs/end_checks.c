#include "sim/runs/end_checks.h"

#include "base/check.h"
#include "core/map/next_slots.h"
#include "core/strong/storage/expiry.h"
#include "core/strong/storage/key_counts.h"
#include "core/strong/storage/key_index.h"
#include "core/strong/strong_state.h"
#include "sim/runs/replica_checks.h"
#include "sim/cluster/environment.h"

enum { LOOK_US = 20000, READ_LOOKS = 1000, CLEANING_LOOKS = 2000 };

// The cleanup may last as long as it advances, so its cost is bounded. The harshest cache needs
// about a fifth of this.
enum { CLEANING_READS_PER_RECORD_MAX = 100, CLEANING_SPARE_RECORDS = 100 };

bool end_checks_is_whole(const struct cluster_map *map, unsigned nodes)
{
    if (map == NULL || map->node_count != nodes || node_set_count(cluster_map_live(map)) != nodes)
        return false;
    for (unsigned i = 0; i < map->node_count; i++)
        if (map->nodes[i].leaving)
            return false;
    for (unsigned i = 0; i < map->keyspaces[0].set_count; i++) {
        const struct replica_set *set = &map->keyspaces[0].sets[i];
        if (set->in_sync != set->target || set->joining != 0 || set->primary != set->target_primary)
            return false;
    }
    return true;
}

bool end_checks_at_rest(const struct cluster_sim *cluster)
{
    const struct cluster_map *newest = cluster_sim_map(cluster);
    for (unsigned i = 0; i < cluster->node_count; i++) {
        struct node_status status = sim_node_status(&cluster->nodes[i]);
        if (cluster->nodes[i].roams)
            continue;
        if (newest == NULL || status.epoch != newest->epoch || !status.serving ||
            status.in_flight != 0)
            return false;
    }
    return true;
}

bool end_checks_live_at_rest(const struct cluster_sim *cluster)
{
    const struct cluster_map *map = cluster_sim_map(cluster);
    for (unsigned i = 0; map != NULL && i < cluster->watched_count; i++)
        if (map_keyspace_slot(&map->keyspaces[0], cluster->watched[i])->primary == NODE_NONE)
            return true;
    for (unsigned i = 0; map != NULL && i < cluster->node_count; i++) {
        struct node_status status = sim_node_status(&cluster->nodes[i]);
        const struct map_node *node = cluster_map_node(map, status.self);
        if (node != NULL && node->state == NODE_UP && status.in_flight != 0)
            return false;
    }
    return map != NULL;
}

bool end_checks_lacks_replicas(const struct cluster_map *map)
{
    const struct map_keyspace *keyspace = &map->keyspaces[0];
    for (unsigned i = 0; i < keyspace->set_count; i++)
        if (next_slots_retained(map, &keyspace->keyspace, keyspace->sets[i].in_sync) != 0)
            return true;
    return false;
}

// --- every key through every node, the same everywhere

static void run_for(struct workload_sim *workload, uint64_t us)
{
    struct timeline *timeline = workload->cluster->timeline;
    timeline_run_until(timeline,
                       timeline_now_us(timeline) + environment_scaled_us(workload->cluster, us));
}

static void read_everything(struct workload_sim *workload)
{
    for (unsigned key = 0; key < workload->key_count; key++) {
        for (unsigned i = 0;
             i < workload->cluster->node_count && workload->cluster->violation == NULL; i++) {
            int answered = 0;
            workload_read(workload, key, &workload->cluster->nodes[i], &answered);
            for (int looks = 0; answered == 0 && looks < READ_LOOKS; looks++)
                run_for(workload, LOOK_US);
            if (answered != 1 && !ledger_excuses_key(workload->cluster, workload->keys[key].name))
                cluster_sim_violation(workload->cluster, "%s cannot be read at node %u",
                                      workload->keys[key].name, i + 1);
        }
    }
}

// A new node knows one other node, and cannot join while that node is down.
static bool may_be_unable_to_join(const struct sim_node *node)
{
    bool is_any_down = false;
    for (unsigned i = 0; i < node->cluster->node_count; i++)
        is_any_down |= node->cluster->nodes[i].state == SIM_NODE_DEAD;
    return is_any_down && node->epoch_seen == 0;
}

// A removed node serves nothing. It may run for a session's timeout before it has handed over its
// optimistic operations (rule R17).
static bool is_handing_over(const struct sim_node *node)
{
    if (!node->leaves || node->host == NULL || host_map(node->host) == NULL)
        return false;
    const struct agreement *agreement = host_agreement(node->host);
    return agreement->was_named && agreement_self(agreement) == NODE_NONE;
}

// A damaged key stays unreadable while its intact copies are on nodes that are down (rule 75).
static bool awaits_copy(const struct cluster_sim *cluster, const char *key)
{
    struct store_key name;
    bool is_damaged = false;
    uint16_t slot = slot_of_key(slice_of_text(key));
    node_set in_sync = map_keyspace_slot(&cluster->newest.keyspaces[0], slot)->in_sync;
    store_key_make(&name, 0, slot, slice_of_text(key));
    for (unsigned i = 0; i < cluster->node_count; i++) {
        const struct sim_node *node = &cluster->nodes[i];
        const struct pair *pair =
            pairs_find(store_sim_durable(node->data, STORE_RECORDS), store_key_slice(&name));
        if (pair == NULL || !node_set_has(in_sync, sim_node_status(node).self))
            continue;
        if (!disks_is_unreadable(pair))
            return false;
        is_damaged = true;
    }
    return is_damaged;
}

static bool can_be_read(struct workload_sim *workload, unsigned key, struct sim_node *node,
                        uint64_t end_us)
{
    struct timeline *timeline = workload->cluster->timeline;
    while (node->state == SIM_NODE_RUNS && timeline_now_us(timeline) < end_us) {
        int answered = 0;
        workload_read(workload, key, node, &answered);
        for (int looks = 0; answered == 0 && looks < READ_LOOKS; looks++)
            run_for(workload, LOOK_US);
        if (answered == 1 || may_be_unable_to_join(node) || is_handing_over(node) ||
            awaits_copy(workload->cluster, workload->keys[key].name))
            return true;
        run_for(workload, LOOK_US);
    }
    return node->state != SIM_NODE_RUNS;
}

bool end_checks_serves(struct workload_sim *workload, uint64_t us_max)
{
    uint64_t end_us = timeline_now_us(workload->cluster->timeline) + us_max;
    for (unsigned key = 0; key < workload->key_count; key++)
        for (unsigned i = 0; i < workload->cluster->node_count; i++)
            if (!can_be_read(workload, key, &workload->cluster->nodes[i], end_us))
                return false;
    return true;
}

const struct sim_node *end_checks_await_handovers(struct workload_sim *workload, uint64_t us_max)
{
    struct cluster_sim *cluster = workload->cluster;
    uint64_t end_us = timeline_now_us(cluster->timeline) + us_max;
    for (unsigned i = 0; i < cluster->node_count; i++) {
        const struct sim_node *node = &cluster->nodes[i];
        while (node->state == SIM_NODE_RUNS && is_handing_over(node)) {
            if (timeline_now_us(cluster->timeline) >= end_us)
                return node;
            run_for(workload, LOOK_US);
        }
    }
    return NULL;
}

struct local_read {
    struct stamp stamp;
    uint64_t value_hash;
    enum err error;
};

static void on_local(void *context, const struct reply *reply)
{
    struct local_read *read = context;
    struct cursor in = cursor_of(reply->value);
    *read = (struct local_read){
        .stamp = reply->stamp, .value_hash = cursor_u64_be(&in), .error = reply->error};
}

static void compare_replicas(struct workload_sim *workload)
{
    // The replicas are compared at one instant, so no read may wait for the disk.
    for (unsigned i = 0; i < workload->cluster->node_count; i++)
        store_sim_end_misses(workload->cluster->nodes[i].data);
    const struct cluster_map *map = cluster_sim_map(workload->cluster);
    for (unsigned key = 0; key < workload->key_count; key++) {
        struct slice name = slice_of_text(workload->keys[key].name);
        const struct replica_set *set = map_keyspace_slot(&map->keyspaces[0], slot_of_key(name));
        struct local_read first = {.error = ERR_COUNT};
        for (unsigned i = 0; i < workload->cluster->node_count; i++) {
            struct sim_node *node = &workload->cluster->nodes[i];
            if (!node_set_has(set->in_sync, sim_node_status(node).self))
                continue;
            struct request request = {
                .kind = REQUEST_READ, .key = name, .consistency = CONSISTENCY_LOCAL};
            struct local_read own = {.error = ERR_COUNT};
            cluster_sim_request(node, &request, on_local, &own);
            if (first.error == ERR_COUNT)
                first = own;
            watcher_sim_compare(node, workload->keys[key].name, own.stamp, own.error != ERR_OK);
            if (own.error != first.error || stamp_compare(own.stamp, first.stamp) != 0 ||
                own.value_hash != first.value_hash)
                cluster_sim_loss(workload->cluster, "the replicas of %s differ",
                                 workload->keys[key].name);
        }
    }
}

// How many records a node may hold in the end: those of the keys whose slots it keeps in sync.
static size_t records_most(const struct workload_sim *workload, node_id self)
{
    const struct cluster_map *map = cluster_sim_map(workload->cluster);
    size_t most = 0;
    for (unsigned key = 0; key < workload->key_count; key++) {
        uint16_t slot = slot_of_key(slice_of_text(workload->keys[key].name));
        most += node_set_has(map_keyspace_slot(&map->keyspaces[0], slot)->in_sync, self);
    }
    return most;
}

// The results of writes with idempotency keys outlast the run.
static bool is_stored_result(enum store_kind kind, struct slice name)
{
    return kind == RECORD_SYSTEM && name.bytes[0] == SYSTEM_DONE;
}

static bool has_expiry_entries(const struct sim_node *node)
{
    const struct pairs *entries = store_sim_durable(node->data, STORE_EXPIRIES);
    for (size_t i = 0; i < entries->count; i++) {
        struct expiry expiry;
        bool is_kept = expiry_parse(entries->items[i]->key, &expiry) &&
                       is_stored_result(expiry.kind, expiry.key);
        if (!is_kept && !ledger_excuses_expiry(node, entries->items[i]->key))
            return true;
    }
    return false;
}

static bool has_more_records(const struct sim_node *node, size_t most)
{
    const struct pairs *records = store_sim_durable(node->data, STORE_RECORDS);
    size_t count = records->count;
    for (size_t i = 0; i < records->count && count > most; i++) {
        struct slice key = records->items[i]->key;
        count -= is_stored_result(store_key_kind(key), store_key_name(key)) ||
                 ledger_excuses_leftover(node, key);
    }
    return count > most;
}

// Marks are cleared, certificates and moved data are gone, and what expires has: in the end only
// what is alive is stored.
// The first node where it is not so, or NULL.
static const struct sim_node *first_unclean(const struct workload_sim *workload)
{
    for (unsigned i = 0; i < workload->cluster->node_count; i++) {
        const struct sim_node *node = &workload->cluster->nodes[i];
        if (store_sim_pairs(node->data, STORE_MARKS) != 0 || has_expiry_entries(node) ||
            has_more_records(node, records_most(workload, sim_node_status(node).self)))
            return node;
    }
    return NULL;
}

// How far the nodes' times of day are apart: a record ends by the clock of its primary.
static uint64_t walls_apart_us(const struct cluster_sim *cluster)
{
    uint64_t least_ms = UINT64_MAX;
    uint64_t most_ms = 0;
    for (unsigned i = 0; i < cluster->node_count; i++) {
        uint64_t wall_ms = sim_node_wall_ms(&cluster->nodes[i]);
        least_ms = wall_ms < least_ms ? wall_ms : least_ms;
        most_ms = wall_ms > most_ms ? wall_ms : most_ms;
    }
    return (most_ms - least_ms) * 1000;
}

// A lost key never expires, and keeps its pages until an operator deletes it (rule 61). Returns
// whether the node had such a key.
static bool delete_lost_keys(struct sim_node *node)
{
    bool has_lost = false;
    struct pairs records = {0};
    pairs_copy(&records, store_sim_durable(node->data, STORE_RECORDS));
    for (size_t i = 0; i < records.count; i++) {
        struct slice name = records.items[i]->key;
        const struct request request = {.kind = REQUEST_DELETE,
                                        .keyspace = store_key_keyspace(name),
                                        .key = store_key_name(name)};
        if (store_key_kind(name) == RECORD_KEY && disks_is_unreadable(records.items[i]) &&
            ledger_excuses_damage(&node->cluster->ledger, store_key_slot(name))) {
            cluster_sim_request(node, &request, host_ignore_reply, NULL);
            has_lost = true;
        }
    }
    pairs_release(&records);
    return has_lost;
}

static uint64_t count_reads(const struct cluster_sim *cluster)
{
    uint64_t count = 0;
    for (unsigned i = 0; i < cluster->node_count; i++)
        count += store_sim_reads(cluster->nodes[i].data);
    return count;
}

// Returns what first_unclean still finds after the stores have not shrunk for a long time.
static const struct sim_node *await_cleanup(struct workload_sim *workload)
{
    uint64_t looks_max = CLEANING_LOOKS + walls_apart_us(workload->cluster) / LOOK_US;
    size_t fewest = SIZE_MAX;
    size_t records = cluster_sim_count_records(workload->cluster);
    uint64_t earlier_reads = count_reads(workload->cluster);
    for (uint64_t looks = 0; looks < looks_max && first_unclean(workload) != NULL; looks++) {
        run_for(workload, LOOK_US);
        if (cluster_sim_count_records(workload->cluster) < fewest) {
            fewest = cluster_sim_count_records(workload->cluster);
            looks = 0;
        }
    }
    uint64_t reads = count_reads(workload->cluster) - earlier_reads;
    if (reads > CLEANING_READS_PER_RECORD_MAX * (records + CLEANING_SPARE_RECORDS))
        cluster_sim_violation(workload->cluster, "the cleanup needs too many reads for %zu records",
                              records);
    return first_unclean(workload);
}

static void wait_until_clean(struct workload_sim *workload)
{
    const struct sim_node *node = await_cleanup(workload);
    if (node != NULL && workload->cluster->has_bit_rot &&
        delete_lost_keys(&workload->cluster->nodes[node->index]))
        node = await_cleanup(workload);
    const struct pairs *records =
        node != NULL ? store_sim_durable(node->data, STORE_RECORDS) : NULL;
    for (size_t i = 0; records != NULL && i < records->count; i++) {
        struct slice key = records->items[i]->key;
        struct slice name = store_key_name(key);
        cluster_sim_trace(workload->cluster, "a record of kind %d remains in slot %u: 0x%02x, %.*s",
                          (int)store_key_kind(key), store_key_slot(key), name.bytes[0],
                          store_key_kind(key) == RECORD_KEY ? (int)name.length : 0,
                          (const char *)name.bytes);
    }
    if (node != NULL)
        cluster_sim_violation(workload->cluster,
                              "garbage remains: node %u has %zu write intents, %zu expiry entries "
                              "and %zu records for at most %zu live keys",
                              node->index + 1, store_sim_pairs(node->data, STORE_MARKS),
                              store_sim_pairs(node->data, STORE_EXPIRIES),
                              store_sim_pairs(node->data, STORE_RECORDS),
                              records_most(workload, sim_node_status(node).self));
}

size_t end_checks_optimistic_pairs(const struct cluster_sim *cluster)
{
    static const enum store_table tables[] = {STORE_OPERATIONS, STORE_VERSIONS, STORE_SPACES,
                                              STORE_LABELS};
    size_t pairs = 0;
    for (unsigned i = 0; i < cluster->node_count; i++)
        for (unsigned j = 0; j < sizeof tables / sizeof tables[0]; j++)
            pairs += store_sim_pairs(cluster->nodes[i].data, tables[j]);
    return pairs;
}

static bool count_key(void *context, struct slice name, const struct record *record)
{
    struct key_count *count = context;
    (void)name;
    count->keys++;
    count->expiring += record->expiry_ms != 0;
    return true;
}

// Each node's key counters must agree with its records.
static void check_counters(struct cluster_sim *cluster)
{
    for (unsigned i = 0; i < cluster->node_count; i++) {
        const struct strong *strong = host_strong(cluster->nodes[i].host);
        struct key_count counted;
        struct key_count found = {0};
        struct store_key first;
        struct store_key end;
        store_key_make(&first, 0, 0, slice_of(NULL, 0));
        store_key_make(&end, 0, SLOTS, slice_of(NULL, 0));
        if ((!key_counts_sum(&strong->storage, 0, NULL, &counted) ||
             tail_scan(&strong->storage.tail, store_key_slice(&first), store_key_slice(&end),
                       count_key, &found, STORE_PLAIN) != ERR_OK ||
             counted.keys != found.keys || counted.expiring != found.expiring))
            cluster_sim_violation(cluster, "the key counters of node %u are wrong", i + 1);
    }
}

struct index_comparison {
    struct buf names; // the length-prefixed store keys that the index names
    uint64_t count;
};

static bool collect_indexed(void *context, struct slice key, struct slice value)
{
    struct index_comparison *check = context;
    struct indexed_key entry;
    struct store_key name;
    if (!key_index_parse(key, value, &entry))
        return false;
    key_position_to_record(entry.position, 0, entry.slot, &name);
    buf_append_counted(&check->names, store_key_slice(&name));
    check->count++;
    return true;
}

// Returns whether the key index of the keyspace `default` names exactly the node's stored keys.
static bool has_exact_index(const struct strong *strong)
{
    struct index_comparison check = {.count = 0};
    struct key_count counted;
    struct index_key first;
    struct index_key end;
    struct record record;
    buf_init(&check.names, SIZE_MAX / 2);
    bool is_off = key_index_state(&strong->storage, 0) == KEY_INDEX_OFF;
    bool is_exact =
        (is_off || key_index_state(&strong->storage, 0) == KEY_INDEX_READY) &&
        key_counts_sum(&strong->storage, 0, NULL, &counted) &&
        strong->storage.data->ops->scan(strong->storage.data->self, STORE_KEY_INDEX,
                                        index_key_make(&first, 0, slice_of(NULL, 0)),
                                        index_key_make(&end, 1, slice_of(NULL, 0)), collect_indexed,
                                        &check, STORE_PLAIN) == ERR_OK &&
        check.count == (is_off ? 0 : counted.keys);
    for (struct cursor in = cursor_of(buf_slice(&check.names)); is_exact && cursor_left(&in) > 0;)
        is_exact = tail_read(&strong->storage.tail, NULL, cursor_counted(&in), &record) == ERR_OK;
    buf_release(&check.names);
    return is_exact;
}

static bool has_pending_writes(const struct cluster_sim *cluster)
{
    for (unsigned i = 0; i < cluster->node_count; i++) {
        const struct storage *storage = &host_strong(cluster->nodes[i].host)->storage;
        // A node that has just joined may still be syncing the note that its index is complete.
        if (storage->tail.entries.count > 0 || key_index_state(storage, 0) == KEY_INDEX_STARTING)
            return true;
    }
    return false;
}

static void check_key_indexes(struct workload_sim *workload)
{
    struct cluster_sim *cluster = workload->cluster;
    // The counters already reflect a removal that has not reached the store and its index yet.
    for (unsigned looks = 0; looks < CLEANING_LOOKS && has_pending_writes(cluster); looks++)
        run_for(workload, LOOK_US);
    for (unsigned i = 0; i < cluster->node_count; i++) {
        const struct strong *strong = host_strong(cluster->nodes[i].host);
        if (!has_exact_index(strong))
            cluster_sim_violation(cluster, "the key index of node %u is wrong", i + 1);
    }
}

void end_checks(struct workload_sim *workload)
{
    const struct cluster_sim *cluster = workload->cluster;
    if (cluster->violation == NULL)
        read_everything(workload);
    if (cluster->violation == NULL)
        wait_until_clean(workload);
    if (cluster->violation == NULL)
        compare_replicas(workload);
    if (cluster->violation == NULL)
        check_counters(workload->cluster);
    if (cluster->violation == NULL)
        check_key_indexes(workload);
    if (cluster->violation == NULL)
        replica_checks_scrub(workload->cluster);
}
