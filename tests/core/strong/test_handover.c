// A primary that gives up its slots: before a planned stop (rule 34), or after a long pause.

#include "scenario.h"
#include "testing.h"

enum { ASK_AGAIN_US = 10 * 1000 };

TEST(test_handover__a_draining_primary_finishes_its_writes_and_takes_no_more)
{
    struct strong_bench *bench = shard_bench_new();
    uint64_t put = bench_put(bench, P, KEY, "1");
    scenario_drain(bench, P);
    assert_int_equal(bench_error(bench, bench_put(bench, P, KEY, "2")), ERR_RETRY);
    assert_int_equal(scenario_result(bench, put), ERR_OK);
    assert_true(shard_reads(bench, P, KEY, "1"));
    bench_free(bench);
}

// Reads on the replicas then continue while the next primary takes over.
TEST(test_handover__a_primary_has_settled_when_all_replicas_know_the_last_commit)
{
    struct strong_bench *bench = shard_bench_new();
    (void)bench_put(bench, P, KEY, "value");
    scenario_settle(bench, P);
    assert_false(scenario_has_settled(bench, P));
    bench_run_until(bench, P, Q, MESSAGE_BATCH_COMMIT);
    bench_lose_all(bench);
    assert_false(scenario_has_settled(bench, P));
    scenario_deliver(bench, P, B, MESSAGE_BATCH);
    scenario_deliver(bench, B, P, MESSAGE_BATCH_ACK);
    assert_false(scenario_has_settled(bench, P));
    scenario_deliver(bench, P, Q, MESSAGE_BATCH);
    scenario_deliver(bench, Q, P, MESSAGE_BATCH_ACK);
    assert_true(scenario_has_settled(bench, P));
    assert_int_equal(scenario_read_now(bench, Q, KEY, CONSISTENCY_STRONG), ERR_OK);
    bench_free(bench);
}

TEST(test_handover__a_settling_replica_asks_for_the_commit_that_it_missed)
{
    struct strong_bench *bench = shard_bench_new();
    (void)bench_put(bench, P, KEY, "value");
    bench_run_until(bench, P, B, MESSAGE_BATCH_COMMIT);
    bench_lose_all(bench);
    scenario_settle(bench, B);
    assert_false(scenario_has_settled(bench, B));
    scenario_deliver(bench, B, P, MESSAGE_BATCH_ACK);
    scenario_deliver(bench, P, B, MESSAGE_BATCH_COMMIT);
    assert_true(scenario_has_settled(bench, B));
    bench_free(bench);
}

// Returns a cluster whose primary has begun to drain while replica Q acknowledges nothing.
static struct strong_bench *settle_beside_silent_replica(void)
{
    struct strong_bench *bench = shard_bench_new();
    bench->cut[Q] = node_bit(P);
    (void)bench_put(bench, P, KEY, "value");
    scenario_settle(bench, P);
    bench_live(bench, 1, ASK_AGAIN_US);
    assert_false(scenario_has_settled(bench, P));
    return bench;
}

TEST(test_handover__a_stopping_primary_soon_gives_up_on_a_silent_replica)
{
    struct strong_bench *bench = settle_beside_silent_replica();
    scenario_drain(bench, P);
    bench_live(bench, 1, 150 * 1000);
    assert_true(scenario_has_settled(bench, P));
    bench_free(bench);
}

// Rule 72: the next map may split the shard.
TEST(test_handover__a_running_primary_waits_until_a_silent_replica_can_be_marked_as_down)
{
    struct strong_bench *bench = settle_beside_silent_replica();
    bench_live(bench, 1, 2000 * 1000);
    assert_false(scenario_has_settled(bench, P));
    bench_live(bench, 1, 500 * 1000);
    assert_true(scenario_has_settled(bench, P));
    bench_free(bench);
}

TEST(test_handover__a_write_waits_while_the_primary_settles_and_then_goes_to_the_next_one)
{
    struct strong_bench *bench = shard_bench_new();
    scenario_settle(bench, P);
    uint64_t put = bench_put(bench, P, KEY, "value");
    assert_int_equal(scenario_result(bench, put), ERR_COUNT);
    group_next_map(bench, EVERYONE, ALL, B);
    assert_int_equal(bench_error(bench, put), ERR_RETRY);
    assert_true(shard_reads(bench, B, KEY, NULL));
    bench_free(bench);
}

TEST(test_handover__a_blocked_request_goes_to_the_next_primary)
{
    struct strong_bench *bench = shard_bench_new();
    struct request pop = shard_pop(bench, KEY, RUN_WAIT_MS_MAX);
    uint64_t blocked = bench_request(bench, P, &pop);
    group_next_map(bench, EVERYONE, ALL, P);
    assert_int_equal(scenario_result(bench, blocked), ERR_COUNT);
    group_next_map(bench, EVERYONE, ALL, B);
    assert_int_equal(bench_error(bench, blocked), ERR_RETRY);
    bench_free(bench);
}

// Another primary may have taken over during the pause, and newer writes must not be overwritten.
TEST(test_handover__after_a_long_pause_the_requests_that_have_not_run_are_returned)
{
    struct strong_bench *bench = shard_bench_new();
    group_next_map(bench, EVERYONE, ALL, P);
    uint64_t put = bench_put(bench, P, KEY, "value");
    scenario_resume(bench, P);
    assert_int_equal(bench_error(bench, put), ERR_RETRY);
    bench_run(bench);
    assert_true(shard_reads(bench, P, KEY, NULL));
    bench_free(bench);
}
