#include "scenario.h"

#include "base/check.h"
#include "testing.h"

#include <stdio.h>
#include <stdlib.h>

static uint16_t tag_slot(void)
{
    return slot_of_key(slice_of_text(BENCH_TAG));
}

static struct strong *strong_of(const struct strong_bench *bench, node_id id)
{
    return &bench->nodes[id]->strong;
}

static struct effects *effects_of(const struct strong_bench *bench, node_id id)
{
    return effects_at(&bench->nodes[id]->effects, bench->now_us);
}

// --- maps

static void tell_live(struct strong_bench *bench, node_set live)
{
    for (node_id id = node_set_first(live); id != NODE_NONE; id = node_set_after(live, id))
        bench_tell(bench, id);
}

struct strong_bench *scenario_new_spread(void)
{
    struct strong_bench *bench = bench_new(J);
    struct replica_set set = bench_set(ALL, 0, 0, P);
    bench_map(bench, EVERYONE, &set);
    bench_run(bench);
    return bench;
}

void scenario_map(struct strong_bench *bench, node_set live, struct replica_set set)
{
    bench_make_whole_map(bench, live, &set);
    tell_live(bench, live);
}

void scenario_map_slot(struct strong_bench *bench, node_set live, node_set in_sync,
                       node_set learners)
{
    uint64_t join_epoch = learners != 0 ? bench->map.epoch + 1 : 0;
    struct replica_set set = bench_set(in_sync, learners, join_epoch, P);
    bench_map(bench, live, &set);
}

void scenario_map_two_primaries(struct strong_bench *bench)
{
    struct replica_set *slots = memory_new(SLOTS * sizeof *slots);
    for (unsigned slot = 0; slot < SLOTS; slot++)
        slots[slot] = bench_set(ALL, 0, 0, slot == tag_slot() ? P : B);
    bench_make_whole_map(bench, EVERYONE, &slots[0]);
    map_keyspace_intern(&bench->map.keyspaces[0], slots);
    free(slots);
    tell_live(bench, EVERYONE);
}

void scenario_delete_keyspace(struct strong_bench *bench, node_set live)
{
    struct replica_set set = bench_set(ALL, 0, 0, P);
    bench_make_whole_map(bench, live, &set);
    bench->map.keyspaces[0].keyspace.id = bench->map.next_keyspace_id++;
    tell_live(bench, live);
}

// --- messages

void scenario_deliver(struct strong_bench *bench, node_id from, node_id to, enum message_kind kind)
{
    struct bench_message *message = bench_take(bench, from, to, MESSAGE_KIND_COUNT);
    assert_string_equal(message_name(message->kind), message_name(kind));
    bench_hand(bench, from, to, message);
}

bool scenario_is_silent(const struct strong_bench *bench, node_id from, node_id to)
{
    return bench_count(bench, from, to, MESSAGE_KIND_COUNT) == 0;
}

// --- requests

static struct request read_of(const char *key)
{
    return (struct request){
        .kind = REQUEST_READ, .keyspace = BENCH_KEYSPACE, .key = slice_of_text(key)};
}

static struct request put_of(const char *key, const char *value)
{
    return (struct request){
        .kind = REQUEST_PUT, .key = slice_of_text(key), .value = slice_of_text(value)};
}

enum err scenario_result(struct strong_bench *bench, uint64_t handle)
{
    bench_run(bench);
    return bench_error(bench, handle);
}

static struct stamp finish_write(struct strong_bench *bench, uint64_t handle)
{
    assert_int_equal(scenario_result(bench, handle), ERR_OK);
    return bench_answer(bench, handle)->stamp;
}

struct stamp scenario_put(struct strong_bench *bench, const char *key, const char *value)
{
    return finish_write(bench, bench_put(bench, P, key, value));
}

struct stamp scenario_delete(struct strong_bench *bench, const char *key)
{
    return finish_write(bench, bench_delete(bench, P, key));
}

void scenario_put_many(struct strong_bench *bench, unsigned count, uint64_t ttl_ms)
{
    char key[16];
    for (unsigned i = 0; i < count; i++) {
        snprintf(key, sizeof key, BENCH_TAG "%u", i);
        bench->defers_turn = i + 1 < count;
        (void)scenario_put_ttl(bench, P, key, "value", ttl_ms);
    }
    (void)finish_write(bench, bench->answer_count);
}

uint64_t scenario_put_ttl(struct strong_bench *bench, node_id id, const char *key,
                          const char *value, uint64_t ttl_ms)
{
    struct request request = put_of(key, value);
    request.item.ttl_ms = ttl_ms;
    return bench_request(bench, id, &request);
}

uint64_t scenario_put_if_absent(struct strong_bench *bench, node_id id, const char *key,
                                const char *value)
{
    struct request request = put_of(key, value);
    request.item.condition = CONDITION_ABSENT;
    return bench_request(bench, id, &request);
}

uint64_t scenario_write_once(struct strong_bench *bench, node_id id, const char *key,
                             const char *value, uint64_t idempotency_key)
{
    struct request request = {.kind = REQUEST_DELETE, .key = slice_of_text(key)};
    if (value != NULL)
        request = put_of(key, value);
    request.item.operation = (struct operation_id){.high = 1, .low = idempotency_key};
    return bench_request(bench, id, &request);
}

uint64_t scenario_flush(struct strong_bench *bench, node_id id)
{
    struct request request = shard_pop(bench, "", 0);
    return bench_request(bench, id, &request);
}

uint64_t scenario_read_local(struct strong_bench *bench, node_id id, const char *key)
{
    struct request request = read_of(key);
    request.consistency = CONSISTENCY_LOCAL;
    return bench_request(bench, id, &request);
}

enum err scenario_read_now(const struct strong_bench *bench, node_id id, const char *key,
                           enum consistency consistency)
{
    struct request request = read_of(key);
    struct reply reply;
    request.consistency = consistency;
    return strong_read_now(strong_of(bench, id), &request, &reply) ? reply.error : ERR_COUNT;
}

uint64_t scenario_watch(struct strong_bench *bench, node_id id, const char *key)
{
    struct request request = read_of(key);
    request.item.condition = CONDITION_ABSENT;
    return bench_request(bench, id, &request);
}

uint64_t scenario_put_if_unchanged(struct strong_bench *bench, node_id id, const char *key,
                                   uint64_t watch)
{
    const struct request request = {.kind = REQUEST_CONDITIONAL,
                                    .slot = slot_of_key(slice_of_text(ONE)),
                                    .key = slice_of_text(key),
                                    .value = slice_of_text("value"),
                                    .tag = bench_answer(bench, watch)->stamp.counter,
                                    .run.for_primary = true};
    assert_int_equal(bench_error(bench, watch), ERR_NOT_FOUND);
    return bench_request(bench, id, &request);
}

uint64_t scenario_list(struct strong_bench *bench, node_id id, const char *prefix, uint32_t limit,
                       struct list_cursor cursor)
{
    struct request request = {.kind = REQUEST_LIST,
                              .list.prefix = slice_of_text(prefix),
                              .list.limit = limit,
                              .list.cursor = cursor};
    return bench_request(bench, id, &request);
}

unsigned scenario_page_length(const struct strong_bench *bench, uint64_t handle)
{
    struct cursor in = cursor_of(buf_slice(&bench_answer(bench, handle)->entries));
    struct list_entry entry;
    unsigned count = 0;
    assert_int_equal(bench_error(bench, handle), ERR_OK);
    while (list_entry_next(&in, &entry))
        count++;
    assert_false(in.failed);
    return count;
}

// Sends a request that is routed by the slot of BENCH_TAG, and releases `query`.
static uint64_t send_query(struct strong_bench *bench, node_id id, enum request_kind kind,
                           struct buf *query)
{
    struct request request = {.kind = kind, .slot = tag_slot(), .value = buf_slice(query)};
    uint64_t handle = bench_request(bench, id, &request);
    buf_release(query);
    return handle;
}

uint64_t scenario_count(struct strong_bench *bench, node_id id)
{
    struct slot_set slots;
    struct buf query;
    memset(&slots, 0xff, sizeof slots);
    buf_init(&query, VALUE_BYTES_MAX);
    slot_set_encode(&query, &slots);
    return send_query(bench, id, REQUEST_COUNT, &query);
}

uint64_t scenario_poll_feed(struct strong_bench *bench, node_id id, uint64_t position,
                            const char *prefix)
{
    struct buf query;
    buf_init(&query, VALUE_BYTES_MAX);
    feed_query_encode(&query, position, slice_of_text(prefix));
    return send_query(bench, id, REQUEST_FEED, &query);
}

// --- what the rest of a node tells its strong keyspaces

void scenario_set_clocks(struct strong_bench *bench, node_set nodes, uint64_t utc_ms)
{
    for (node_id id = node_set_first(nodes); id != NODE_NONE; id = node_set_after(nodes, id))
        strong_of(bench, id)->execution.time.now_ms = utc_ms;
}

void scenario_set_full(struct strong_bench *bench, node_id id, bool is_full)
{
    bench->nodes[id]->memory.is_full = is_full;
    for (node_id other = P; other <= (node_id)J; other++)
        if (other != id)
            strong_on_room(strong_of(bench, other), id, is_full);
}

void scenario_set_headroom(struct strong_bench *bench, node_id id, bool has_headroom)
{
    bench->nodes[id]->memory.lacks_headroom = !has_headroom;
}

void scenario_fail_store(struct strong_bench *bench, node_id id)
{
    strong_on_data_failed(strong_of(bench, id), effects_of(bench, id));
    bench_absorb(bench, id);
}

void scenario_drain(struct strong_bench *bench, node_id id)
{
    strong_of(bench, id)->replication.draining = true;
}

void scenario_settle(struct strong_bench *bench, node_id id)
{
    strong_settle(strong_of(bench, id), bench->now_us);
}

bool scenario_has_settled(struct strong_bench *bench, node_id id)
{
    bool has_settled = strong_has_settled(strong_of(bench, id), effects_of(bench, id));
    bench_absorb(bench, id);
    return has_settled;
}

void scenario_resume(struct strong_bench *bench, node_id id)
{
    strong_give_back(strong_of(bench, id), effects_of(bench, id));
    bench_absorb(bench, id);
}

void scenario_limit_catch_up(struct strong_bench *bench, node_id id, uint64_t bytes_per_s)
{
    strong_of(bench, id)->catch_up.sync_bytes_per_s = bytes_per_s;
}

void scenario_limit_ranges(struct strong_bench *bench, node_id id, size_t records)
{
    strong_of(bench, id)->catch_up.sync_range_items = records;
}

void scenario_ask_prefixes(struct strong_bench *bench, node_id id, uint64_t keyspace,
                           uint64_t first_slot)
{
    struct message_prefix_want want = {.keyspace = keyspace, .slot = first_slot};
    strong_tell_prefix(strong_of(bench, id), effects_of(bench, id), BENCH_STORE_ID(J), &want,
                       false);
    bench_absorb(bench, id);
}

void scenario_report_open_request(struct strong_bench *bench, node_id id, uint64_t open)
{
    struct gateway gateway = {BENCH_STORE_ID(J), bench->nodes[J]->incarnation};
    struct buf numbers;
    buf_init(&numbers, VALUE_BYTES_MAX);
    if (open != 0)
        buf_append_varint(&numbers, open);
    struct message_requests_open report = {.highest = bench->last_number,
                                           .numbers = buf_slice(&numbers)};
    strong_on_open_requests(strong_of(bench, id), effects_of(bench, id), gateway, &report);
    bench_absorb(bench, id);
    buf_release(&numbers);
}

void scenario_follow(struct strong_bench *bench, node_id id)
{
    strong_follow(strong_of(bench, id));
}

void scenario_alter_record(struct strong_bench *bench, node_id id, const char *key,
                           const struct record *record)
{
    struct store_key name;
    struct buf bytes;
    store_key_of_key(&name, BENCH_KEYSPACE, slice_of_text(key));
    buf_init(&bytes, VALUE_BYTES_MAX);
    record_encode(&bytes, record);
    memory_disk_put(&bench->nodes[id]->memory, STORE_RECORDS, store_key_slice(&name),
                    buf_slice(&bytes));
    buf_release(&bytes);
}

void scenario_store_record(struct strong_bench *bench, node_id id, const char *key,
                           const struct record *record)
{
    struct digests *digests = digests_find(&bench->nodes[id]->strong.storage, BENCH_KEYSPACE);
    struct store_key name;
    store_key_of_key(&name, BENCH_KEYSPACE, slice_of_text(key));
    scenario_alter_record(bench, id, key, record);
    if (digests == NULL || record->dead)
        return;
    uint16_t slot = store_key_slot(store_key_slice(&name));
    digests->sums[slot] += digest_term(hash64(store_key_slice(&name), 0), record->stamp);
    digests_touch(digests, slot);
}

void scenario_store_old_intent(struct strong_bench *bench, node_id id, const char *key)
{
    struct store_key name;
    store_key_of_key(&name, BENCH_KEYSPACE, slice_of_text(key));
    memory_disk_put(&bench->nodes[id]->memory, STORE_MARKS, store_key_slice(&name),
                    slice_of_text("\1"));
}

struct stamp scenario_store_many(struct strong_bench *bench, node_id id, unsigned count)
{
    struct record record = {.value = slice_of_text("value")};
    char key[16];
    for (unsigned i = 1; i <= count; i++) {
        snprintf(key, sizeof key, BENCH_TAG "%06u", i);
        record.stamp = stamp_make(1, i, P);
        scenario_store_record(bench, id, key, &record);
    }
    return record.stamp;
}

// --- what a node shows

bool scenario_commit_after(const struct strong_bench *bench, node_id id, uint64_t position,
                           struct commit *out)
{
    return commits_after(&strong_of(bench, id)->replication.commits, position, out) == ERR_OK;
}

// The caller frees the result.
static struct wants *wants_of(const struct strong_bench *bench, node_id id)
{
    struct wants *wants = memory_zeroed(1, sizeof *wants);
    strong_wants(strong_of(bench, id), wants);
    return wants;
}

node_set scenario_stuck(const struct strong_bench *bench, node_id id)
{
    struct wants *wants = wants_of(bench, id);
    node_set stuck = 0;
    for (node_id member = P; member <= (node_id)J; member++)
        stuck |= node_set_has(wants->stuck_by[member], id) ? node_bit(member) : 0;
    free(wants);
    return stuck;
}

bool scenario_wants_shrink(const struct strong_bench *bench, node_id id)
{
    struct wants *wants = wants_of(bench, id);
    bool wants_shrink = wants->shrink_count > 0;
    free(wants);
    return wants_shrink;
}

size_t scenario_stored(const struct strong_bench *bench, node_id id, enum store_table table)
{
    return memory_disk_count(&bench->nodes[id]->memory, table);
}
