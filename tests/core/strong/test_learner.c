// Catch-up by ranges, while batches keep arriving.

#include "broken_rule.h"
#include "shard_bench.h"
#include "testing.h"

#include <stdio.h>

static void join(struct strong_bench *bench)
{
    shard_join_map(bench, EVERYONE, ALL, P, bench->map.epoch + 1);
}

static bool has_equal_records(const struct strong_bench *bench)
{
    const struct memory_disk *primary = &bench->nodes[P]->memory;
    const struct memory_disk *learner = &bench->nodes[J]->memory;
    for (size_t i = 0; i < primary->pair_count; i++) {
        const struct disk_pair *pair = &primary->pairs[i];
        const struct disk_pair *copy = memory_disk_find(learner, pair->table, disk_pair_key(pair));
        if (pair->table == STORE_RECORDS &&
            (copy == NULL || !slice_equal(disk_pair_value(pair), disk_pair_value(copy))))
            return false;
    }
    return memory_disk_count(primary, STORE_RECORDS) == memory_disk_count(learner, STORE_RECORDS);
}

static void write_keys(struct strong_bench *bench, unsigned first, unsigned step, const char *value)
{
    char key[16];
    for (unsigned i = first; i < 200; i += step) {
        snprintf(key, sizeof key, BENCH_TAG "%u", i);
        (void)(value != NULL ? bench_put(bench, P, key, value) : bench_delete(bench, P, key));
    }
    bench_run(bench);
}

TEST(test_learner__a_slot_larger_than_a_range_fetches_only_what_differs)
{
    struct strong_bench *bench = shard_bench_new();
    bench->nodes[P]->strong.catch_up.sync_range_items = 16;
    bench->nodes[J]->strong.catch_up.sync_range_items = 24;
    write_keys(bench, 0, 1, "old");
    join(bench);
    bench_run(bench);
    assert_true(bench_wants_promotion(bench, J) && has_equal_records(bench));
    assert_int_equal(bench->nodes[J]->strong.catch_up.sync_records, 200);
    group_next_map(bench, ALL, ALL, P);
    bench_run(bench);
    write_keys(bench, 0, 20, "new");
    write_keys(bench, 1, 2, NULL);
    join(bench);
    bench_run(bench);
    assert_true(bench_wants_promotion(bench, J) && has_equal_records(bench));
    assert_int_equal(bench->nodes[J]->strong.catch_up.sync_records, 210);
    bench_free(bench);
}

static bool late_answer_revives_a_key(void)
{
    struct strong_bench *bench = shard_bench_new();
    (void)bench_put(bench, P, ONE, "1");
    bench_run(bench);
    join(bench);
    bench_run_until(bench, P, J, MESSAGE_RANGE_RECORDS);
    struct bench_message *answer = bench_take(bench, P, J, MESSAGE_RANGE_RECORDS);
    (void)bench_delete(bench, P, ONE);
    bench_run(bench);
    bench_hand(bench, P, J, answer);
    bench_durable(bench, J);
    bool revives = !has_equal_records(bench);
    bench_live(bench, 3, PROBE_US);
    assert_true(bench_wants_promotion(bench, J) && has_equal_records(bench));
    bench_free(bench);
    return revives;
}

TEST_WITH(test_learner__an_answer_applies_only_at_its_own_batch, NULL, broken_rule_mend)
{
    assert_false(late_answer_revives_a_key());
    broken_rule_goes_wrong(RULE_SYNC_IN_STEP, late_answer_revives_a_key);
}

// The learner must get the receipts of batch 1 before it can be promoted, and so become primary.
TEST(test_learner__catch_up_waits_for_a_lost_batch_1_with_its_receipts)
{
    struct strong_bench *bench = shard_bench_new();
    struct request pop = shard_pop(bench, ONE, 0);
    (void)bench_put(bench, P, ONE, "job");
    (void)bench_request(bench, P, &pop);
    bench_run(bench);
    join(bench);
    bench_run_until(bench, P, J, MESSAGE_BATCH);
    bench_lose(bench, P, J, MESSAGE_BATCH);
    bench_run(bench);
    assert_false(bench_wants_promotion(bench, J));
    bench_live(bench, 2, PROBE_US);
    assert_true(bench_wants_promotion(bench, J));
    assert_non_null(receipts_find(&bench->nodes[J]->strong.replication.receipts,
                                  pop.identity.gateway, pop.identity.number, request_slot(&pop)));
    bench_free(bench);
}

static bool learner_keeps_a_lost_write(void)
{
    struct strong_bench *bench = shard_bench_new();
    node_set survivors = node_bit(B) | node_bit(Q);
    join(bench);
    uint64_t join_epoch = bench->map.epoch;
    bench_run(bench);
    (void)bench_put(bench, P, ONE, "1");
    bench_deliver(bench, P, J);
    bench_lose_all(bench);
    shard_join_map(bench, survivors | node_bit(J), survivors, B, join_epoch);
    bench_live(bench, 2, PROBE_US);
    bool differs = bench_holds(bench, J, ONE, "1") != bench_holds(bench, B, ONE, "1");
    bench_free(bench);
    return differs;
}

TEST_WITH(test_learner__a_takeover_collects_the_learners_tail, NULL, broken_rule_mend)
{
    assert_false(learner_keeps_a_lost_write());
    broken_rule_goes_wrong(RULE_ASK_LEARNERS, learner_keeps_a_lost_write);
}

TEST(test_learner__a_new_map_does_not_restart_the_range)
{
    struct strong_bench *bench = shard_bench_new();
    write_keys(bench, 0, 10, "1");
    join(bench);
    uint64_t join_epoch = bench->map.epoch;
    bench_run_until(bench, J, P, MESSAGE_RANGE_FETCH);
    shard_join_map(bench, EVERYONE, ALL, P, join_epoch);
    bench_run(bench);
    bench_pass(bench, PROBE_US);
    assert_int_equal(bench_count(bench, J, P, MESSAGE_RANGE_FETCH), 1);
    bench_run(bench);
    assert_true(bench_wants_promotion(bench, J) && has_equal_records(bench));
    bench_free(bench);
}
