// Writes with an idempotency key, which a client may repeat at any time and at any primary.

#include "scenario.h"
#include "testing.h"

static enum err write_once(struct strong_bench *bench, node_id id, const char *value,
                           uint64_t idempotency_key)
{
    return scenario_result(bench, scenario_write_once(bench, id, KEY, value, idempotency_key));
}

TEST(test_idempotency__a_repeat_sends_no_batch_and_waits_for_the_first_attempt)
{
    struct strong_bench *bench = shard_bench_new();
    uint64_t first = scenario_write_once(bench, P, KEY, "1", 1);
    uint64_t repeat = scenario_write_once(bench, P, KEY, "1", 1);
    scenario_deliver(bench, P, B, MESSAGE_BATCH);
    assert_true(scenario_is_silent(bench, P, B));
    assert_int_equal(bench_error(bench, repeat), ERR_COUNT);
    assert_int_equal(scenario_result(bench, repeat), ERR_OK);
    assert_int_equal(bench_answer(bench, repeat)->stamp.counter,
                     bench_answer(bench, first)->stamp.counter);
    bench_free(bench);
}

TEST(test_idempotency__a_repeat_at_a_new_primary_keeps_a_later_write)
{
    struct strong_bench *bench = shard_bench_new();
    assert_int_equal(write_once(bench, P, "1", 1), ERR_OK);
    assert_int_equal(write_once(bench, P, NULL, 2), ERR_OK);
    (void)scenario_put(bench, KEY, "later");
    group_next_map(bench, WITHOUT(P), WITHOUT(P), B);
    assert_int_equal(write_once(bench, B, "1", 1), ERR_OK);
    assert_int_equal(write_once(bench, B, NULL, 2), ERR_OK);
    assert_true(shard_reads(bench, Q, KEY, "later"));
    bench_free(bench);
}

TEST(test_idempotency__the_same_key_with_another_value_is_refused)
{
    struct strong_bench *bench = shard_bench_new();
    assert_int_equal(write_once(bench, P, "1", 1), ERR_OK);
    assert_int_equal(write_once(bench, P, "2", 1), ERR_EXISTS);
    assert_true(shard_reads(bench, B, KEY, "1"));
    bench_free(bench);
}

TEST(test_idempotency__those_of_a_deleted_key_reach_a_learner)
{
    struct strong_bench *bench = shard_bench_new();
    assert_int_equal(write_once(bench, P, "1", 1), ERR_OK);
    (void)scenario_delete(bench, KEY);
    shard_join_map(bench, EVERYONE, ALL, P, bench->map.epoch + 1);
    bench_run(bench);
    scenario_map(bench, EVERYONE, bench_set(EVERYONE, 0, 0, J));
    assert_int_equal(write_once(bench, J, "1", 1), ERR_OK);
    assert_true(shard_reads(bench, J, KEY, NULL));
    bench_free(bench);
}
