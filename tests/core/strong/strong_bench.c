#include "strong_bench.h"

#include "base/check.h"
#include "core/strong/cleanup/migration.h"
#include "core/txn/flush.h"
#include "core/txn/keys.h"
#include "core/txn/requests.h"
#include "testing.h"

#include <stdio.h>
#include <stdlib.h>

enum { LEASE_MS = 1000, FIRST_US = 1000 * 1000 };

static void keep_answer(void *context, struct effects *effects, uint64_t handle,
                        const struct reply *reply)
{
    struct strong_bench *bench = context;
    (void)effects;
    assert_in_range(handle, 1, bench->answer_count);
    struct bench_answer *answer = &bench->answers[handle];
    assert_false(answer->given);
    answer->given = true;
    answer->error = reply->error;
    answer->existed = reply->existed;
    answer->stamp = reply->stamp;
    answer->awaited = reply->awaited;
    answer->cursor_slot = reply->cursor.slot;
    buf_append_slice(&answer->value, reply->value);
    buf_append_slice(&answer->entries, reply->entries);
    buf_append_slice(&answer->cursor_key, reply->cursor.key);
}

static void put_string(struct txn *txn, const char *text, struct slice value)
{
    struct key key;
    (void)key_stat(txn, slice_of_text(text), &key);
    if (txn->setting.is_full)
        txn_fail(txn, ERR_FULL);
    key_put(txn, &key, 0, value, 0);
}

// A REQUEST_CONDITIONAL on the bench writes its value to ONE and TWO. If it has a key, it writes
// only TWO, on the condition that the key has stayed absent since the watermark in `tag`.
// A value that starts with "!" is also published.
static void run_transaction(struct txn *txn, const struct request *request)
{
    struct key key;
    if (request->key.length == 0)
        put_string(txn, ONE, request->value);
    else if (key_stat(txn, request->key, &key) ||
             !key_stayed_absent(txn, &key, (struct stamp){.counter = request->tag}))
        txn_fail(txn, ERR_MISMATCH);
    put_string(txn, TWO, request->value);
    if (slice_begins(request->value, slice_of_text("!")))
        (void)txn_publish(txn, request->value);
}

// A REQUEST_RUN on the bench flushes the keyspace if its value is empty. Otherwise it is a blocking
// pop: it removes and returns the key that its value names.
static void run_request(void *context, struct txn *txn, const struct request *request,
                        struct reply *reply)
{
    struct key key;
    (void)context;
    if (request_kinds[request->kind].member == MEMBER_ITEM) {
        requests_run(txn, request, reply);
        return;
    }
    if (request->kind == REQUEST_CONDITIONAL) {
        run_transaction(txn, request);
    } else if (request->value.length == 0) {
        flush_keyspace(txn);
    } else if (key_open(txn, request->value, &key)) {
        buf_append_slice(&txn->output, key.value);
        (void)key_remove(txn, &key);
    } else if (txn->setting.may_wait) {
        key_wait(txn, &key);
    }
    *reply = (struct reply){.error = txn_commit(txn)};
    reply->value = buf_slice(&txn->output);
}

static void run_task(void *context, struct txn *txn, struct slice name)
{
    (void)context;
    // The bench has no collections, so a search for orphans has nothing to find.
    if (store_key_name(name).bytes[0] == SYSTEM_ORPHANS || lost_name_awaits_search(name)) {
        txn_remove(txn, name, slice_of(NULL, 0));
        return;
    }
    assert_true(flush_is_name(name));
    flush_collect(txn);
}

// Opens the node's process on what its store holds.
static void migrate(struct bench_node *node)
{
    struct effects effects;
    effects_init(&effects);
    assert_int_equal(migration_run(&node->reader, &effects), ERR_OK);
    for (const struct effect_write *write = effects.writes;
         write < effects.writes + effects.write_count; write++)
        memory_disk_queue(&node->memory, write->table, write->remove,
                          effects_bytes(&effects, write->key),
                          effects_bytes(&effects, write->value));
    memory_disk_apply(&node->memory, SIZE_MAX);
    effects_release(&effects);
}

static void start(struct strong_bench *bench, node_id id)
{
    struct bench_node *node = bench->nodes[id];
    struct identity identity = {.store_id = BENCH_STORE_ID(id), .incarnation = node->incarnation};
    struct cluster_map none;
    cluster_map_init(&none);
    agreement_init(&node->agreement, &identity, &none, NULL, id, bench->now_us);
    effects_init(&node->effects);
    node->effects.incarnation = identity.incarnation;
    migrate(node);
    enum err error = strong_init(&node->strong, &node->agreement, &node->reader, id);
    assert_int_equal(error, ERR_OK);
    node->strong.execution.executor = (struct executor){.run = run_request, .run_task = run_task};
    node->strong.replication.answer = keep_answer;
    node->strong.replication.answer_context = bench;
}

static void stop(struct strong_bench *bench, node_id id)
{
    struct bench_node *node = bench->nodes[id];
    strong_release(&node->strong);
    agreement_release(&node->agreement);
    effects_release(&node->effects);
}

void bench_restart(struct strong_bench *bench, node_id id)
{
    struct bench_node *node = bench->nodes[id];
    stop(bench, id);
    memory_disk_lose(&node->memory);
    node->incarnation++;
    node->durable_token = 0;
    for (unsigned other = 1; other <= bench->node_count; other++) {
        bench_lose(bench, id, (node_id)other, MESSAGE_KIND_COUNT);
        bench_lose(bench, (node_id)other, id, MESSAGE_KIND_COUNT);
    }
    start(bench, id);
}

struct strong_bench *bench_new(unsigned count)
{
    struct strong_bench *bench = memory_zeroed(1, sizeof *bench);
    assert_in_range(count, 1, BENCH_NODES_MAX);
    bench->node_count = count;
    bench->now_us = FIRST_US;
    bench->min_in_sync = 1;
    bench->answers = memory_zeroed(BENCH_ANSWERS_MAX + 1, sizeof *bench->answers);
    cluster_map_init(&bench->map);
    for (unsigned from = 0; from <= BENCH_NODES_MAX; from++)
        for (unsigned to = 0; to <= BENCH_NODES_MAX; to++)
            list_init(&bench->queues[from][to]);
    for (unsigned id = 1; id <= count; id++) {
        struct bench_node *node = memory_zeroed(1, sizeof *node);
        memory_disk_init(&node->memory);
        node->reader = memory_disk_reader(&node->memory);
        node->incarnation = 1;
        bench->nodes[id] = node;
        start(bench, (node_id)id);
    }
    return bench;
}

void bench_free(struct strong_bench *bench)
{
    bench_lose_all(bench);
    for (unsigned id = 1; id <= bench->node_count; id++) {
        struct bench_node *node = bench->nodes[id];
        stop(bench, (node_id)id);
        memory_disk_release(&node->memory);
        free(node);
    }
    for (uint64_t i = 1; i <= bench->answer_count; i++) {
        buf_release(&bench->answers[i].value);
        buf_release(&bench->answers[i].entries);
        buf_release(&bench->answers[i].cursor_key);
    }
    free(bench->answers);
    cluster_map_release(&bench->map);
    free(bench);
}

// --- maps

struct replica_set bench_set(node_set in_sync, node_set joining, uint64_t join_epoch,
                             node_id primary)
{
    return (struct replica_set){.in_sync = in_sync,
                                .joining = joining,
                                .target = in_sync | joining,
                                .join_epoch = join_epoch,
                                .primary = primary,
                                .target_primary = primary};
}

static void make_map(struct strong_bench *bench, node_set live, const struct replica_set *set,
                     bool whole)
{
    struct cluster_map *map = &bench->map;
    struct replica_set *slots = memory_zeroed(SLOTS, sizeof *slots);
    uint64_t epoch = map->epoch + 1;
    cluster_map_release(map);
    map->cluster = (struct cluster_id){.high = 1, .low = 2};
    map->epoch = epoch;
    map->lease_ms = LEASE_MS;
    map->voters = 1;
    map->level = LEVEL_KNOWN;
    map->next_keyspace_id = BENCH_KEYSPACE + 1;
    map->node_count = (uint8_t)bench->node_count;
    for (unsigned i = 0; i < bench->node_count; i++) {
        struct map_node *node = &map->nodes[i];
        *node =
            (struct map_node){.id = (node_id)(i + 1),
                              .state = node_set_has(live, (node_id)(i + 1)) ? NODE_UP : NODE_DOWN,
                              .store_id = BENCH_STORE_ID(i + 1),
                              .incarnation = bench->nodes[i + 1]->incarnation,
                              .level = LEVEL_KNOWN};
        snprintf(node->peer_address, sizeof node->peer_address, "127.0.0.1:%u", 5101 + i);
        snprintf(node->http_address, sizeof node->http_address, "127.0.0.1:%u", 5001 + i);
    }
    struct replica_set rest = bench_set(node_bit(1), 0, 0, node_set_has(live, 1) ? 1 : NODE_NONE);
    for (unsigned slot = 0; slot < SLOTS; slot++)
        slots[slot] = whole ? *set : rest;
    slots[slot_of_key(slice_of_text(BENCH_TAG))] = *set;
    struct map_keyspace *keyspace = &map->keyspaces[map->keyspace_count++];
    keyspace->keyspace = (struct keyspace){.id = BENCH_KEYSPACE,
                                           .name = KEYSPACE_DEFAULT,
                                           .strategy = STRATEGY_FULL,
                                           .replication_factor = 3,
                                           .min_in_sync = bench->min_in_sync};
    map_keyspace_intern(keyspace, slots);
    if (bench->together) {
        keyspace->keyspace.primaries = bench->is_parting ? PRIMARIES_SPREAD : PRIMARIES_ONE;
        keyspace->keyspace.together = true;
    } else if (bench->is_merging) {
        keyspace->keyspace.primaries = PRIMARIES_ONE;
    }
    free(slots);
    assert_int_equal(cluster_map_check(map), ERR_OK);
}

void bench_make_map(struct strong_bench *bench, node_set live, const struct replica_set *set)
{
    make_map(bench, live, set, false);
}

void bench_make_whole_map(struct strong_bench *bench, node_set live, const struct replica_set *set)
{
    make_map(bench, live, set, true);
}

void bench_absorb(struct strong_bench *bench, node_id id)
{
    struct bench_node *node = bench->nodes[id];
    struct effects *effects = &node->effects;
    if (!bench->defers_turn && strong_has_turn_work(&node->strong))
        strong_end_loop_turn(&node->strong, effects);
    for (size_t i = 0; i < effects->send_count; i++) {
        struct bench_message *sent = memory_zeroed(1, sizeof *sent);
        struct message message;
        uint64_t to = effects->sends[i].peer - BENCH_STORE_ID(0);
        assert_in_range(to, 1, bench->node_count);
        buf_init(&sent->bytes, EFFECTS_BYTES_MAX);
        rope_view_append_to(effects_message(effects, &effects->sends[i]), &sent->bytes);
        assert_int_equal(message_decode(buf_slice(&sent->bytes), &message), ERR_OK);
        sent->kind = message.kind;
        list_append(&bench->queues[id][to], &sent->link);
    }
    for (size_t i = 0; i < effects->write_count; i++) {
        const struct effect_write *write = &effects->writes[i];
        assert_int_equal(write->store, EFFECT_DATA);
        memory_disk_queue(&node->memory, write->table, write->remove,
                          effects_bytes(effects, write->key), effects_bytes(effects, write->value));
    }
    effects_clear(effects);
    strong_invariants(&node->strong);
}

void bench_tell(struct strong_bench *bench, node_id id)
{
    struct bench_node *node = bench->nodes[id];
    cluster_map_release(&node->agreement.map);
    cluster_map_copy(&node->agreement.map, &bench->map);
    node->agreement.lease.held_until_us = UINT64_MAX;
    node->effects.epoch = bench->map.epoch;
    node->effects.level = bench->map.level;
    strong_on_map(&node->strong, effects_at(&node->effects, bench->now_us));
    bench_absorb(bench, id);
}

void bench_map(struct strong_bench *bench, node_set live, const struct replica_set *set)
{
    bench_make_map(bench, live, set);
    for (node_id id = node_set_first(live); id != NODE_NONE; id = node_set_after(live, id))
        bench_tell(bench, id);
}

// --- requests

uint64_t bench_request(struct strong_bench *bench, node_id id, const struct request *request)
{
    struct bench_node *node = bench->nodes[id];
    struct request copy = *request;
    assert_true(bench->answer_count < BENCH_ANSWERS_MAX);
    struct bench_answer *answer = &bench->answers[++bench->answer_count];
    buf_init(&answer->value, VALUE_BYTES_MAX);
    buf_init(&answer->entries, VALUE_BYTES_MAX);
    buf_init(&answer->cursor_key, KEY_BYTES_MAX);
    copy.keyspace = BENCH_KEYSPACE;
    assert_int_equal(request_check(&copy), ERR_OK);
    uint64_t handle = bench->answer_count;
    strong_request(&node->strong, effects_at(&node->effects, bench->now_us), handle, &copy);
    bench_absorb(bench, id);
    return handle;
}

uint64_t bench_put(struct strong_bench *bench, node_id id, const char *key, const char *value)
{
    struct request request = {
        .kind = REQUEST_PUT, .key = slice_of_text(key), .value = slice_of_text(value)};
    return bench_request(bench, id, &request);
}

uint64_t bench_delete(struct strong_bench *bench, node_id id, const char *key)
{
    return bench_request(bench, id,
                         &(struct request){.kind = REQUEST_DELETE, .key = slice_of_text(key)});
}

uint64_t bench_read(struct strong_bench *bench, node_id id, const char *key)
{
    return bench_request(bench, id,
                         &(struct request){.kind = REQUEST_READ, .key = slice_of_text(key)});
}

const struct bench_answer *bench_answer(const struct strong_bench *bench, uint64_t handle)
{
    assert_in_range(handle, 1, bench->answer_count);
    return &bench->answers[handle];
}

enum err bench_error(const struct strong_bench *bench, uint64_t handle)
{
    const struct bench_answer *answer = bench_answer(bench, handle);
    return answer->given ? answer->error : ERR_COUNT;
}

bool bench_gave(const struct strong_bench *bench, uint64_t handle, const char *value)
{
    const struct bench_answer *answer = bench_answer(bench, handle);
    return answer->given && answer->error == ERR_OK &&
           slice_equal(buf_slice(&answer->value), slice_of_text(value));
}

// --- looking

enum err bench_stored(const struct strong_bench *bench, node_id id, const char *key,
                      struct record *out)
{
    struct slice bytes = slice_of_text(key);
    const struct store *store = &bench->nodes[id]->reader;
    struct store_key name;
    struct slice encoded;
    store_key_make(&name, BENCH_KEYSPACE, slot_of_key(bytes), bytes);
    enum err error =
        store->ops->get(store->self, STORE_RECORDS, store_key_slice(&name), &encoded, STORE_PLAIN);
    if (error != ERR_OK)
        return error;
    return record_decode(encoded, out) == ERR_OK ? ERR_OK : ERR_CORRUPT;
}

bool bench_holds(const struct strong_bench *bench, node_id id, const char *key, const char *value)
{
    struct record record;
    return bench_stored(bench, id, key, &record) == ERR_OK && !record.dead &&
           slice_equal(record.value, slice_of_text(value));
}

bool bench_wants_promotion(const struct strong_bench *bench, node_id id)
{
    struct wants *wants = memory_zeroed(1, sizeof *wants);
    strong_wants(&bench->nodes[id]->strong, wants);
    bool wanted = wants->promote_count == 1 && wants->promotes[0].node == id &&
                  slot_set_has(&wants->promotes[0].slots, slot_of_key(slice_of_text(BENCH_TAG)));
    free(wants);
    return wanted;
}
