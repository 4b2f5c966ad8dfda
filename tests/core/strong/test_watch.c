// WATCH of an absent key: the transaction fails if the key has existed since then (rule 47).

#include "broken_rule.h"
#include "scenario.h"
#include "testing.h"

static enum err execute(struct strong_bench *bench, node_id primary, uint64_t watch)
{
    return scenario_result(bench, scenario_put_if_unchanged(bench, primary, KEY, watch));
}

static void create_and_delete(struct strong_bench *bench, const char *key)
{
    (void)scenario_put(bench, key, "value");
    (void)scenario_delete(bench, key);
}

static bool misses_a_delete(void)
{
    struct strong_bench *bench = shard_bench_new();
    uint64_t watch = scenario_watch(bench, B, KEY);
    create_and_delete(bench, KEY);
    bool misses = execute(bench, P, watch) != ERR_MISMATCH || !shard_reads(bench, B, TWO, NULL);
    bench_free(bench);
    return misses;
}

TEST_WITH(test_watch__notices_a_key_that_was_created_and_deleted, NULL, broken_rule_mend)
{
    assert_false(misses_a_delete());
    broken_rule_goes_wrong(RULE_WATCH_ABSENT, misses_a_delete);
}

TEST(test_watch__notices_a_key_that_expires_in_the_transaction)
{
    enum { NOW_MS = 1000 * 1000, TTL_MS = 100 };
    struct strong_bench *bench = shard_bench_new();
    uint64_t watch = scenario_watch(bench, B, KEY);
    scenario_set_clocks(bench, EVERYONE, NOW_MS);
    assert_int_equal(scenario_result(bench, scenario_put_ttl(bench, P, KEY, "1", TTL_MS)), ERR_OK);
    scenario_set_clocks(bench, EVERYONE, NOW_MS + TTL_MS);
    assert_int_equal(execute(bench, P, watch), ERR_MISMATCH);
    bench_free(bench);
}

TEST(test_watch__ignores_earlier_deletes_and_other_keys_of_the_slot)
{
    struct strong_bench *bench = shard_bench_new();
    create_and_delete(bench, KEY);
    uint64_t watch = scenario_watch(bench, B, KEY);
    create_and_delete(bench, OTHER);
    assert_int_equal(execute(bench, P, watch), ERR_OK);
    bench_free(bench);
}

TEST(test_watch__ignores_the_delete_that_it_waited_for)
{
    struct strong_bench *bench = shard_bench_new();
    (void)scenario_put(bench, KEY, "value");
    (void)bench_delete(bench, P, KEY);
    scenario_deliver(bench, P, B, MESSAGE_BATCH);
    uint64_t watch = scenario_watch(bench, B, KEY);
    assert_int_equal(bench_error(bench, watch), ERR_COUNT);
    bench_run(bench);
    assert_int_equal(execute(bench, P, watch), ERR_OK);
    bench_free(bench);
}

TEST(test_watch__ignores_the_removal_of_a_key_that_an_earlier_flush_hid)
{
    struct strong_bench *bench = shard_bench_new();
    (void)scenario_put(bench, KEY, "value");
    scenario_set_clocks(bench, EVERYONE, 1000 * 1000);
    assert_int_equal(scenario_result(bench, scenario_flush(bench, P)), ERR_OK);
    uint64_t watch = scenario_watch(bench, B, KEY);
    bench_live(bench, 1, 1000);
    assert_false(bench_holds(bench, P, KEY, "value"));
    assert_int_equal(execute(bench, P, watch), ERR_OK);
    bench_free(bench);
}

TEST(test_watch__survives_a_failover)
{
    for (unsigned deletes = 0; deletes < 2; deletes++) {
        struct strong_bench *bench = shard_bench_new();
        uint64_t watch = scenario_watch(bench, B, KEY);
        if (deletes > 0)
            create_and_delete(bench, KEY);
        group_next_map(bench, WITHOUT(P), WITHOUT(P), Q);
        assert_int_equal(execute(bench, Q, watch), deletes > 0 ? ERR_MISMATCH : ERR_OK);
        bench_free(bench);
    }
}

// A restarted primary has forgotten the deletes, so only a new watch succeeds there.
TEST(test_watch__fails_at_a_restarted_primary)
{
    struct strong_bench *bench = shard_bench_new();
    uint64_t watch = scenario_watch(bench, B, KEY);
    create_and_delete(bench, KEY);
    bench_restart(bench, P);
    group_next_map(bench, ALL, ALL, P);
    assert_int_equal(execute(bench, P, watch), ERR_MISMATCH);
    assert_int_equal(execute(bench, P, scenario_watch(bench, B, KEY)), ERR_OK);
    bench_free(bench);
}

TEST(test_watch__succeeds_from_a_restarted_replica)
{
    struct strong_bench *bench = shard_bench_new();
    create_and_delete(bench, KEY);
    bench_restart(bench, B);
    group_next_map(bench, ALL, ALL, P);
    bench_run(bench);
    assert_int_equal(execute(bench, P, scenario_watch(bench, B, KEY)), ERR_OK);
    bench_free(bench);
}
