#include "sim/runs/sync_run.h"

#include "base/check.h"
#include "core/effect/parcel_stream.h"
#include "model/store_key.h"
#include "core/strong/storage/tail.h"
#include "sim/cluster/cluster_sim.h"
#include "sim/runs/end_checks.h"
#include "core/strong/storage/key_index.h"
#include "sim/runs/replica_checks.h"

#include <stdio.h>
#include <stdlib.h>

enum {
    NODES = 2,
    AWAY = 2, // the node that fails
    LOOK_US = 20000,
    WAIT_LOOKS_MAX = 20000,
    BATCH_RECORDS = 100000,
    IN_PROGRESS_MAX = 100,
    VALUE_BYTES = 100,
    KEY_TEXT_MAX = 32
};

struct loaded {
    char key[KEY_TEXT_MAX];
    uint16_t slot;
};

struct sync_bench {
    struct cluster_sim cluster;
    struct loaded *records;
    uint32_t count;
    uint32_t in_progress;
    uint32_t written;
    uint64_t loading;                    // batches that are not reported yet
    struct parcel_stream streams[NODES]; // what comes in pieces, each way
    struct sync_run_result *result;
};

static void look(struct sync_bench *bench)
{
    struct timeline *timeline = bench->cluster.timeline;
    timeline_run_until(timeline, timeline_now_us(timeline) + LOOK_US);
}

static bool wait_until_whole(struct sync_bench *bench)
{
    for (unsigned looks = 0; looks < WAIT_LOOKS_MAX; looks++) {
        if (end_checks_is_whole(cluster_sim_map(&bench->cluster), NODES) &&
            end_checks_at_rest(&bench->cluster))
            return true;
        look(bench);
    }
    return false;
}

// --- the records, the same in both stores

static int compare_loaded(const void *left, const void *right)
{
    const struct loaded *a = left;
    const struct loaded *b = right;
    return a->slot != b->slot ? (a->slot < b->slot ? -1 : 1) : strcmp(a->key, b->key);
}

static void make_records(struct sync_bench *bench, uint32_t count)
{
    bench->count = count;
    bench->records = memory_zeroed(count, sizeof *bench->records);
    for (uint32_t i = 0; i < count; i++) {
        struct loaded *record = &bench->records[i];
        snprintf(record->key, sizeof record->key, "record-%u", i);
        record->slot = slot_of_key(slice_of_text(record->key));
    }
    // In the order of the store, so that loading it is quick.
    qsort(bench->records, count, sizeof *bench->records, compare_loaded);
}

static void put_record(const struct store *store, const struct loaded *loaded, uint32_t number)
{
    uint8_t value[VALUE_BYTES];
    struct store_key name;
    struct buf bytes;
    memset(value, (int)(number & 0xff), sizeof value);
    struct record record = {.stamp = stamp_make(1, number + 1, 1),
                            .value = slice_of(value, sizeof value)};
    buf_init(&bytes, sizeof value + RECORD_OVERHEAD_MAX);
    record_encode(&bytes, &record);
    store_key_make(&name, 0, loaded->slot, slice_of_text(loaded->key));
    store->ops->put(store->self, STORE_RECORDS, store_key_slice(&name), buf_slice(&bytes));
    buf_release(&bytes);
}

static void on_loaded(void *context, uint64_t batch, enum err error)
{
    struct sync_bench *bench = context;
    (void)batch;
    CHECK(error == ERR_OK);
    bench->loading = 0;
}

static int compare_keys(const void *left, const void *right)
{
    return strcmp(((const struct loaded *)left)->key, ((const struct loaded *)right)->key);
}

// Adds the key index, and removes the digests and counters, which the node then computes.
static void put_metadata(const struct sync_bench *bench, const struct sim_node *node,
                         const struct store *store)
{
    const struct pairs *notes = store_sim_durable(node->data, STORE_META);
    struct loaded *sorted = memory_copy(bench->records, bench->count * sizeof *sorted);
    struct index_key key;
    for (size_t i = 0; i < notes->count; i++)
        if (slice_begins(notes->items[i]->key, slice_of_text(NOTE_DIGESTS)) ||
            slice_begins(notes->items[i]->key, slice_of_text(NOTE_COUNTS)))
            store->ops->remove(store->self, STORE_META, notes->items[i]->key);
    qsort(sorted, bench->count, sizeof *sorted, compare_keys);
    for (uint32_t i = 0; i < bench->count; i++) {
        store->ops->put(store->self, STORE_KEY_INDEX,
                        index_key_make(&key, 0, slice_of_text(sorted[i].key)), slice_of(NULL, 0));
        if ((i + 1) % BATCH_RECORDS == 0)
            (void)store->ops->commit(store->self);
    }
    free(sorted);
}

static void load(struct sync_bench *bench, struct sim_node *node)
{
    struct store store = store_sim_open(node->data, on_loaded, bench);
    put_metadata(bench, node, &store);
    for (uint32_t i = 0; i < bench->count; i++) {
        put_record(&store, &bench->records[i], i);
        if ((i + 1) % BATCH_RECORDS == 0)
            bench->loading = store.ops->commit(store.self);
    }
    bench->loading = store.ops->commit(store.self);
    while (store_sim_unreported(node->data) > 0)
        look(bench);
    store_sim_crash(node->data, 0);
}

// --- changes

static void on_written(void *context, const struct reply *reply)
{
    struct sync_bench *bench = context;
    bench->in_progress--;
    bench->written += reply->error == ERR_OK;
}

// Spread over all slots.
static void write_some(struct sync_bench *bench, uint32_t changed)
{
    uint8_t value[VALUE_BYTES] = {1};
    for (uint32_t i = 0; i < changed; i++) {
        uint64_t at = (uint64_t)i * bench->count / changed;
        struct request request = {.kind = REQUEST_PUT,
                                  .key = slice_of_text(bench->records[at].key),
                                  .value = slice_of(value, sizeof value)};
        while (bench->in_progress >= IN_PROGRESS_MAX)
            look(bench);
        bench->in_progress++;
        cluster_sim_request(&bench->cluster.nodes[0], &request, on_written, bench);
    }
    while (bench->in_progress > 0)
        look(bench);
}

static void on_changed(void *context, const struct reply *reply)
{
    bool *answered = context;
    *answered = reply->error == ERR_OK;
}

static bool change(struct sync_bench *bench, enum change_kind kind)
{
    bool answered = false;
    struct request request = {.kind = REQUEST_CHANGE,
                              .change = &(struct change){.kind = kind, .node = AWAY}};
    cluster_sim_request(&bench->cluster.nodes[0], &request, on_changed, &answered);
    for (unsigned looks = 0; looks < WAIT_LOOKS_MAX && !answered; looks++)
        look(bench);
    return answered;
}

// --- counting

static void count_records(struct sync_run_result *result, struct slice records)
{
    result->record_bytes += records.length;
    struct cursor in = cursor_of(records);
    struct txn_write write;
    while (cursor_left(&in) > 0 && tail_decode_write(&in, &write))
        result->records_sent += !write.record.dead;
}

static void count_message(struct sync_run_result *result, const struct message *message,
                          size_t length)
{
    bool asks = message->kind == MESSAGE_RANGE_OPEN || message->kind == MESSAGE_RANGE_MORE ||
                message->kind == MESSAGE_RANGE_FETCH || message->kind == MESSAGE_JOURNAL_WANT ||
                message->kind == MESSAGE_DIGESTS_WANT || message->kind == MESSAGE_CHECK_WANT;
    bool answers = message->kind == MESSAGE_RANGE_SYMBOLS ||
                   message->kind == MESSAGE_RANGE_RECORDS || message->kind == MESSAGE_JOURNAL ||
                   message->kind == MESSAGE_DIGESTS || message->kind == MESSAGE_CHECK;
    if (!asks && !answers)
        return;
    result->control_bytes += length;
    result->round_trips += asks;
    result->sessions += message->kind == MESSAGE_RANGE_OPEN;
    if (message->kind == MESSAGE_RANGE_RECORDS) {
        result->control_bytes -= message->range_records.writes.length;
        count_records(result, message->range_records.writes);
    }
}

static void count_whole(struct sync_run_result *result, struct slice bytes)
{
    struct message message;
    if (message_decode(bytes, &message) == ERR_OK)
        count_message(result, &message, bytes.length);
}

static void watch(void *context, enum net_sim_fate fate, uint64_t from, uint64_t to,
                  struct slice bytes)
{
    struct sync_bench *bench = context;
    struct parcel_stream *stream = &bench->streams[from < to];
    struct message message;
    if (fate != NET_SIM_DELIVERED || message_decode(bytes, &message) != ERR_OK)
        return;
    if (message.kind != MESSAGE_PIECE) {
        count_message(bench->result, &message, bytes.length);
        return;
    }
    bench->result->control_bytes += bytes.length - message.piece.bytes.length;
    if (!parcel_stream_take(stream, &message))
        return;
    for (; stream->whole; parcel_stream_go_on(stream))
        count_whole(bench->result, parcel_stream_whole(stream));
}

static bool form(struct sync_bench *bench)
{
    for (unsigned i = 0; i < NODES; i++)
        cluster_sim_add_node(&bench->cluster);
    if (!wait_until_whole(bench))
        return false;
    for (unsigned i = 0; i < NODES; i++)
        sim_node_crash(&bench->cluster.nodes[i]);
    for (unsigned i = 0; i < NODES; i++)
        load(bench, &bench->cluster.nodes[i]);
    for (unsigned i = 0; i < NODES; i++)
        if (!sim_node_start(&bench->cluster.nodes[i]))
            return false;
    bool is_whole = wait_until_whole(bench);
    replica_checks_scrub(&bench->cluster);
    return is_whole;
}

static void lose_journal(struct sync_bench *bench)
{
    sim_node_crash(&bench->cluster.nodes[0]);
    CHECK(sim_node_start(&bench->cluster.nodes[0]));
    for (unsigned looks = 0;
         looks < WAIT_LOOKS_MAX && !sim_node_status(&bench->cluster.nodes[0]).serving; looks++)
        look(bench);
}

void sync_run(const struct sync_run_setting *setting, struct sync_run_result *out)
{
    static const struct net_sim_faults calm = {.delay = {.us_min = 50, .us_max = 300}};
    struct sync_bench bench = {.result = out};
    *out = (struct sync_run_result){0};
    cluster_sim_init(&bench.cluster, setting->seed, &calm);
    bench.cluster.repair_delay_ms = UINT32_MAX;
    make_records(&bench, setting->records);
    for (unsigned way = 0; way < NODES; way++)
        parcel_stream_init(&bench.streams[way]);
    if (form(&bench) && change(&bench, CHANGE_FAIL)) {
        write_some(&bench, setting->changed);
        if (setting->lacks_journal)
            lose_journal(&bench);
        net_sim_set_watch(bench.cluster.net, watch, &bench);
        out->whole = change(&bench, CHANGE_RECOVER) && wait_until_whole(&bench) &&
                     bench.written == setting->changed && out->records_sent >= setting->changed &&
                     bench.cluster.violation == NULL;
    }
    cluster_sim_release(&bench.cluster);
    for (unsigned way = 0; way < NODES; way++)
        parcel_stream_release(&bench.streams[way]);
    free(bench.records);
}
