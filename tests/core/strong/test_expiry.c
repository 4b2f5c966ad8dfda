// Keys with a TTL. Only a delete that the primary orders makes a key expire (rule 40).

#include "cold_store.h"
#include "scenario.h"
#include "testing.h"

#include <stdio.h>

#define START_MS UINT64_C(1700000000000)

enum { TTL_MS = 100, TICK_US = 20 * 1000 };

// Returns a bench on which KEY expires TTL_MS after START_MS.
static struct strong_bench *new_bench(void)
{
    struct strong_bench *bench = shard_bench_new();
    scenario_set_clocks(bench, EVERYONE, START_MS);
    assert_int_equal(scenario_result(bench, scenario_put_ttl(bench, P, KEY, "1", TTL_MS)), ERR_OK);
    return bench;
}

static void tick_at(struct strong_bench *bench, uint64_t since_start_ms)
{
    scenario_set_clocks(bench, EVERYONE, START_MS + since_start_ms);
    bench_pass(bench, TICK_US);
}

static bool is_empty(const struct strong_bench *bench, node_id id)
{
    return bench_kept(bench, id) + scenario_stored(bench, id, STORE_EXPIRIES) == 0;
}

TEST(test_expiry__the_primary_deletes_the_key_in_a_batch)
{
    struct strong_bench *bench = new_bench();
    tick_at(bench, TTL_MS - 1);
    assert_true(scenario_is_silent(bench, P, B) && shard_reads(bench, B, KEY, "1"));
    tick_at(bench, 2 * TTL_MS);
    scenario_deliver(bench, P, B, MESSAGE_BATCH);
    bench_run(bench);
    assert_true(is_empty(bench, P) && is_empty(bench, B) && is_empty(bench, Q));
    // A clock that is set back does not bring the key back.
    tick_at(bench, 0);
    assert_true(shard_reads(bench, P, KEY, NULL));
    bench_free(bench);
}

TEST(test_expiry__a_replica_whose_clock_is_ahead_leaves_the_read_to_the_primary)
{
    struct strong_bench *bench = new_bench();
    scenario_set_clocks(bench, node_bit(B), START_MS + 60 * 1000);
    bench_live(bench, 2, TICK_US);
    assert_int_equal(scenario_read_now(bench, B, KEY, CONSISTENCY_STRONG), ERR_COUNT);
    assert_int_equal(bench_error(bench, bench_read(bench, B, KEY)), ERR_RETRY);
    assert_true(shard_reads(bench, P, KEY, "1") && bench_holds(bench, B, KEY, "1"));
    assert_int_equal(scenario_read_now(bench, B, KEY, CONSISTENCY_LOCAL), ERR_NOT_FOUND);
    assert_int_equal(bench_error(bench, scenario_read_local(bench, B, KEY)), ERR_NOT_FOUND);
    bench_free(bench);
}

TEST(test_expiry__a_read_of_an_expired_key_waits_for_the_commit_of_its_delete)
{
    struct strong_bench *bench = new_bench();
    scenario_set_clocks(bench, EVERYONE, START_MS + TTL_MS);
    uint64_t read = bench_read(bench, P, KEY);
    scenario_deliver(bench, P, B, MESSAGE_BATCH);
    assert_int_equal(bench_error(bench, read), ERR_COUNT);
    assert_int_equal(scenario_result(bench, read), ERR_NOT_FOUND);
    assert_true(is_empty(bench, B));
    bench_free(bench);
}

static struct strong_bench *new_extended_bench(void)
{
    struct strong_bench *bench = new_bench();
    tick_at(bench, 1);
    for (uint64_t ttl_ms = 2 * TTL_MS; ttl_ms <= 4 * TTL_MS; ttl_ms += TTL_MS)
        assert_int_equal(scenario_result(bench, scenario_put_ttl(bench, P, KEY, "2", ttl_ms)),
                         ERR_OK);
    return bench;
}

static bool note_time(void *context, struct slice name, struct slice value)
{
    struct expiry expiry;
    (void)value;
    assert_true(expiry_parse(name, &expiry));
    *(uint64_t *)context = expiry.at_ms - START_MS;
    return false;
}

// Returns the time of a node's only index entry, relative to START_MS.
static uint64_t indexed_ms(struct strong_bench *bench, node_id id)
{
    uint64_t at_ms = 0;
    const struct store *store = strong_data(&bench->nodes[id]->strong);
    assert_int_equal(scenario_stored(bench, id, STORE_EXPIRIES), 1);
    assert_int_equal(store->ops->scan(store->self, STORE_EXPIRIES, slice_of(NULL, 0),
                                      slice_of(NULL, 0), note_time, &at_ms, STORE_PLAIN),
                     ERR_OK);
    return at_ms;
}

TEST(test_expiry__a_growing_ttl_keeps_its_index_entry_until_that_is_due)
{
    struct strong_bench *bench = new_extended_bench();
    assert_true(indexed_ms(bench, P) == TTL_MS && indexed_ms(bench, B) == TTL_MS);
    tick_at(bench, 2 * TTL_MS);
    bench_run(bench);
    assert_true(indexed_ms(bench, P) == 4 * TTL_MS + 1 && shard_reads(bench, B, KEY, "2"));
    tick_at(bench, 5 * TTL_MS);
    bench_run(bench);
    assert_true(is_empty(bench, P) && is_empty(bench, B));
    bench_free(bench);
}

TEST(test_expiry__a_shrinking_ttl_moves_an_early_entry)
{
    struct strong_bench *bench = new_extended_bench();
    assert_int_equal(scenario_result(bench, scenario_put_ttl(bench, P, KEY, "3", 10)), ERR_OK);
    assert_true(indexed_ms(bench, P) == 11 && indexed_ms(bench, B) == 11);
    bench_free(bench);
}

TEST(test_expiry__a_write_finds_an_expired_key_absent)
{
    struct strong_bench *bench = new_bench();
    assert_int_equal(scenario_result(bench, scenario_put_if_absent(bench, P, KEY, "2")),
                     ERR_MISMATCH);
    scenario_set_clocks(bench, EVERYONE, START_MS + TTL_MS);
    assert_int_equal(scenario_result(bench, scenario_put_if_absent(bench, P, KEY, "2")), ERR_OK);
    assert_int_equal(scenario_stored(bench, B, STORE_EXPIRIES), 0);
    tick_at(bench, 2 * TTL_MS);
    assert_true(shard_reads(bench, B, KEY, "2"));
    bench_free(bench);
}

// The scan finds the old entry of the expiry index, whose removal is not durable yet.
TEST(test_expiry__an_uncommitted_write_without_a_ttl_keeps_the_key)
{
    struct strong_bench *bench = new_bench();
    (void)bench_put(bench, P, KEY, "2");
    tick_at(bench, TTL_MS);
    assert_int_equal(bench_count(bench, P, B, MESSAGE_BATCH), 1);
    assert_true(shard_reads(bench, P, KEY, "2"));
    bench_free(bench);
}

// The primary has planned its next scan a second ahead.
TEST(test_expiry__a_short_ttl_moves_the_next_scan_forward)
{
    struct strong_bench *bench = new_bench();
    (void)scenario_result(bench, scenario_put_ttl(bench, P, KEY, "long", 60 * 1000));
    tick_at(bench, TTL_MS);
    (void)scenario_result(bench, scenario_put_ttl(bench, P, KEY, "short", TTL_MS));
    tick_at(bench, 2 * TTL_MS);
    bench_run(bench);
    assert_true(is_empty(bench, B));
    bench_free(bench);
}

TEST(test_expiry__a_restarted_replica_deletes_the_key_once_it_is_primary)
{
    struct strong_bench *bench = new_bench();
    bench_restart(bench, B);
    group_next_map(bench, WITHOUT(P), WITHOUT(P), B);
    bench_run(bench);
    tick_at(bench, TTL_MS);
    scenario_deliver(bench, B, Q, MESSAGE_BATCH);
    bench_run(bench);
    assert_true(is_empty(bench, B) && is_empty(bench, Q));
    bench_free(bench);
}

TEST(test_expiry__waits_until_a_down_replica_is_dropped)
{
    struct strong_bench *bench = new_bench();
    group_next_map(bench, WITHOUT(Q), ALL, P);
    bench_live(bench, 2, 0); // the absence starts a scrub
    tick_at(bench, TTL_MS);
    assert_true(scenario_is_silent(bench, P, B) && scenario_wants_shrink(bench, P));
    group_next_map(bench, WITHOUT(Q), WITHOUT(Q), P);
    bench_run(bench);
    tick_at(bench, TTL_MS);
    bench_run(bench);
    assert_true(is_empty(bench, B));
    bench_free(bench);
}

TEST(test_expiry__a_learner_indexes_the_keys_that_it_fetches)
{
    struct strong_bench *bench = new_bench();
    shard_join_map(bench, EVERYONE, ALL, P, bench->map.epoch + 1);
    bench_run(bench);
    assert_int_equal(scenario_stored(bench, J, STORE_EXPIRIES), 1);
    scenario_map(bench, EVERYONE, bench_set(EVERYONE, 0, 0, J));
    bench_run(bench);
    tick_at(bench, TTL_MS);
    bench_run(bench);
    assert_true(is_empty(bench, J) && is_empty(bench, P));
    bench_free(bench);
}

TEST(test_expiry__many_keys_are_deleted_in_steps)
{
    enum { KEYS = 1100 };
    struct strong_bench *bench = new_bench();
    scenario_put_many(bench, KEYS, TTL_MS);
    tick_at(bench, TTL_MS);
    bench_run(bench);
    assert_in_range(scenario_stored(bench, B, STORE_RECORDS), 1, KEYS / 2);
    tick_at(bench, 2 * TTL_MS);
    bench_run(bench);
    assert_true(is_empty(bench, B));
    bench_free(bench);
}

// Without the debt, a step would delete at most 1,024 keys.
TEST(test_expiry__new_keys_pay_for_a_backlog)
{
    enum { KEYS = 6000, NEW_KEYS = 1500 };
    struct strong_bench *bench = new_bench();
    char key[16];
    scenario_put_many(bench, KEYS, TTL_MS);
    tick_at(bench, TTL_MS);
    bench_run(bench);
    size_t stored = scenario_stored(bench, B, STORE_RECORDS);
    for (unsigned i = 0; i < NEW_KEYS; i++) {
        snprintf(key, sizeof key, "new-%u", i);
        bench->defers_turn = i + 1 < NEW_KEYS;
        (void)bench_put(bench, P, key, "value");
    }
    tick_at(bench, 2 * TTL_MS);
    bench_run(bench);
    assert_in_range(scenario_stored(bench, B, STORE_RECORDS), stored - 2 * NEW_KEYS,
                    stored - NEW_KEYS);
    bench_free(bench);
}

static void report_fetch(void *context, uint64_t tag)
{
    struct strong_bench *bench = context;
    struct bench_node *node = bench->nodes[P];
    assert_true(tag == URGENT_FETCH_TAG);
    strong_on_fetched(&node->strong, effects_at(&node->effects, bench->now_us), tag);
    bench_absorb(bench, P);
}

TEST(test_expiry__uncached_keys_are_fetched_in_groups)
{
    enum { KEYS = 500 };
    struct strong_bench *bench = new_bench();
    scenario_put_many(bench, KEYS, TTL_MS);
    bench_live(bench, 3, TICK_US);
    cold_store_attach(&bench->nodes[P]->reader);
    for (unsigned step = 0; step < KEYS / 10; step++) {
        tick_at(bench, TTL_MS + step);
        (void)cold_store_finish_fetches(report_fetch, bench);
    }
    assert_int_equal(cold_counts.blocking_reads, 0);
    assert_in_range(cold_counts.round_trips, 1, KEYS / 25);
    cold_store_detach();
    bench_run(bench);
    assert_true(is_empty(bench, B));
    bench_free(bench);
}

TEST(test_expiry__each_replica_removes_an_index_entry_without_a_record)
{
    struct strong_bench *bench = new_bench();
    struct store_key name;
    store_key_of_key(&name, BENCH_KEYSPACE, slice_of_text(KEY));
    for (node_id id = P; id <= (node_id)Q; id++)
        memory_disk_remove(&bench->nodes[id]->memory, STORE_RECORDS, store_key_slice(&name));
    tick_at(bench, 60 * 1000);
    assert_true(scenario_is_silent(bench, P, B));
    bench_run(bench);
    assert_true(is_empty(bench, P) && is_empty(bench, B));
    bench_free(bench);
}
