// How replicas find and repair damage (rules 60 to 63).

#include "broken_rule.h"
#include "damage_bench.h"
#include "testing.h"
#include "core/strong/storage/key_counts.h"
#include "core/strong/storage/key_index.h"

#include <stdio.h>

static void expect_intact(struct strong_bench *bench)
{
    for (node_id id = P; id <= (node_id)Q; id++) {
        assert_true(shard_reads(bench, id, KEY, "1") && shard_reads(bench, id, OTHER, "2"));
        assert_int_equal(scenario_stored(bench, id, STORE_RECORDS), 3);
        assert_int_equal(damage_of(bench, id)->damaged_slots + damage_of(bench, id)->lost.count, 0);
    }
    bench_free(bench);
}

TEST(test_repair__a_read_of_a_corrupt_record_goes_elsewhere_while_other_slots_are_served)
{
    for (node_id id = P; id <= (node_id)B; id++) {
        struct strong_bench *bench = damage_bench_new();
        damage_corrupt(bench, id, KEY);
        uint64_t read = bench_read(bench, id, KEY);
        assert_true(bench_gave(bench, bench_read(bench, id, ONE), "first"));
        assert_int_equal(bench_error(bench, read), ERR_RETRY);
        assert_int_equal(bench_error(bench, scenario_count(bench, id)), ERR_RETRY);
        damage_settle(bench);
        assert_int_equal(damage_of(bench, id)->counts[INTEGRITY_REPAIRED], 1);
        expect_intact(bench);
    }
}

static bool reads_a_dropped_key_after_a_scrub(void)
{
    struct strong_bench *bench = damage_bench_new();
    damage_drop(bench, P, KEY);
    damage_start_scrub(bench, P);
    uint64_t read = bench_read(bench, P, KEY);
    damage_settle(bench);
    bool is_wrong = bench_error(bench, read) != ERR_RETRY || !shard_reads(bench, P, KEY, "1");
    bench_free(bench);
    return is_wrong;
}

TEST_WITH(test_repair__the_digest_reveals_a_dropped_record, NULL, broken_rule_mend)
{
    assert_false(reads_a_dropped_key_after_a_scrub());
    broken_rule_goes_wrong(RULE_CHECK_DIGEST, reads_a_dropped_key_after_a_scrub);
    broken_rule_goes_wrong(RULE_HOLD_DAMAGED, reads_a_dropped_key_after_a_scrub);
}

TEST(test_repair__a_slot_stays_marked_across_a_restart)
{
    struct strong_bench *bench = damage_bench_new();
    damage_revert(bench, B, KEY);
    damage_revert(bench, B, BENCH_TAG "deleted");
    damage_start_scrub(bench, B);
    bench_durable(bench, B);
    bench_restart(bench, B);
    damage_map(bench, ALL, ALL, 0, P);
    assert_int_equal(scenario_read_now(bench, B, KEY, CONSISTENCY_STRONG), ERR_COUNT);
    damage_settle(bench);
    expect_intact(bench);
}

TEST(test_repair__combines_replicas_that_are_all_damaged)
{
    struct strong_bench *bench = damage_bench_new();
    damage_revert(bench, P, KEY);
    damage_corrupt(bench, B, KEY);
    damage_drop(bench, Q, OTHER);
    damage_start_scrub(bench, P);
    damage_settle(bench);
    assert_int_equal(damage_of(bench, P)->counts[INTEGRITY_UNVERIFIED], 0);
    expect_intact(bench);
}

static bool a_late_answer_undoes_a_write(void)
{
    struct strong_bench *bench = damage_bench_new();
    damage_drop(bench, B, KEY);
    damage_start_scrub(bench, B);
    bench_run_until(bench, P, B, MESSAGE_RANGE_RECORDS);
    struct bench_message *answer = bench_take(bench, P, B, MESSAGE_RANGE_RECORDS);
    (void)scenario_put(bench, KEY, "new");
    bench_hand(bench, P, B, answer);
    bench_durable(bench, B);
    bool undoes = !bench_holds(bench, B, KEY, "new");
    bench_free(bench);
    return undoes;
}

TEST_WITH(test_repair__never_undoes_a_later_commit, NULL, broken_rule_mend)
{
    assert_false(a_late_answer_undoes_a_write());
    broken_rule_goes_wrong(RULE_REPAIR_IN_STEP, a_late_answer_undoes_a_write);
}

static bool a_write_to_another_key_voids_the_answer(void)
{
    struct strong_bench *bench = damage_bench_new();
    damage_corrupt(bench, P, KEY);
    damage_start_scrub(bench, P);
    bench_run_until(bench, B, P, MESSAGE_RANGE_RECORDS);
    struct bench_message *answer = bench_take(bench, B, P, MESSAGE_RANGE_RECORDS);
    (void)scenario_put(bench, ONE, "new");
    bench_hand(bench, B, P, answer);
    bench_durable(bench, P);
    bool is_void = !bench_holds(bench, P, KEY, "1");
    bench_free(bench);
    return is_void;
}

TEST_WITH(test_repair__finishes_while_other_keys_are_written, NULL, broken_rule_mend)
{
    assert_false(a_write_to_another_key_voids_the_answer());
    broken_rule_goes_wrong(RULE_USE_LATE_ANSWER, a_write_to_another_key_voids_the_answer);
}

TEST(test_repair__keeps_an_answer_until_its_batch_arrives)
{
    struct strong_bench *bench = damage_bench_new();
    damage_drop(bench, B, KEY);
    damage_start_scrub(bench, B);
    bench_run_until(bench, B, P, MESSAGE_RANGE_FETCH);
    (void)bench_put(bench, P, ONE, "new");
    bench_deliver_kind(bench, B, P, MESSAGE_RANGE_FETCH);
    bench_deliver_kind(bench, P, B, MESSAGE_RANGE_RECORDS);
    bench_durable(bench, B);
    assert_false(bench_holds(bench, B, KEY, "1"));
    bench_deliver_kind(bench, P, B, MESSAGE_BATCH);
    bench_durable(bench, B);
    bench_durable(bench, B);
    assert_true(bench_holds(bench, B, KEY, "1"));
    bench_free(bench);
}

TEST(test_repair__a_node_starts_although_a_write_intent_names_a_damaged_record)
{
    struct strong_bench *bench = damage_bench_new();
    (void)bench_put(bench, P, KEY, "1");
    bench_durable(bench, P);
    bench_lose_all(bench);
    damage_corrupt(bench, P, KEY);
    bench_restart(bench, P);
    assert_true(bench->nodes[P]->strong.replication.intents.names_damaged_record);
    damage_map(bench, ALL, WITHOUT(P), node_bit(P), B);
    damage_settle(bench);
    assert_true(bench_wants_promotion(bench, P));
    damage_map(bench, ALL, ALL, 0, P);
    damage_settle(bench);
    expect_intact(bench);
}

// P is the only in-sync replica, and has no journal of what the others have missed.
static struct strong_bench *leave_p_alone(void)
{
    struct strong_bench *bench = damage_bench_new();
    damage_map(bench, node_bit(P), node_bit(P), 0, P);
    (void)scenario_put(bench, OTHER, "2");
    bench_restart(bench, P);
    damage_map(bench, node_bit(P), node_bit(P), 0, P);
    damage_settle(bench);
    return bench;
}

static void bring_the_others_back(struct strong_bench *bench)
{
    damage_map(bench, ALL, node_bit(P), WITHOUT(P), P);
    bench_run(bench);
    bench_live(bench, 100, PROBE_US);
}

static bool a_damaged_source_spoils_a_learner(void)
{
    struct strong_bench *bench = leave_p_alone();
    damage_drop(bench, P, KEY);
    bring_the_others_back(bench);
    if (!bench_holds(bench, B, KEY, "1")) {
        bench_free(bench);
        return true;
    }
    assert_true(bench_wants_promotion(bench, B) && bench_wants_promotion(bench, Q));
    assert_int_equal(scenario_result(bench, bench_read(bench, P, KEY)), ERR_CORRUPT);
    damage_map(bench, ALL, ALL, 0, P);
    damage_settle(bench);
    expect_intact(bench);
    return false;
}

TEST_WITH(test_repair__a_learner_keeps_the_only_good_copy, NULL, broken_rule_mend)
{
    assert_false(a_damaged_source_spoils_a_learner());
    broken_rule_goes_wrong(RULE_CHECK_SOURCE, a_damaged_source_spoils_a_learner);
}

TEST(test_repair__an_idempotent_write_fails_while_its_key_awaits_a_copy)
{
    struct strong_bench *bench = leave_p_alone();
    assert_int_equal(scenario_result(bench, scenario_write_once(bench, P, OTHER, "3", 1)), ERR_OK);
    damage_corrupt(bench, P, OTHER);
    (void)bench_read(bench, P, OTHER);
    damage_settle(bench);
    uint64_t retry = scenario_write_once(bench, P, OTHER, "3", 1);
    assert_int_equal(scenario_result(bench, retry), ERR_CORRUPT);
    assert_int_equal(scenario_result(bench, bench_put(bench, P, OTHER, "4")), ERR_OK);
    bench_free(bench);
}

TEST(test_repair__a_key_without_a_current_copy_fails_alone_and_can_be_deleted)
{
    struct strong_bench *bench = leave_p_alone();
    damage_corrupt(bench, P, OTHER);
    uint64_t read = bench_read(bench, P, OTHER);
    damage_settle(bench);
    assert_int_equal(bench_error(bench, read), ERR_CORRUPT);
    assert_int_equal(damage_of(bench, P)->stalled_slots, 1);
    assert_true(shard_reads(bench, P, KEY, "1"));
    bring_the_others_back(bench);
    assert_true(bench_wants_promotion(bench, B) && bench_wants_promotion(bench, Q));
    damage_map(bench, ALL, ALL, 0, P);
    assert_int_equal(scenario_result(bench, bench_read(bench, B, OTHER)), ERR_CORRUPT);
    assert_int_equal(damage_of(bench, B)->lost.count, 1);
    scenario_set_clocks(bench, ALL, 10000);
    (void)scenario_delete(bench, OTHER);
    assert_true(shard_reads(bench, B, OTHER, NULL));
    (void)scenario_put(bench, OTHER, "2");
    scenario_set_clocks(bench, ALL, 20000);
    damage_settle(bench); // until the search for orphans has removed its task
    expect_intact(bench);
}

TEST(test_repair__first_digests_are_compared_before_they_are_trusted)
{
    for (node_id damaged = P; damaged <= (node_id)Q; damaged++) {
        struct strong_bench *bench = damage_bench_new();
        damage_drop(bench, damaged, KEY);
        damage_revert(bench, damaged, OTHER);
        for (node_id id = P; id <= (node_id)Q; id++)
            damage_forget_digests(bench, id);
        damage_map(bench, ALL, ALL, 0, P);
        damage_settle(bench);
        for (node_id id = P; id <= (node_id)Q; id++)
            assert_true(slot_set_is_empty(
                &digests_find(&bench->nodes[id]->strong.storage, BENCH_KEYSPACE)->unconfirmed));
        expect_intact(bench);
    }
}

TEST(test_repair__the_digests_survive_restarts_at_any_place_in_their_ring)
{
    struct strong_bench *bench = damage_bench_new();
    char key[16];
    for (unsigned i = 0; i < 3 * DIGEST_NOTES; i++) {
        bench->defers_turn = i % 200 < 90; // such a batch replaces several notes
        snprintf(key, sizeof key, "%u", i * 7 % 300);
        (void)(i % 11 == 0 ? bench_delete(bench, P, key) : bench_put(bench, P, key, "value"));
        if (!bench->defers_turn)
            bench_run(bench);
        if (i % 200 != 150)
            continue;
        bench_restart(bench, B);
        const struct digests *loaded =
            digests_find(&bench->nodes[B]->strong.storage, BENCH_KEYSPACE);
        assert_int_equal(loaded->built, SLOTS);
        assert_memory_equal(loaded->sums,
                            digests_find(&bench->nodes[P]->strong.storage, BENCH_KEYSPACE)->sums,
                            sizeof loaded->sums);
        damage_map(bench, ALL, ALL, 0, P);
    }
    bench_free(bench);
}

TEST(test_repair__a_scrub_restores_the_notes_that_the_disk_has_dropped)
{
    struct strong_bench *bench = damage_bench_new();
    struct key_count count;
    damage_drop_notes(bench, B, NOTE_DIGESTS);
    damage_drop_notes(bench, B, NOTE_COUNTS);
    damage_start_scrub(bench, B);
    damage_settle(bench);
    bench_restart(bench, B);
    const struct storage *storage = &bench->nodes[B]->strong.storage;
    const struct digests *loaded = digests_find(storage, BENCH_KEYSPACE);
    assert_true(loaded != NULL && loaded->built == SLOTS);
    assert_memory_equal(loaded->sums,
                        digests_find(&bench->nodes[P]->strong.storage, BENCH_KEYSPACE)->sums,
                        sizeof loaded->sums);
    assert_true(key_counts_sum(storage, BENCH_KEYSPACE, NULL, &count) && count.keys == 3);
    bench_free(bench);
}

TEST(test_repair__a_scrub_runs_once_a_day_and_restores_the_indexes)
{
    struct strong_bench *bench = damage_bench_new();
    struct memory_disk *disk = &bench->nodes[B]->memory;
    struct index_key key;
    bench_live(bench, 3, UINT64_C(3600) * 1000 * 1000);
    memory_disk_remove(disk, STORE_KEY_INDEX,
                       index_key_make(&key, BENCH_KEYSPACE, slice_of_text(KEY)));
    bench_live(bench, 20, UINT64_C(3600) * 1000 * 1000);
    assert_int_equal(damage_of(bench, B)->scrubs_finished, 1);
    bench_live(bench, 5, UINT64_C(3600) * 1000 * 1000);
    assert_int_equal(damage_of(bench, B)->scrubs_finished, 2);
    assert_int_equal(scenario_stored(bench, B, STORE_KEY_INDEX), 3);
    expect_intact(bench);
}
