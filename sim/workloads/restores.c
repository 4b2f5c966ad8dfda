// Clients change source keys of every type. Another client takes snapshots, and loads their entries
// under other names, chunk by chunk, as `brusio restore` does. It repeats some chunks and abandons
// some keys. Between chunks, it exports the target, which must equal a snapshot as a whole: the
// last one whose restore was acknowledged, or one whose outcome is unknown.
//
// Some restores use --if-absent, while a client overwrites or deletes the target between chunks.
//
// In the end, Redis commands must find no difference between the sources and their restored copies,
// and no page of an abandoned restore may stay on a disk.

#include "base/check.h"
#include "core/executor/entry_page.h"
#include "core/executor/load.h"
#include "core/tree/staging.h"
#include "sim/workloads/snapshot_client.h"
#include "sim/workloads/workload.h"
#include "sim/cluster/environment.h"

#include <stdio.h>

enum {
    NAME_BYTES = 16,
    COMMAND_BYTES = 200,
    QUERIES_MAX = 3,
    TARGET_SLOTS = 2,
    ENTRIES_BYTES_MAX = 64 << 10,
    FAILURES_MAX = 4,
    FINAL_ATTEMPTS_MAX = 100,
    GROUP_ENTRIES_MAX = 3,
    GAP_US_MAX = 20 * 1000,
    SECOND_US = 1000 * 1000,
    EXPIRY_SLACK_MS = 100 * 1000
};

#define SOURCE_PREFIX "{rs}"
#define TARGET_PREFIX "{rt"

// In a command, @ stands for the key and # for a random digit.
static const struct source {
    const char *write;
    const char *queries[QUERIES_MAX]; // none if the key expires during the run
    bool loses_fields;                // they expire, so the key differs from its snapshot
} sources[] = {
    {"hset @ a# # b# # c# # d# # e# #;hexpire @ 9000000 fields 2 a# b#",
     {"hgetall @", "hpexpiretime @ fields 10 a0 a1 a2 a3 a4 b5 b6 b7 b8 b9"},
     false},
    {"rpush @ # # # # # # # # # #;ltrim @ -25 -1;lset @ # #;lrem @ 3 #", {"lrange @ 0 -1"}, false},
    {"sadd @ a# b# c# d# e#;srem @ a#;expire @ 9000000", {"smembers @"}, false},
    {"zadd @ # a# # b# # c# # d#;zrem @ a#",
     {"zrange @ 0 -1 withscores", "zmscore @ a0 a1 b2 c3 d4"},
     false},
    {"xadd @ maxlen 9 * f #;xgroup create @ g 0;xreadgroup group g c# count 1 streams @ >;"
     "xautoclaim @ g c# 0 0 count 1;xgroup delconsumer @ g c#",
     {"xrange @ - +", "xpending @ g", "xinfo groups @"},
     false},
    {"set @ # ex 9000000", {"get @"}, false},
    {"setrange @ 630# x;setrange @ ### y;setrange @ 38# z", {"get @"}, false},
    {"sadd @ a# b# c# d# e# f# g#;pexpire @ 2#00", {NULL}, false},
    {"hsetex @ px 2#00 fields 4 a# 1 b# 1 c# 1 d# 1", {NULL}, true},
};

enum { RESTORES_KEYS = sizeof sources / sizeof *sources };

// What a key holds, however it is divided into chunks. All zeros stand for a missing key.
struct contents {
    struct hash128 sum;
    bool has_ttl;
    bool is_final; // from the final restore, which runs without a size limit
};

struct target {
    uint8_t entries[ENTRIES_BYTES_MAX]; // of the current snapshot, under the target's name
    size_t length;
    struct contents snapshot;
    struct contents acknowledged;
    // A write whose outcome is unknown may take effect at any later time.
    struct contents unknown[(WORKLOAD_ACTS_MAX + FINAL_ATTEMPTS_MAX) * FAILURES_MAX];
    unsigned unknown_count;
};

struct restores {
    struct snapshot_client snapshot;
    struct target targets[RESTORES_KEYS];
    bool is_running;
    bool is_final; // no key is abandoned on purpose
    bool is_complete;
    bool if_absent;
    unsigned failures;
    unsigned key;
    size_t offset; // of the entries that are being loaded,
    size_t end;    // and of the next ones
    struct contents exported;
    struct contents written; // by the client that races with the restore
};

static const char *source_name(unsigned key, char name[NAME_BYTES])
{
    snprintf(name, NAME_BYTES, SOURCE_PREFIX "%u", key);
    return name;
}

static const char *target_name(unsigned key, char name[NAME_BYTES])
{
    snprintf(name, NAME_BYTES, TARGET_PREFIX "%u}%u", key % TARGET_SLOTS, key);
    return name;
}

static const char *expand(struct workload *workload, const char *pattern, const char *name,
                          char command[COMMAND_BYTES])
{
    size_t length = 0;
    for (; *pattern != '\0'; pattern++) {
        CHECK(length + NAME_BYTES < COMMAND_BYTES);
        if (*pattern == '@')
            length += (size_t)snprintf(command + length, NAME_BYTES, "%s", name);
        else if (*pattern == '#')
            command[length++] = "0123456789"[workload_draw(workload, 10)];
        else
            command[length++] = *pattern;
    }
    command[length] = '\0';
    return command;
}

static void write_source(struct workload *workload, unsigned key)
{
    char name[NAME_BYTES];
    char command[COMMAND_BYTES];
    struct redis_client *client = workload_open_pipeline(workload, NULL)->client;
    redis_client_add(client, "multi;%s;exec",
                     expand(workload, sources[key].write, source_name(key, name), command));
    redis_client_send(client);
}

static void add_entry(struct contents *contents, const struct snapshot_entry *entry)
{
    struct hash128 summand = snapshot_entry_summand(entry);
    contents->sum.low += summand.low;
    contents->sum.high += summand.high + (contents->sum.low < summand.low);
}

static void continue_with(struct workload *workload, workload_step *step)
{
    workload_after(workload, workload_draw(workload, GAP_US_MAX), step, 0);
}

static void send_request(struct workload *workload, const struct request *request,
                         host_reply *on_reply)
{
    workload->pending++;
    workload->operations++;
    cluster_sim_request(workload_any_node(workload), request, on_reply, workload);
}

// --- exporting a target

static void load_next(struct workload *workload, unsigned item);

// A key with a TTL can be evicted under a size limit that was set after its restore.
static bool explains(const struct workload *workload, const struct contents *expected,
                     struct hash128 found)
{
    const struct restores *restores = workload->state;
    bool may_vanish =
        sources[restores->key].queries[0] == NULL ||
        (expected->has_ttl && workload->cluster->has_had_size_limit && !expected->is_final);
    return (found.low == expected->sum.low && found.high == expected->sum.high) ||
           (found.low == 0 && found.high == 0 && may_vanish);
}

static void judge_target(struct workload *workload, struct hash128 found, const char *fault)
{
    const struct restores *restores = workload->state;
    const struct target *target = &restores->targets[restores->key];
    bool is_explained = explains(workload, &target->acknowledged, found);
    for (unsigned i = 0; i < target->unknown_count; i++)
        is_explained |= explains(workload, &target->unknown[i], found);
    char name[NAME_BYTES];
    if (!is_explained && !sources[restores->key].loses_fields)
        cluster_sim_key_loss(workload->cluster, target_name(restores->key, name),
                             "restored key %u %s", restores->key, fault);
}

static void export_page(struct workload *workload, struct slice cursor);

static void on_exported(void *context, const struct reply *reply)
{
    struct workload *workload = context;
    struct restores *restores = workload->state;
    struct cursor in = cursor_of(reply->value);
    struct slice cursor = cursor_counted(&in);
    workload->pending--;
    for (struct snapshot_entry entry; snapshot_entry_next(&in, &entry);)
        add_entry(&restores->exported, &entry);
    if (reply->error == ERR_OK && cursor.length > 0) {
        export_page(workload, cursor);
        return;
    }
    if (reply->error == ERR_OK)
        judge_target(workload, restores->exported.sum, "differs from its snapshot");
    continue_with(workload, load_next);
}

static void export_page(struct workload *workload, struct slice cursor)
{
    const struct restores *restores = workload->state;
    char name[NAME_BYTES];
    struct buf value;
    struct request request =
        entry_page_request(0, slice_of_text(target_name(restores->key, name)), cursor, &value);
    send_request(workload, &request, on_exported);
    buf_release(&value);
}

static void export_target(struct workload *workload, unsigned item)
{
    struct restores *restores = workload->state;
    (void)item;
    restores->exported = (struct contents){0};
    export_page(workload, slice_of(NULL, 0));
}

// --- loading

static void on_raced(void *context, const struct reply *reply)
{
    struct workload *workload = context;
    struct restores *restores = workload->state;
    struct target *target = &restores->targets[restores->key];
    workload->pending--;
    if (reply->error == ERR_OK)
        target->acknowledged = restores->written;
    if (reply->error == ERR_UNKNOWN) {
        target->unknown[target->unknown_count++] = restores->written;
        restores->failures++;
    }
    continue_with(workload, load_next);
}

static void race_with_restore(struct workload *workload)
{
    struct restores *restores = workload->state;
    char name[NAME_BYTES];
    struct request request = {.kind = REQUEST_DELETE,
                              .key = slice_of_text(target_name(restores->key, name))};
    restores->written = (struct contents){0};
    if (restores->offset > 0 && workload_draw(workload, 2) == 0) {
        request.kind = REQUEST_PUT;
        request.value = slice_of_text("newer");
        add_entry(&restores->written,
                  &(struct snapshot_entry){.key = request.key, .value = request.value});
    }
    send_request(workload, &request, on_raced);
}

// Judges the reply to the last chunk of a restore with --if-absent. Returns whether it has written
// the key. A key that needs several requests is also skipped if it existed during an earlier one.
static bool judge_conditional_load(struct workload *workload, const struct reply *reply)
{
    const struct restores *restores = workload->state;
    const struct target *target = &restores->targets[restores->key];
    struct cursor in = cursor_of(reply->value);
    bool is_written = cursor_varint(&in) == 0;
    char name[NAME_BYTES];
    if (is_written)
        judge_target(workload, (struct hash128){0}, "has replaced an existing key");
    else if (restores->offset == 0 && target->acknowledged.sum.low == 0 &&
             target->unknown_count == 0)
        cluster_sim_key_loss(workload->cluster, target_name(restores->key, name),
                             "a restore has skipped the absent key %u", restores->key);
    return is_written;
}

static void on_loaded(void *context, const struct reply *reply)
{
    struct workload *workload = context;
    struct restores *restores = workload->state;
    struct target *target = &restores->targets[restores->key];
    bool is_last = restores->end == target->length;
    workload->pending--;
    cluster_sim_trace(workload->cluster, "restore of key %u, bytes %zu to %zu of %zu: %s",
                      restores->key, restores->offset, restores->end, target->length,
                      err_name(reply->error));
    if (reply->error == ERR_INVALID)
        cluster_sim_violation(workload->cluster, "a snapshot of key %u is invalid", restores->key);
    if (is_last && reply->error == ERR_OK &&
        (!restores->if_absent || judge_conditional_load(workload, reply)))
        target->acknowledged = target->snapshot;
    if (is_last && reply->error == ERR_UNKNOWN)
        target->unknown[target->unknown_count++] = target->snapshot;
    // After a mismatch, the earlier chunks are gone. A client whose reply is lost repeats a chunk.
    if (reply->error == ERR_MISMATCH)
        restores->offset = restores->end = 0;
    else if (reply->error == ERR_OK && workload_draw(workload, 8) != 0)
        restores->offset = restores->end;
    restores->failures += reply->error != ERR_OK;
    continue_with(workload, is_last || workload_draw(workload, 8) == 0 ? export_target : load_next);
}

// Returns where the next request's entries end. Only one primary accepts several at once.
static size_t draw_end(struct workload *workload, const struct target *target, size_t offset)
{
    const struct map_keyspace *keyspace = &cluster_sim_map(workload->cluster)->keyspaces[0];
    bool forms_groups = keyspace_has_one_primary(&keyspace->keyspace);
    unsigned count = 1 + (forms_groups ? workload_draw(workload, GROUP_ENTRIES_MAX) : 0);
    struct cursor in = cursor_of(slice_of(target->entries + offset, target->length - offset));
    for (struct snapshot_entry entry; count > 0 && snapshot_entry_next(&in, &entry);)
        count--;
    return target->length - cursor_left(&in);
}

static void send_load(struct workload *workload, struct slice entries)
{
    const struct restores *restores = workload->state;
    struct buf conditional;
    buf_init(&conditional, SIZE_MAX);
    if (restores->if_absent) {
        snapshot_entries_append_if_absent(&conditional, entries);
        entries = buf_slice(&conditional);
    }
    struct request request = load_request(0, entries);
    send_request(workload, &request, on_loaded);
    buf_release(&conditional);
}

static void load_next(struct workload *workload, unsigned item)
{
    struct restores *restores = workload->state;
    bool abandons = !restores->is_final && workload_draw(workload, 16) == 0;
    (void)item;
    while (restores->key < RESTORES_KEYS &&
           (abandons || restores->offset == restores->targets[restores->key].length)) {
        restores->key++;
        restores->offset = restores->end = 0;
        abandons = false;
    }
    if (restores->key == RESTORES_KEYS || restores->failures == FAILURES_MAX) {
        restores->is_complete = restores->key == RESTORES_KEYS;
        restores->is_running = false;
        return;
    }
    const struct target *target = &restores->targets[restores->key];
    bool repeats = restores->end != restores->offset;
    if (restores->if_absent && !repeats && sources[restores->key].queries[0] != NULL &&
        workload_draw(workload, 3) == 0) {
        race_with_restore(workload);
        return;
    }
    if (!repeats)
        restores->end = draw_end(workload, target, restores->offset);
    send_load(workload,
              slice_of(target->entries + restores->offset, restores->end - restores->offset));
}

// --- taking a snapshot

static void take_entry(void *context, const struct snapshot_entry *entry)
{
    struct workload *workload = context;
    struct restores *restores = workload->state;
    if (!slice_begins(entry->key, slice_of_text(SOURCE_PREFIX)))
        return;
    unsigned key = entry->key.bytes[strlen(SOURCE_PREFIX)] - '0';
    struct target *target = &restores->targets[key];
    struct snapshot_entry renamed = *entry;
    char name[NAME_BYTES];
    struct buf bytes;
    renamed.key = slice_of_text(target_name(key, name));
    add_entry(&target->snapshot, &renamed);
    target->snapshot.has_ttl = entry->expiry_ms != 0;
    target->snapshot.is_final = restores->is_final;
    buf_init(&bytes, ENTRIES_BYTES_MAX - target->length);
    snapshot_entry_append(&bytes, &renamed);
    CHECK(!bytes.overflown);
    memcpy(target->entries + target->length, bytes.bytes, bytes.length);
    target->length += bytes.length;
    buf_release(&bytes);
}

static void read_snapshot(struct workload *workload, unsigned item)
{
    struct restores *restores = workload->state;
    enum err error = snapshot_client_read(&restores->snapshot, take_entry, workload);
    (void)item;
    restores->is_running = error == ERR_OK || error == ERR_BUSY;
    if (restores->is_running)
        continue_with(workload, error == ERR_OK ? load_next : read_snapshot);
}

// Takes the snapshot at a node that has the sources.
static void begin_restore(struct workload *workload)
{
    struct restores *restores = workload->state;
    struct cluster_sim *cluster = workload->cluster;
    const struct cluster_map *map = cluster_sim_map(cluster);
    node_set replicas =
        map_keyspace_slot(&map->keyspaces[0], slot_of_key(slice_of_text(SOURCE_PREFIX)))->in_sync;
    struct sim_node *node = workload_any_node(workload);
    const struct map_node *member = cluster_map_node_of_store(map, node->store_id);
    if (restores->is_running || member == NULL || !node_set_has(replicas, member->id) ||
        !snapshot_client_begin(&restores->snapshot, node))
        return;
    for (unsigned key = 0; key < RESTORES_KEYS; key++) {
        restores->targets[key].length = 0;
        restores->targets[key].snapshot = (struct contents){0};
    }
    restores->is_running = true;
    restores->if_absent = !restores->is_final && workload_draw(workload, 3) == 0;
    restores->is_complete = false;
    restores->key = restores->failures = 0;
    restores->offset = restores->end = 0;
    continue_with(workload, read_snapshot);
}

static void restores_act(struct workload *workload)
{
    write_source(workload, workload_draw(workload, RESTORES_KEYS));
    if (workload_draw(workload, 4) == 0)
        begin_restore(workload);
}

// --- the final checks

static void await_idle(struct workload *workload)
{
    for (unsigned seconds = 0; seconds < 1000 && workload->pending > 0; seconds++)
        workload_wait(workload, SECOND_US);
}

static void compare(struct workload *workload, unsigned key, const char *query)
{
    char name[NAME_BYTES];
    char command[COMMAND_BYTES];
    struct slice source =
        workload_ask(workload, "%s", expand(workload, query, source_name(key, name), command));
    // A snapshot does not read the pages of an index, so it can succeed for a damaged source.
    if (source.length == 0)
        return;
    uint64_t expected = hash64(source, 0);
    struct slice found =
        workload_ask(workload, "%s", expand(workload, query, target_name(key, name), command));
    if (hash64(found, 0) != expected)
        cluster_sim_loss(workload->cluster, "\"%s\" differs from its source after a restore",
                         command);
}

static void compare_key(struct workload *workload, unsigned key)
{
    for (unsigned i = 0; i < QUERIES_MAX && sources[key].queries[i] != NULL; i++)
        compare(workload, key, sources[key].queries[i]);
    compare(workload, key, "pexpiretime @");
}

// If another workload has a key in the slot, pages are left to the run's check for empty stores.
static bool has_leftovers(const struct pairs *records, uint16_t slot)
{
    bool has_pages = false;
    bool has_other_keys = false;
    for (size_t i = 0; i < records->count; i++) {
        struct slice key = records->items[i]->key;
        if (store_key_keyspace(key) != 0 || store_key_slot(key) != slot)
            continue;
        enum store_kind kind = store_key_kind(key);
        struct slice name = store_key_name(key);
        if ((kind == RECORD_KEY && slice_begins(name, slice_of_text(TARGET_PREFIX))) ||
            (kind == RECORD_SYSTEM && name.bytes[0] == SYSTEM_STAGING))
            return true;
        has_pages |= kind == RECORD_PAGE;
        has_other_keys |= kind == RECORD_KEY;
    }
    return has_pages && !has_other_keys;
}

static const struct sim_node *find_leak(struct cluster_sim *cluster)
{
    char name[NAME_BYTES];
    for (unsigned i = 0; i < cluster->node_count; i++)
        for (unsigned key = 0; key < TARGET_SLOTS; key++)
            if (has_leftovers(store_sim_durable(cluster->nodes[i].data, STORE_RECORDS),
                              slot_of_key(slice_of_text(target_name(key, name)))) &&
                !ledger_excuses_key(cluster, name))
                return &cluster->nodes[i];
    return NULL;
}

// The short-lived targets are not deleted, because their restored TTLs must remove them. With slow
// reads, freeing their pages can take longer than the wait, which restarts while the stores shrink.
static void check_leaks(struct workload *workload)
{
    struct cluster_sim *cluster = workload->cluster;
    uint64_t wait_ms = LIMIT(STAGING_PATIENCE_MS, STAGING_PATIENCE_MS) + EXPIRY_SLACK_MS;
    uint64_t end_us = 0;
    size_t fewest = SIZE_MAX;
    while (find_leak(cluster) != NULL && cluster->violation == NULL) {
        size_t records = cluster_sim_count_records(cluster);
        if (records < fewest) {
            fewest = records;
            end_us = workload_now_us(workload) + environment_scaled_us(cluster, wait_ms * 1000);
        }
        if (workload_now_us(workload) >= end_us)
            break;
        workload_wait(workload, SECOND_US);
    }
    const struct sim_node *node = find_leak(cluster);
    if (node != NULL)
        cluster_sim_violation(cluster, "restores have leaked records on node %u", node->index + 1);
}

// A seed can set a patience that is shorter than one commit on its disks, so that no key could be
// restored in parts. Production waits ten minutes.
static void scale_staging_patience(const struct cluster_sim *cluster)
{
#ifdef BRUSIO_MUTANTS
    unsigned *patience_ms = &simulated_limits[LIMIT_STAGING_PATIENCE_MS].value;
    *patience_ms = (unsigned)environment_scaled_us(cluster, *patience_ms);
#else
    (void)cluster;
#endif
}

static void restores_check(struct workload *workload)
{
    struct restores *restores = workload->state;
    struct cluster_sim *cluster = workload->cluster;
    char source[NAME_BYTES];
    char target[NAME_BYTES];
    if (cluster->violation != NULL)
        return;
    for (unsigned key = 0; key < RESTORES_KEYS; key++)
        write_source(workload, key);
    await_idle(workload);
    scale_staging_patience(cluster);
    restores->is_final = true;
    restores->is_complete = false;
    for (unsigned i = 0; i < FINAL_ATTEMPTS_MAX && !restores->is_complete; i++) {
        begin_restore(workload);
        await_idle(workload);
    }
    if (!restores->is_complete && !snapshot_client_may_fail(cluster))
        cluster_sim_violation(cluster, "no restore into the healed cluster succeeds");
    for (unsigned key = 0; key < RESTORES_KEYS; key++) {
        if (sources[key].queries[0] == NULL)
            continue;
        if (restores->is_complete)
            compare_key(workload, key);
        (void)workload_ask(workload, "del %s", source_name(key, source));
        (void)workload_ask(workload, "del %s", target_name(key, target));
    }
    check_leaks(workload);
}

const struct workload_kind restore_workload = {.choice = CHOICE_RESTORES,
                                               .state_bytes = sizeof(struct restores),
                                               .act = restores_act,
                                               .check = restores_check};
