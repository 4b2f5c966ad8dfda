// The messages of a learner's catch-up, and what happens when they are lost or outdated.

#include "scenario.h"
#include "testing.h"

enum { RESEND_US = 20 * 1000 };

// Returns a bench on which J is about to catch up on the slot of BENCH_TAG. The primary has KEY and
// OTHER, and the learner has an old version of KEY and a key that was deleted since.
static struct strong_bench *new_bench(void)
{
    struct strong_bench *bench = scenario_new_spread();
    const struct record old = {.stamp = stamp_make(1, 100, B), .value = slice_of_text("old")};
    scenario_map_slot(bench, EVERYONE, ALL, 0);
    (void)scenario_put(bench, KEY, "1");
    (void)scenario_put(bench, OTHER, "2");
    scenario_store_record(bench, J, KEY, &old);
    scenario_store_record(bench, J, BENCH_TAG "deleted", &old);
    scenario_map_slot(bench, EVERYONE, ALL, node_bit(J));
    return bench;
}

static void expect_caught_up(struct strong_bench *bench, const char *value)
{
    assert_true(bench_wants_promotion(bench, J));
    assert_true(bench_holds(bench, J, KEY, value) && bench_holds(bench, J, OTHER, "2"));
    assert_int_equal(scenario_stored(bench, J, STORE_RECORDS), 2);
    bench_free(bench);
}

TEST(test_catch_up__fetches_what_differs_and_asks_for_promotion_once_that_is_durable)
{
    struct strong_bench *bench = new_bench();
    bench_run_until(bench, J, P, MESSAGE_RANGE_OPEN);
    scenario_deliver(bench, J, P, MESSAGE_RANGE_OPEN);
    bench_run_until(bench, J, P, MESSAGE_RANGE_FETCH);
    // The first fetch names the primary's records, and the second one the learner's own.
    for (unsigned i = 0; i < 2; i++) {
        bench_deliver_kind(bench, J, P, MESSAGE_RANGE_FETCH);
        bench_deliver_kind(bench, P, J, MESSAGE_RANGE_RECORDS);
    }
    assert_int_equal(bench_count(bench, J, P, MESSAGE_RANGE_FETCH), 0);
    bench_deliver_kind(bench, J, P, MESSAGE_DIGESTS_WANT);
    bench_deliver_kind(bench, P, J, MESSAGE_DIGESTS);
    bench_repeat_durable(bench, J);
    assert_false(bench_wants_promotion(bench, J));
    bench_durable(bench, J);
    expect_caught_up(bench, "1");
}

TEST(test_catch_up__a_lost_answer_is_requested_again)
{
    const enum message_kind answers[] = {MESSAGE_JOURNAL, MESSAGE_DIGESTS, MESSAGE_CHECK,
                                         MESSAGE_RANGE_SYMBOLS, MESSAGE_RANGE_RECORDS};
    for (size_t i = 0; i < sizeof answers / sizeof answers[0]; i++) {
        struct strong_bench *bench = new_bench();
        bench_run_until(bench, P, J, answers[i]);
        bench_lose(bench, P, J, answers[i]);
        bench_live(bench, 1, RESEND_US / 2);
        assert_false(bench_wants_promotion(bench, J));
        bench_live(bench, 1, RESEND_US / 2);
        expect_caught_up(bench, "1");
    }
}

TEST(test_catch_up__an_answer_leaves_out_a_key_that_a_batch_brings)
{
    struct strong_bench *bench = new_bench();
    bench_run_until(bench, J, P, MESSAGE_RANGE_FETCH);
    uint64_t put = bench_put(bench, P, KEY, "new");
    bench_deliver_kind(bench, J, P, MESSAGE_RANGE_FETCH);
    scenario_deliver(bench, P, J, MESSAGE_BATCH);
    assert_int_equal(scenario_result(bench, put), ERR_OK);
    expect_caught_up(bench, "new");
}

TEST(test_catch_up__a_commit_waits_for_the_learner)
{
    struct strong_bench *bench = new_bench();
    bench_run(bench);
    bench->cut[J] = node_bit(P);
    uint64_t put = bench_put(bench, P, KEY, "new");
    assert_int_equal(scenario_result(bench, put), ERR_COUNT);
    bench->cut[J] = 0;
    bench_live(bench, 1, PROBE_US);
    assert_int_equal(bench_error(bench, put), ERR_OK);
    expect_caught_up(bench, "new");
}

TEST(test_catch_up__begins_again_with_a_restarted_primary)
{
    struct strong_bench *bench = new_bench();
    struct replica_set set = bench_set(ALL, node_bit(J), bench->map.epoch, P);
    bench_run_until(bench, J, P, MESSAGE_RANGE_FETCH);
    bench_restart(bench, P);
    bench_map(bench, EVERYONE, &set);
    bench_run_until(bench, J, P, MESSAGE_RANGE_OPEN);
    bench_run(bench);
    expect_caught_up(bench, "1");
}

// J misses a write while it is no learner, so its first catch-up no longer counts.
TEST(test_catch_up__counts_only_for_the_join_in_which_it_ran)
{
    struct strong_bench *bench = new_bench();
    bench_run(bench);
    scenario_map_slot(bench, ALL, ALL, 0);
    (void)scenario_put(bench, KEY, "missed");
    scenario_map_slot(bench, EVERYONE, ALL, node_bit(J));
    assert_false(bench_wants_promotion(bench, J));
    bench_run(bench);
    expect_caught_up(bench, "missed");
}

TEST(test_catch_up__fetches_at_the_configured_rate)
{
    struct strong_bench *bench = new_bench();
    scenario_limit_catch_up(bench, J, 100);
    bench_run(bench);
    bench_live(bench, 5, RESEND_US);
    assert_false(bench_wants_promotion(bench, J));
    bench_live(bench, 1, 2 * 1000 * 1000);
    expect_caught_up(bench, "1");
}

TEST(test_catch_up__copies_only_the_slots_that_the_learner_joins)
{
    struct strong_bench *bench = new_bench();
    (void)bench_put(bench, P, ONE, "other slot");
    (void)scenario_put(bench, TWO, "other slot");
    scenario_map_slot(bench, EVERYONE, ALL, node_bit(J));
    bench_run(bench);
    expect_caught_up(bench, "1");
}
