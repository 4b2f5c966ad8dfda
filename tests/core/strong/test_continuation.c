// Shards that continue across cluster maps (rule 66).

#include "broken_rule.h"
#include "core/map/shard_epochs.h"
#include "damage_bench.h"
#include "testing.h"

// Creates a map that leaves the shard as it is, and tells nobody.
static void make_unrelated_map(struct strong_bench *bench)
{
    struct cluster_map base;
    cluster_map_copy(&base, &bench->map);
    bench->map.epoch++;
    shard_epochs_assign(&base, &bench->map);
    cluster_map_release(&base);
}

TEST(test_continuation__a_write_in_flight_commits_without_a_takeover)
{
    struct strong_bench *bench = shard_bench_new();
    uint64_t put = bench_put(bench, P, ONE, "1");
    make_unrelated_map(bench);
    for (node_id id = P; id <= (node_id)Q; id++)
        bench_tell(bench, id);
    assert_int_equal(bench_count(bench, P, B, MESSAGE_KIND_COUNT), 1);
    bench_run(bench);
    assert_int_equal(bench_error(bench, put), ERR_OK);
    assert_true(shard_reads(bench, Q, ONE, "1"));
    bench_free(bench);
}

TEST(test_continuation__a_late_node_needs_no_timeout_to_continue)
{
    for (node_id late = P; late <= (node_id)Q; late++) {
        struct strong_bench *bench = shard_bench_new();
        make_unrelated_map(bench);
        make_unrelated_map(bench);
        for (node_id id = P; id <= (node_id)Q; id++)
            if (id != late)
                bench_tell(bench, id);
        uint64_t put = bench_put(bench, P, ONE, "1");
        bench_run(bench);
        bench_tell(bench, late);
        bench_run(bench);
        assert_int_equal(bench_error(bench, put), ERR_OK);
        bench_free(bench);
    }
}

TEST(test_continuation__an_unfinished_takeover_is_repeated)
{
    struct strong_bench *bench = shard_bench_new();
    (void)bench_put(bench, P, ONE, "1");
    bench_deliver(bench, P, Q);
    group_next_map(bench, EVERYONE & ~node_bit(P), node_bit(B) | node_bit(Q), B);
    bench_lose_all(bench);
    make_unrelated_map(bench);
    bench_tell(bench, B);
    bench_tell(bench, Q);
    bench_run(bench);
    assert_true(shard_reads(bench, B, ONE, "1"));
    bench_free(bench);
}

TEST(test_continuation__a_watch_precedes_the_writes_of_a_primary_with_an_older_map)
{
    struct strong_bench *bench = shard_bench_new();
    const struct request watch = {.kind = REQUEST_READ,
                                  .keyspace = BENCH_KEYSPACE,
                                  .key = slice_of_text(ONE),
                                  .item.condition = CONDITION_ABSENT};
    struct reply watched;
    make_unrelated_map(bench);
    bench_tell(bench, Q);
    assert_true(strong_read_now(&bench->nodes[Q]->strong, &watch, &watched));
    uint64_t put = bench_put(bench, P, ONE, "1");
    bench_tell(bench, P);
    bench_tell(bench, B);
    bench_run(bench);
    assert_true(watched.stamp.counter < bench_answer(bench, put)->stamp.counter);
    bench_free(bench);
}

static bool commits_on_an_old_acknowledgment(void)
{
    struct strong_bench *bench = shard_bench_new();
    (void)bench_put(bench, P, ONE, "1");
    bench_run_until(bench, Q, P, MESSAGE_BATCH_ACK);
    struct bench_message *old = bench_take(bench, Q, P, MESSAGE_BATCH_ACK);
    group_next_map(bench, EVERYONE, node_bit(P) | node_bit(Q), P);
    bench_run(bench);
    uint64_t put = bench_put(bench, P, TWO, "2");
    bench_durable(bench, P);
    bench_hand(bench, Q, P, old);
    bool has_committed = bench_error(bench, put) == ERR_OK;
    bench_free(bench);
    return has_committed;
}

TEST_WITH(test_continuation__a_changed_shard_ignores_older_messages, NULL, broken_rule_mend)
{
    assert_false(commits_on_an_old_acknowledgment());
    broken_rule_goes_wrong(RULE_SHARD_EPOCH, commits_on_an_old_acknowledgment);
}

TEST(test_continuation__a_comparison_does_not_start_over)
{
    struct strong_bench *bench = damage_bench_new();
    damage_settle(bench);
    bench->cut[P] = node_bit(Q);
    damage_start_scrub(bench, P);
    damage_settle(bench);

    make_unrelated_map(bench);
    bench_tell(bench, P);
    bench_tell(bench, B);
    bench_tell(bench, Q);
    bench->cut[P] = 0;
    bench_run(bench);
    bench_pass(bench, 1);
    assert_int_equal(bench_count(bench, P, B, MESSAGE_COMPARE), 0);
    assert_int_equal(bench_count(bench, P, Q, MESSAGE_COMPARE), 1);
    bench_free(bench);
}
