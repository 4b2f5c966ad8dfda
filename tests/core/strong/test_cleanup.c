// The removal of data that a node no longer needs: slots that have moved away, and deleted
// keyspaces.

#include "broken_rule.h"
#include "damage_bench.h"
#include "scenario.h"
#include "testing.h"

enum {
    TICK_US = 1000,
    SWEEP_TICKS = 270, // enough for a sweep of all slots
    TTL_MS = 60 * 1000,
    NOW_MS = 1000 * 1000
};

static void finish_sweeps(struct strong_bench *bench)
{
    bench_live(bench, SWEEP_TICKS, TICK_US);
}

static void map_slot(struct strong_bench *bench, node_set in_sync, node_set target)
{
    struct replica_set set = bench_set(in_sync, 0, 0, P);
    set.target = target;
    bench_map(bench, EVERYONE, &set);
}

static size_t count_data(const struct strong_bench *bench, node_id id)
{
    return bench_kept(bench, id) + scenario_stored(bench, id, STORE_EXPIRIES) +
           scenario_stored(bench, id, STORE_KEY_INDEX);
}

// Returns whether the node stores the version of the newest delete in the slot of BENCH_TAG.
static bool has_newest_delete(const struct strong_bench *bench, node_id id)
{
    uint8_t name[12] = "swept:";
    put_be(name + 6, 4, BENCH_KEYSPACE);
    put_be(name + 10, 2, slot_of_key(slice_of_text(BENCH_TAG)));
    return memory_disk_find(&bench->nodes[id]->memory, STORE_META, slice_of(name, sizeof name)) !=
           NULL;
}

TEST(test_cleanup__a_slot_that_moved_away_leaves_nothing)
{
    struct strong_bench *bench = scenario_new_spread();
    scenario_set_clocks(bench, EVERYONE, NOW_MS);
    assert_int_equal(scenario_result(bench, scenario_put_ttl(bench, P, KEY, "1", TTL_MS)), ERR_OK);
    assert_int_equal(scenario_result(bench, scenario_write_once(bench, P, OTHER, "2", 1)), ERR_OK);
    (void)scenario_delete(bench, OTHER);
    assert_true(has_newest_delete(bench, B));
    map_slot(bench, WITHOUT(B), WITHOUT(B));
    finish_sweeps(bench);
    assert_int_equal(count_data(bench, B), 0);
    assert_false(has_newest_delete(bench, B));
    assert_true(bench_holds(bench, Q, KEY, "1"));
    bench_free(bench);
}

// Its next catch-up then fetches only what has changed.
TEST(test_cleanup__a_replica_that_is_to_return_keeps_its_records)
{
    struct strong_bench *bench = scenario_new_spread();
    (void)scenario_put(bench, KEY, "value");
    map_slot(bench, WITHOUT(B), WITHOUT(B));
    map_slot(bench, WITHOUT(B), ALL);
    finish_sweeps(bench);
    assert_true(bench_holds(bench, B, KEY, "value"));
    bench_free(bench);
}

// A scan does not see queued writes, so the sweep must wait for them.
TEST(test_cleanup__a_sweep_removes_a_record_that_was_still_queued)
{
    struct strong_bench *bench = scenario_new_spread();
    (void)bench_put(bench, P, KEY, "value");
    scenario_deliver(bench, P, B, MESSAGE_BATCH);
    map_slot(bench, WITHOUT(B), WITHOUT(B));
    for (unsigned i = 0; i < SWEEP_TICKS; i++)
        bench_pass(bench, TICK_US);
    bench_durable(bench, B);
    assert_true(bench_holds(bench, B, KEY, "value"));
    finish_sweeps(bench);
    assert_int_equal(count_data(bench, B), 0);
    bench_free(bench);
}

// The sweep itself finds the damage, and a placeholder then replaces the record behind its scan.
TEST(test_cleanup__a_sweep_removes_a_corrupt_record)
{
    struct strong_bench *bench = scenario_new_spread();
    (void)scenario_put(bench, KEY, "1");
    (void)scenario_put(bench, OTHER, "2");
    finish_sweeps(bench);
    damage_corrupt(bench, B, KEY);
    map_slot(bench, WITHOUT(B), WITHOUT(B));
    finish_sweeps(bench);
    assert_int_equal(scenario_stored(bench, B, STORE_RECORDS), 0);
    assert_int_equal(count_data(bench, B), 0);
    bench_free(bench);
}

TEST(test_cleanup__a_large_slot_is_swept_in_steps)
{
    enum { KEYS = 3000 };
    struct strong_bench *bench = scenario_new_spread();
    finish_sweeps(bench);
    (void)scenario_store_many(bench, B, KEYS);
    map_slot(bench, WITHOUT(B), WITHOUT(B));
    bench_run(bench);
    for (unsigned i = 0; i < 5 && scenario_stored(bench, B, STORE_RECORDS) == KEYS; i++)
        bench_live(bench, 1, TICK_US); // the primary checks its copy first
    assert_in_range(scenario_stored(bench, B, STORE_RECORDS), 1, KEYS / 2);
    bench_live(bench, 1, TICK_US);
    assert_int_equal(count_data(bench, B), 0);
    bench_free(bench);
}

TEST(test_cleanup__a_sweep_resumes_after_a_restart)
{
    struct strong_bench *bench = scenario_new_spread();
    (void)scenario_put(bench, KEY, "value");
    map_slot(bench, WITHOUT(B), WITHOUT(B));
    bench_run(bench);
    bench_restart(bench, B);
    map_slot(bench, WITHOUT(B), WITHOUT(B));
    finish_sweeps(bench);
    assert_int_equal(count_data(bench, B), 0);
    bench_free(bench);
}

// Returns how many entries the node's store has of BENCH_KEYSPACE, whose ID begins each key or
// follows the colon in the name of a metadata entry.
static size_t count_entries(const struct strong_bench *bench, node_id id)
{
    const struct memory_disk *disk = &bench->nodes[id]->memory;
    size_t count = 0;
    for (size_t i = 0; i < disk->pair_count; i++) {
        struct cursor name = cursor_of(disk_pair_key(&disk->pairs[i]));
        while (disk->pairs[i].table == STORE_META && cursor_left(&name) > 0 &&
               cursor_u8(&name) != ':')
            continue;
        count += cursor_u32_be(&name) == BENCH_KEYSPACE;
    }
    return count;
}

static bool deleted_keyspace_stays(void)
{
    struct strong_bench *bench = shard_bench_new();
    scenario_set_clocks(bench, EVERYONE, NOW_MS);
    scenario_put_many(bench, 3, TTL_MS);
    (void)scenario_delete(bench, BENCH_TAG "0");
    uint64_t open = bench_put(bench, P, KEY, "uncommitted");
    scenario_deliver(bench, P, B, MESSAGE_BATCH);
    scenario_delete_keyspace(bench, EVERYONE);
    assert_int_equal(bench_error(bench, open), ERR_UNDECIDED);
    assert_int_equal(bench_error(bench, bench_read(bench, P, KEY)), ERR_RETRY);
    bench_live(bench, 4, TICK_US);
    size_t left = count_entries(bench, P) + count_entries(bench, B) + count_entries(bench, Q);
    bench_free(bench);
    return left > 0;
}

TEST_WITH(test_cleanup__a_deleted_keyspace_leaves_nothing, NULL, broken_rule_mend)
{
    assert_false(deleted_keyspace_stays());
    broken_rule_goes_wrong(RULE_CLEAR_DELETED, deleted_keyspace_stays);
}

TEST(test_cleanup__a_large_keyspace_is_removed_in_steps_across_a_restart)
{
    struct strong_bench *bench = shard_bench_new();
    scenario_put_many(bench, 3500, 0);
    size_t before = count_entries(bench, B);
    scenario_delete_keyspace(bench, EVERYONE);
    bench_run(bench);
    bench_live(bench, 1, TICK_US);
    assert_in_range(count_entries(bench, B), before / 3, before - 1);
    bench_restart(bench, B);
    scenario_delete_keyspace(bench, EVERYONE);
    bench_live(bench, 5, TICK_US);
    assert_int_equal(count_entries(bench, B), 0);
    bench_free(bench);
}
