// Sorted listings, compared with a naive model: a sorted array of all possible keys.

#include "base/check.h"
#include "core/strong/storage/key_index.h"
#include "core/strong/listing/range_merge.h"
#include "core/txn/flush.h"
#include "core/txn/keys.h"
#include "shard_bench.h"
#include "testing.h"

#include <stdio.h>
#include <stdlib.h>

enum { SEEDS = 3, STEPS = 120, POOL_KEYS = 150, STEM_BYTES_MAX = 4, TICK_US = 5000 };

// --- writing

// A REQUEST_RUN's value is a letter followed by a key, which may be long.
static void run_command(void *context, struct txn *txn, const struct request *request,
                        struct reply *reply)
{
    struct cursor in = cursor_of(request->value);
    uint8_t command = cursor_u8(&in);
    struct key key;
    (void)context;
    (void)key_open(txn, cursor_bytes(&in, cursor_left(&in)), &key);
    if (command == 'F')
        flush_keyspace(txn);
    else if (command == 'D')
        (void)key_remove(txn, &key);
    else
        key_put(txn, &key, 0, slice_of(&command, 1), 0);
    *reply = (struct reply){.error = txn_commit(txn)};
}

static const struct replica_set *set_of(const struct strong_bench *bench, uint16_t slot)
{
    return map_keyspace_slot(&bench->map.keyspaces[0], slot);
}

// Sends a command to the key's primary, and delivers the batch. Nothing becomes durable.
static void send_command(struct strong_bench *bench, uint8_t command, struct slice key)
{
    struct buf value;
    uint16_t slot = slot_of_key(key);
    node_id primary = set_of(bench, slot)->primary;
    buf_init(&value, 1 + LONG_KEY_BYTES_MAX);
    buf_append_u8(&value, command);
    buf_append_slice(&value, key);
    bench->nodes[primary]->strong.execution.executor.run = run_command;
    (void)bench_request(bench, primary,
                        &(struct request){.kind = REQUEST_RUN,
                                          .slot = slot,
                                          .run.for_primary = true,
                                          .value = buf_slice(&value)});
    for (unsigned id = 1; id <= bench->node_count; id++)
        (void)bench_deliver(bench, primary, (node_id)id);
    buf_release(&value);
}

static void tell_all(struct strong_bench *bench)
{
    for (unsigned id = 1; id <= bench->node_count; id++)
        bench_tell(bench, (node_id)id);
    bench_run(bench);
}

// Gives each slot two of the four nodes. `turn` chooses which of the two is the primary.
static void spread_map(struct strong_bench *bench, unsigned turn)
{
    struct replica_set *slots = memory_new(SLOTS * sizeof *slots);
    for (unsigned slot = 0; slot < SLOTS; slot++) {
        node_id pair[2] = {(node_id)(slot % 4 + 1), (node_id)((slot + 1) % 4 + 1)};
        slots[slot] = bench_set(node_bit(pair[0]) | node_bit(pair[1]), 0, 0, pair[turn % 2]);
    }
    bench_make_whole_map(bench, EVERYONE, &slots[0]);
    map_keyspace_intern(&bench->map.keyspaces[0], slots);
    free(slots);
    tell_all(bench);
}

// --- listing

static void append_line(struct buf *out, struct slice key, uint8_t value)
{
    buf_append_counted(out, key);
    buf_append_u8(out, value);
}

static uint64_t ask(struct strong_bench *bench, const struct range_merge *merge,
                    struct slice prefix)
{
    struct buf value;
    buf_init(&value, RANGE_QUERY_BYTES_MAX);
    struct request request = range_merge_request(merge, &value);
    node_set replicas = set_of(bench, request.slot)->in_sync;
    unsigned choice = (unsigned)(bench->answer_count % node_set_count(replicas));
    request.list.prefix = prefix;
    uint64_t handle = bench_request(bench, node_set_nth(replicas, choice), &request);
    buf_release(&value);
    return handle;
}

// Lists all pages like a gateway and its client. A common prefix gets the value 0 in `out`.
static void list_all(struct strong_bench *bench, struct slice prefix, struct range_query query,
                     struct buf *out)
{
    struct key_position from = {.length = 0};
    struct range_merge merge;
    struct range_entry entry;
    query.delimiter_offset = prefix.length;
    query.with_values = true;
    while (!key_position_is_end(&from)) {
        query.from = key_position_slice(&from);
        range_merge_init(&merge, &query);
        while (!merge.is_finished) {
            uint64_t handle = ask(bench, &merge, prefix);
            bench_run(bench);
            assert_int_equal(bench_error(bench, handle), ERR_OK);
            assert_int_equal(
                range_merge_add(&merge, buf_slice(&bench_answer(bench, handle)->value)), ERR_OK);
        }
        for (struct cursor in = cursor_of(buf_slice(&merge.entries));
             range_entry_next(&in, &entry);)
            append_line(out, entry.is_prefix ? entry.position : entry.key,
                        entry.is_prefix ? 0 : entry.value.bytes[0]);
        from = merge.next;
        assert_true(merge.count == query.limit || key_position_is_end(&from));
        range_merge_release(&merge);
    }
}

static size_t count_listed(struct strong_bench *bench, struct slice prefix,
                           struct range_query query)
{
    struct buf lines;
    size_t count = 0;
    buf_init(&lines, VALUE_BYTES_MAX);
    list_all(bench, prefix, query, &lines);
    for (struct cursor in = cursor_of(buf_slice(&lines)); cursor_left(&in) > 0; count++) {
        (void)cursor_counted(&in);
        (void)cursor_u8(&in);
    }
    buf_release(&lines);
    return count;
}

// --- the model

struct model_key {
    struct buf text;
    uint8_t value; // 0 if the key is absent
};

struct model {
    struct rng rng;
    struct model_key keys[POOL_KEYS]; // sorted and distinct
    size_t count;
};

static struct slice random_stem(struct rng *rng, uint8_t bytes[STEM_BYTES_MAX], size_t length_max)
{
    static const uint8_t alphabet[] = {0, '/', '/', 'a', 'b', 0xff};
    size_t length = (size_t)rng_below(rng, length_max + 1);
    for (size_t i = 0; i < length; i++)
        bytes[i] = alphabet[rng_below(rng, sizeof alphabet)];
    return slice_of(bytes, length);
}

static int compare_keys(const void *left, const void *right)
{
    return slice_compare(buf_slice(&((const struct model_key *)left)->text),
                         buf_slice(&((const struct model_key *)right)->text));
}

// Some keys are padded to the longest short key, to the shortest long key, or to the longest key.
// The stem determines the padding, so two different keys differ in their first bytes.
static void model_init(struct model *model, uint64_t seed)
{
    static const size_t padded_lengths[] = {KEY_BYTES_MAX, KEY_BYTES_MAX + 1, LONG_KEY_BYTES_MAX};
    uint8_t stem[STEM_BYTES_MAX];
    *model = (struct model){.count = 0};
    rng_init(&model->rng, seed);
    while (model->count < POOL_KEYS) {
        struct model_key *key = &model->keys[model->count];
        buf_init(&key->text, LONG_KEY_BYTES_MAX);
        buf_append_slice(&key->text, random_stem(&model->rng, stem, STEM_BYTES_MAX));
        size_t length = padded_lengths[slot_of_key(buf_slice(&key->text)) % 3];
        for (bool pads = rng_one_in(&model->rng, 10); pads && key->text.length < length;)
            buf_append_u8(&key->text, 'x');
        if (bsearch(key, model->keys, model->count, sizeof *key, compare_keys) != NULL)
            buf_release(&key->text);
        else
            qsort(model->keys, ++model->count, sizeof *key, compare_keys);
    }
}

static void model_release(struct model *model)
{
    for (size_t i = 0; i < model->count; i++)
        buf_release(&model->keys[i].text);
}

// Returns the length of the key's common prefix, or 0 if it has none.
static size_t common_prefix_length(struct slice key, struct slice prefix, struct slice delimiter)
{
    for (size_t at = prefix.length; delimiter.length > 0 && at < key.length; at++)
        if (slice_begins(slice_of(key.bytes + at, key.length - at), delimiter))
            return at + delimiter.length;
    return 0;
}

static void model_list(const struct model *model, struct slice prefix,
                       const struct range_query *query, struct buf *out)
{
    struct slice reported = slice_of(NULL, 0);
    for (size_t i = 0; i < model->count; i++) {
        struct slice key = buf_slice(&model->keys[i].text);
        if (model->keys[i].value == 0 || !slice_begins(key, prefix) ||
            slice_compare(key, query->start) < 0 ||
            (query->end.length > 0 && slice_compare(key, query->end) >= 0))
            continue;
        struct slice common =
            slice_of(key.bytes, common_prefix_length(key, prefix, query->delimiter));
        if (common.length == 0)
            append_line(out, key, model->keys[i].value);
        else if (!slice_equal(common, reported))
            append_line(out, common, 0);
        reported = common;
    }
}

static void check_random_listing(struct strong_bench *bench, struct model *model)
{
    struct rng *rng = &model->rng;
    uint8_t bytes[4][STEM_BYTES_MAX];
    struct buf listed;
    struct buf expected;
    struct slice prefix = random_stem(rng, bytes[0], rng_below(rng, 3));
    struct range_query query = {.limit = 1 + (uint32_t)rng_below(rng, 40)};
    query.start = random_stem(rng, bytes[1], rng_below(rng, 4));
    query.end = random_stem(rng, bytes[2], rng_below(rng, 4));
    query.delimiter = random_stem(rng, bytes[3], 2);
    buf_init(&listed, VALUE_BYTES_MAX);
    buf_init(&expected, VALUE_BYTES_MAX);
    list_all(bench, prefix, query, &listed);
    model_list(model, prefix, &query, &expected);
    assert_true(slice_equal(buf_slice(&listed), buf_slice(&expected)));
    buf_release(&listed);
    buf_release(&expected);
}

// Leaves the writes in the tails, so that the next listing meets keys that no store shows yet.
static void write_random_keys(struct strong_bench *bench, struct model *model)
{
    bench_run(bench);
    for (unsigned i = 0; i < 3; i++) {
        struct model_key *key = &model->keys[rng_below(&model->rng, model->count)];
        key->value = rng_one_in(&model->rng, 4) ? 0 : (uint8_t)('a' + rng_below(&model->rng, 26));
        send_command(bench, key->value != 0 ? key->value : 'D', buf_slice(&key->text));
    }
}

static void flush_all(struct strong_bench *bench, struct model *model)
{
    send_command(bench, 'F', slice_of(NULL, 0));
    for (size_t i = 0; i < model->count; i++)
        model->keys[i].value = 0;
}

static void next_map(struct strong_bench *bench, unsigned turn)
{
    if (bench->together)
        group_next_map(bench, EVERYONE, ALL, (node_id)(turn % 3 + 1));
    else
        spread_map(bench, turn);
}

static void run_seed(uint64_t seed, bool has_one_primary)
{
    struct strong_bench *bench = bench_new(4);
    struct model model;
    model_init(&model, seed);
    bench->together = has_one_primary;
    next_map(bench, 0);
    bench_live(bench, 3, TICK_US);
    for (unsigned step = 0; step < STEPS; step++) {
        write_random_keys(bench, &model);
        check_random_listing(bench, &model);
        if (has_one_primary && rng_one_in(&model.rng, 60))
            flush_all(bench, &model);
        bench_live(bench, rng_one_in(&model.rng, 4), TICK_US);
        if (rng_one_in(&model.rng, 30)) {
            bench_run(bench);
            bench_restart(bench, (node_id)(1 + rng_below(&model.rng, 4)));
            next_map(bench, step);
        }
    }
    model_release(&model);
    bench_free(bench);
}

TEST(test_range_listing__matches_the_model_with_one_primary)
{
    for (uint64_t seed = 1; seed <= SEEDS; seed++)
        run_seed(seed, true);
}

TEST(test_range_listing__matches_the_model_when_no_node_has_all_slots)
{
    for (uint64_t seed = 1; seed <= SEEDS; seed++)
        run_seed(seed, false);
}

// --- directed tests

static struct strong_bench *indexed_bench_new(void)
{
    struct strong_bench *bench = shard_bench_new();
    bench_live(bench, 3, TICK_US);
    return bench;
}

static uint64_t ask_first_page(struct strong_bench *bench)
{
    struct range_merge merge;
    range_merge_init(&merge, &(struct range_query){.limit = 10});
    uint64_t handle = ask(bench, &merge, slice_of(NULL, 0));
    range_merge_release(&merge);
    return handle;
}

TEST(test_range_listing__waits_for_the_commit_of_a_delete_that_it_has_seen)
{
    struct strong_bench *bench = indexed_bench_new();
    send_command(bench, 'a', slice_of_text(ONE));
    bench_run(bench);
    send_command(bench, 'D', slice_of_text(ONE));
    uint64_t handle = ask_first_page(bench);
    assert_int_equal(bench_error(bench, handle), ERR_COUNT);
    bench_run(bench);
    assert_int_equal(bench_error(bench, handle), ERR_OK);
    bench_free(bench);
}

TEST(test_range_listing__waits_for_the_index_of_a_new_keyspace)
{
    struct strong_bench *bench = shard_bench_new();
    uint64_t handle = ask_first_page(bench);
    bench_live(bench, 3, TICK_US);
    assert_int_equal(bench_error(bench, handle), ERR_OK);
    bench_free(bench);
}

TEST(test_range_listing__bounds_are_exact_among_long_keys_with_the_same_start)
{
    struct strong_bench *bench = indexed_bench_new();
    uint8_t key[KEY_BYTES_MAX + 20];
    struct slice bound = slice_of(key, KEY_BYTES_MAX - 10);
    struct slice none = slice_of(NULL, 0);
    memset(key, 'x', sizeof key);
    for (unsigned i = 0; i < 20; i++) {
        key[bound.length - 1] = (uint8_t)('a' + i / 2);
        send_command(bench, 'a', slice_of(key, i % 2 == 0 ? sizeof key : KEY_BYTES_MAX));
        bench_run(bench);
    }
    key[bound.length - 1] = 'd';
    assert_int_equal(count_listed(bench, none, (struct range_query){.limit = 3}), 20);
    assert_int_equal(count_listed(bench, bound, (struct range_query){.limit = 3}), 2);
    assert_int_equal(count_listed(bench, none, (struct range_query){.start = bound, .limit = 3}),
                     14);
    assert_int_equal(count_listed(bench, none, (struct range_query){.end = bound, .limit = 3}), 6);
    bench_free(bench);
}

// Stores keys without index entries.
static void store_old_keys(struct memory_disk *disk, unsigned count)
{
    struct buf record;
    struct store_key name;
    char key[32];
    buf_init(&record, RECORD_OVERHEAD_MAX + 1);
    record_encode(&record,
                  &(struct record){.stamp = stamp_make(1, 0, P), .value = slice_of_text("v")});
    for (unsigned i = 0; i < count; i++) {
        snprintf(key, sizeof key, BENCH_TAG "%u/%05u", i / 1000, i);
        store_key_of_key(&name, BENCH_KEYSPACE, slice_of_text(key));
        memory_disk_put(disk, STORE_RECORDS, store_key_slice(&name), buf_slice(&record));
    }
    buf_release(&record);
}

TEST(test_range_listing__old_keys_are_indexed_across_a_crash_and_hidden_by_a_flush)
{
    enum { KEYS = 9000 };
    struct strong_bench *bench = bench_new(3);
    struct memory_disk *disk = &bench->nodes[P]->memory;
    struct slice none = slice_of(NULL, 0);
    bench->together = true;
    store_old_keys(disk, KEYS);
    group_next_map(bench, node_bit(P), node_bit(P), P);
    bench_run(bench);
    bench_live(bench, 1, TICK_US);
    bench_pass(bench, TICK_US);
    bench_restart(bench, P);
    assert_in_range(memory_disk_count(disk, STORE_KEY_INDEX), 1, KEYS - 1);
    group_next_map(bench, node_bit(P), node_bit(P), P);
    bench_live(bench, 4, TICK_US);
    assert_int_equal(count_listed(bench, none, (struct range_query){.limit = 1000}), KEYS);

    uint64_t gets = disk->gets;
    struct range_query tree = {.delimiter = slice_of_text("/"), .limit = 100};
    assert_int_equal(count_listed(bench, none, tree), KEYS / 1000);
    assert_int_equal(count_listed(bench, slice_of_text("absent"), tree), 0);
    assert_in_range(disk->gets - gets, 1, 100);

    send_command(bench, 'F', none);
    send_command(bench, 'a', slice_of_text("~last"));
    assert_int_equal(count_listed(bench, none, (struct range_query){.limit = 10}), 1);
    bench_free(bench);
}

static void set_key_index(struct strong_bench *bench, bool is_on)
{
    const struct replica_set set = bench_set(node_bit(P), 0, 0, P);
    bench_make_map(bench, node_bit(P), &set);
    bench->map.keyspaces[0].keyspace.options.lacks_key_index = !is_on;
    bench_tell(bench, P);
    bench_run(bench);
}

// The node crashes during the removal, and learns only afterwards that the index is wanted again.
TEST(test_range_listing__an_index_that_was_off_is_built_anew)
{
    enum { KEYS = 9000 };
    struct strong_bench *bench = bench_new(3);
    struct memory_disk *disk = &bench->nodes[P]->memory;
    bench->together = true;
    store_old_keys(disk, KEYS);
    set_key_index(bench, true);
    bench_live(bench, 5, TICK_US);
    (void)bench_put(bench, P, "~deleted", "1");
    set_key_index(bench, false);
    bench_live(bench, 1, TICK_US);
    (void)bench_delete(bench, P, "~deleted");
    (void)bench_put(bench, P, "!added", "1");
    bench_run(bench);
    bench_restart(bench, P);
    assert_in_range(memory_disk_count(disk, STORE_KEY_INDEX), 1, KEYS - 1);
    set_key_index(bench, true);
    bench_live(bench, 10, TICK_US);
    assert_int_equal(memory_disk_count(disk, STORE_KEY_INDEX), KEYS + 1);
    assert_int_equal(count_listed(bench, slice_of_text("!"), (struct range_query){.limit = 10}), 1);

    set_key_index(bench, false);
    bench_live(bench, 5, TICK_US);
    (void)bench_put(bench, P, "another", "1");
    bench_run(bench);
    assert_int_equal(memory_disk_count(disk, STORE_KEY_INDEX), 0);
    assert_int_equal(key_index_state(&bench->nodes[P]->strong.storage, BENCH_KEYSPACE),
                     KEY_INDEX_OFF);
    bench_free(bench);
}

static enum err add_page(struct range_merge *merge, const struct range_page *page)
{
    struct buf bytes;
    buf_init(&bytes, RANGE_PAGE_BYTES_MAX);
    range_page_encode(&bytes, page);
    enum err error = range_merge_add(merge, buf_slice(&bytes));
    buf_release(&bytes);
    return error;
}

TEST(test_range_listing__continues_after_a_common_prefix_in_which_one_replica_stopped)
{
    struct range_merge merge;
    struct range_page stopped = {.next.length = 0};
    struct range_page complete = {.next.length = 0};
    struct buf entries;
    buf_init(&entries, RANGE_PAGE_BYTES_MAX);
    range_entry_append(&entries,
                       &(struct range_entry){.position = slice_of_text("a/"), .is_prefix = true});
    key_position_set(&stopped.next, slice_of_text("a/hidden"));
    slot_set_add(&stopped.missing, 1);
    key_position_set_end(&complete.next);
    complete.entries = buf_slice(&entries);
    range_merge_init(&merge, &(struct range_query){.delimiter = slice_of_text("/"), .limit = 1});
    assert_int_equal(add_page(&merge, &stopped), ERR_OK);
    assert_int_equal(add_page(&merge, &stopped), ERR_CORRUPT);
    assert_int_equal(add_page(&merge, &complete), ERR_OK);
    assert_true(merge.is_finished && merge.count == 1);
    assert_true(slice_equal(key_position_slice(&merge.next), slice_of_text("a0")));
    range_merge_release(&merge);
    buf_release(&entries);
}
