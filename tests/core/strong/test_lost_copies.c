// Records that are declared lost, and copies that return or are given up (rules 74 and 75).

#include "broken_rule.h"
#include "core/txn/field_timer.h"
#include "core/txn/flush.h"
#include "damage_bench.h"
#include "core/txn/idempotency.h"
#include "testing.h"
#include "core/strong/storage/key_counts.h"
#include "core/strong/storage/key_index.h"
#include <stdio.h>

#include <stdlib.h>

// Makes P the only replica. B and Q are down, and no slot is assigned to them any longer.
static struct strong_bench *replace_the_others(void)
{
    struct strong_bench *bench = damage_bench_new();
    scenario_map(bench, node_bit(P), bench_set(node_bit(P), 0, 0, P));
    damage_settle(bench);
    return bench;
}

static void lose_key(struct strong_bench *bench)
{
    damage_corrupt(bench, P, KEY);
    damage_start_scrub(bench, P);
    damage_settle(bench);
    assert_int_equal(damage_of(bench, P)->damaged_slots, 0);
    assert_int_equal(scenario_result(bench, bench_read(bench, P, KEY)), ERR_CORRUPT);
}

// No time passes, so the catch-up ends before the primary asks for copies.
static void let_the_others_catch_up(struct strong_bench *bench)
{
    damage_map(bench, ALL, node_bit(P), WITHOUT(P), P);
    bench_run(bench);
    assert_true(bench_wants_promotion(bench, B) && bench_wants_promotion(bench, Q));
    for (node_id id = P; id <= (node_id)Q; id++)
        bench_restart(bench, id);
    damage_map(bench, ALL, ALL, 0, P);
    damage_settle(bench);
}

static bool keeps_copy(const struct strong_bench *bench, node_id id, const char *value)
{
    const struct lost_table *lost = &damage_of(bench, id)->lost;
    struct record record;
    return lost->count == 1 && lost->records[0]->has_copy &&
           strong_read_kept_copy(&bench->nodes[id]->strong, lost_name(lost->records[0]), &record) &&
           slice_equal(record.value, slice_of_text(value));
}

static bool a_returning_copy_is_destroyed(void)
{
    struct strong_bench *bench = replace_the_others();
    bool is_destroyed = false;
    damage_corrupt(bench, P, OTHER);
    lose_key(bench);
    (void)scenario_put(bench, BENCH_TAG "later", "3");
    let_the_others_catch_up(bench);
    for (node_id id = P; id <= (node_id)Q; id++)
        is_destroyed |= !shard_reads(bench, id, KEY, "1") || !shard_reads(bench, id, OTHER, "2") ||
                        damage_of(bench, id)->lost.count > 0;
    damage_start_scrub(bench, P);
    damage_settle(bench);
    assert_int_equal(damage_of(bench, P)->counts[INTEGRITY_DAMAGED], 0);
    bench_free(bench);
    return is_destroyed;
}

TEST_WITH(test_lost_copies__lost_keys_recover_when_their_copies_return, NULL, broken_rule_mend)
{
    assert_false(a_returning_copy_is_destroyed());
    broken_rule_goes_wrong(RULE_KEEP_COPY, a_returning_copy_is_destroyed);
}

TEST(test_lost_copies__a_lost_key_counts_after_an_earlier_flush)
{
    struct strong_bench *bench = replace_the_others();
    uint64_t count = 0;
    scenario_set_clocks(bench, node_bit(P), 1000 * 1000); // the flush needs a due time
    assert_int_equal(scenario_result(bench, scenario_flush(bench, P)), ERR_OK);
    damage_settle(bench);
    (void)scenario_put(bench, KEY, "1");
    damage_settle(bench);
    lose_key(bench);
    assert_true(strong_count_keys(&bench->nodes[P]->strong, BENCH_KEYSPACE, &count));
    assert_int_equal(count, 1);
    bench_free(bench);
}

// Begins a FLUSHDB that does not delete its keys yet, because it is not due.
static struct strong_bench *flush_and_write_key(void)
{
    struct strong_bench *bench = replace_the_others();
    scenario_set_clocks(bench, node_bit(P), 1000 * 1000);
    uint64_t flush = scenario_flush(bench, P);
    scenario_set_clocks(bench, node_bit(P), 1000);
    assert_int_equal(scenario_result(bench, flush), ERR_OK);
    (void)scenario_put(bench, KEY, "later");
    damage_settle(bench);
    assert_true(bench_holds(bench, P, ONE, "first"));
    return bench;
}

static void finish_flush(struct strong_bench *bench)
{
    scenario_set_clocks(bench, node_bit(P), 2000 * 1000);
    damage_settle(bench);
    assert_false(bench_holds(bench, P, ONE, "first"));
}

TEST(test_lost_copies__a_flush_spares_a_lost_key_that_was_written_after_it)
{
    struct strong_bench *bench = flush_and_write_key();
    lose_key(bench);
    finish_flush(bench);
    assert_int_equal(scenario_result(bench, bench_read(bench, P, KEY)), ERR_CORRUPT);
    assert_int_equal(scenario_result(bench, scenario_flush(bench, P)), ERR_OK);
    scenario_set_clocks(bench, node_bit(P), 3000 * 1000);
    damage_settle(bench);
    assert_int_equal(scenario_result(bench, bench_read(bench, P, KEY)), ERR_NOT_FOUND);
    bench_free(bench);
}

TEST(test_lost_copies__a_flush_deletes_a_lost_key_that_was_written_before_it)
{
    struct strong_bench *bench = flush_and_write_key();
    damage_corrupt(bench, P, OTHER);
    damage_start_scrub(bench, P);
    damage_settle(bench);
    finish_flush(bench);
    assert_int_equal(scenario_result(bench, bench_read(bench, P, OTHER)), ERR_NOT_FOUND);
    assert_true(shard_reads(bench, P, KEY, "later"));
    bench_free(bench);
}

// The repair waits for B and Q, so P cannot tell yet whether the flush hides the key.
static bool a_delete_guesses_whether_the_key_exists(void)
{
    struct strong_bench *bench = flush_and_write_key();
    damage_map(bench, node_bit(P), node_bit(P), 0, P);
    damage_corrupt(bench, P, KEY);
    damage_start_scrub(bench, P);
    damage_settle(bench);
    assert_int_equal(damage_of(bench, P)->stalled_slots, 1);
    bool guesses = scenario_result(bench, bench_delete(bench, P, KEY)) != ERR_CORRUPT;
    bench_free(bench);
    return guesses;
}

TEST_WITH(test_lost_copies__a_damaged_key_is_in_doubt_during_a_flush, NULL, broken_rule_mend)
{
    assert_false(a_delete_guesses_whether_the_key_exists());
    broken_rule_goes_wrong(RULE_SHOW_LOST, a_delete_guesses_whether_the_key_exists);
    broken_rule_goes_wrong(RULE_DOUBT_FLUSHED, a_delete_guesses_whether_the_key_exists);
}

TEST(test_lost_copies__flushed_keys_stay_hidden_while_the_flush_record_is_damaged)
{
    struct strong_bench *bench = flush_and_write_key();
    struct store_key name;
    flush_name(&name, BENCH_KEYSPACE);
    damage_map(bench, node_bit(P), node_bit(P), 0, P);
    memory_disk_find(&bench->nodes[P]->memory, STORE_RECORDS, store_key_slice(&name))->is_corrupt =
        true;
    damage_start_scrub(bench, P);
    damage_settle(bench);
    assert_int_equal(damage_of(bench, P)->stalled_slots, 1);
    bench_restart(bench, P);
    damage_map(bench, node_bit(P), node_bit(P), 0, P);
    damage_settle(bench);
    assert_int_equal(scenario_result(bench, bench_read(bench, P, OTHER)), ERR_NOT_FOUND);
    assert_true(shard_reads(bench, P, KEY, "later"));
    bench_free(bench);
}

// Only B and Q have the newest version of KEY, but they have missed a delete.
static bool a_missed_delete_costs_the_newest_version(void)
{
    struct strong_bench *bench = damage_bench_new();
    damage_map(bench, node_bit(P), node_bit(P), 0, P);
    (void)scenario_delete(bench, OTHER);
    (void)scenario_put(bench, ONE, "removes the write intent");
    damage_revert(bench, P, KEY);
    bench_restart(bench, P); // discards the journal
    damage_map(bench, ALL, node_bit(P), WITHOUT(P), P);
    bench_live(bench, 400, PROBE_US);
    bool is_lost = !bench_wants_promotion(bench, B) || !bench_holds(bench, B, KEY, "1");
    bench_free(bench);
    return is_lost;
}

TEST_WITH(test_lost_copies__a_learner_tries_deletes_before_older_versions, NULL, broken_rule_mend)
{
    assert_false(a_missed_delete_costs_the_newest_version());
    broken_rule_goes_wrong(RULE_DELETE_BEFORE_REVERT, a_missed_delete_costs_the_newest_version);
}

// P loses the reply to a delete of KEY, after which the key was written again. B and Q are down.
static void lose_reply(struct strong_bench *bench)
{
    struct store_key key;
    struct store_key name;
    store_key_of_key(&key, BENCH_KEYSPACE, slice_of_text(KEY));
    idempotency_saved_name(&name, store_key_slice(&key), (struct operation_id){.high = 1, .low = 1},
                           true);
    scenario_set_clocks(bench, ALL, 1000 * 1000);
    assert_int_equal(scenario_result(bench, scenario_write_once(bench, P, KEY, NULL, 1)), ERR_OK);
    (void)scenario_put(bench, KEY, "later");
    scenario_map(bench, node_bit(P), bench_set(node_bit(P), 0, 0, P));
    damage_settle(bench);
    memory_disk_find(&bench->nodes[P]->memory, STORE_RECORDS, store_key_slice(&name))->is_corrupt =
        true;
    damage_start_scrub(bench, P);
    bench_live(bench, 300, 100 * 1000);
    assert_int_equal(scenario_result(bench, scenario_write_once(bench, P, KEY, NULL, 1)),
                     ERR_CORRUPT);
}

TEST(test_lost_copies__a_lost_reply_recovers_when_its_copy_returns)
{
    struct strong_bench *bench = damage_bench_new();
    lose_reply(bench);
    let_the_others_catch_up(bench);
    assert_int_equal(scenario_result(bench, scenario_write_once(bench, P, KEY, NULL, 1)), ERR_OK);
    assert_true(shard_reads(bench, P, KEY, "later"));
    bench_free(bench);
}

TEST(test_lost_copies__a_lost_reply_is_removed_if_no_member_has_a_copy)
{
    struct strong_bench *bench = replace_the_others();
    lose_reply(bench);
    let_the_others_catch_up(bench);
    bench_live(bench, 300, 100 * 1000);
    scenario_set_clocks(bench, ALL, 2000 * 1000);
    damage_settle(bench);
    assert_int_equal(damage_of(bench, P)->lost.count, 0);
    bench_free(bench);
}

static bool an_older_copy_is_served(void)
{
    struct strong_bench *bench = replace_the_others();
    (void)scenario_put(bench, KEY, "newer");
    lose_key(bench);
    let_the_others_catch_up(bench);
    bool is_served = scenario_result(bench, bench_read(bench, B, KEY)) != ERR_CORRUPT;
    assert_true(is_served || keeps_copy(bench, B, "1"));
    (void)scenario_delete(bench, KEY);
    bench_restart(bench, B);
    assert_int_equal(damage_of(bench, B)->lost.count, 0);
    bench_free(bench);
    return is_served;
}

TEST_WITH(test_lost_copies__an_older_copy_is_only_kept, NULL, broken_rule_mend)
{
    assert_false(an_older_copy_is_served());
    broken_rule_goes_wrong(RULE_PROVE_COPY, an_older_copy_is_served);
}

// B misses a write of "3" to OTHER and of "4" to `second`, and then gets them as one batch.
static void resend_two_writes(struct strong_bench *bench, const char *second)
{
    bench->cut[P] = node_bit(B);
    (void)bench_put(bench, P, OTHER, "3");
    bench_run(bench);
    (void)bench_put(bench, P, second, "4");
    bench_run(bench);
    bench->cut[P] = 0;
    for (unsigned i = 0; i < 40 && !bench_holds(bench, B, second, "4"); i++) {
        bench_pass(bench, PROBE_US);
        (void)bench_deliver(bench, B, P);
        (void)bench_deliver(bench, P, B);
        bench_durable(bench, B);
    }
    assert_true(bench_holds(bench, B, second, "4"));
}

// B never sees the version "3" of its damaged record, and then becomes the only in-sync replica.
static struct strong_bench *skip_a_version(void)
{
    struct strong_bench *bench = damage_bench_new();
    damage_corrupt(bench, B, OTHER);
    resend_two_writes(bench, OTHER);
    bench_lose_all(bench);
    damage_map(bench, node_bit(B), node_bit(B), 0, B);
    damage_start_scrub(bench, B);
    damage_settle(bench);
    return bench;
}

static bool a_skipped_version_blocks_the_slot(void)
{
    struct strong_bench *bench = skip_a_version();
    bool is_blocked = damage_of(bench, B)->damaged_slots > 0 || !shard_reads(bench, B, KEY, "1");
    bench_free(bench);
    return is_blocked;
}

TEST_WITH(test_lost_copies__a_follower_takes_the_digest_of_its_primary, NULL, broken_rule_mend)
{
    assert_false(a_skipped_version_blocks_the_slot());
    broken_rule_goes_wrong(RULE_SENT_FORMER, a_skipped_version_blocks_the_slot);
}

TEST(test_lost_copies__a_skipped_version_hides_no_dropped_record)
{
    struct strong_bench *bench = damage_bench_new();
    damage_drop(bench, B, KEY);
    damage_corrupt(bench, B, OTHER);
    resend_two_writes(bench, OTHER);
    bench_lose_all(bench);
    damage_map(bench, node_bit(B), node_bit(B), 0, B);
    damage_settle(bench);
    assert_int_equal(scenario_result(bench, bench_read(bench, B, KEY)), ERR_CORRUPT);
    bench_free(bench);
}

// Two records of one slot are damaged on B. A resent write replaces one of them, and B is the only
// replica when it finds the other.
static void expect_recovery_after_resend(const char *second)
{
    struct strong_bench *bench = damage_bench_new();
    damage_corrupt(bench, B, KEY);
    damage_corrupt(bench, B, OTHER);
    resend_two_writes(bench, second);
    bench_lose_all(bench);
    scenario_map(bench, node_bit(B), bench_set(node_bit(B), 0, 0, B));
    damage_start_scrub(bench, B);
    damage_settle(bench);
    assert_int_equal(scenario_result(bench, bench_read(bench, B, KEY)), ERR_CORRUPT);
    scenario_map(bench, EVERYONE, bench_set(node_bit(B), 0, 0, B));
    bench_live(bench, 400, PROBE_US);
    assert_true(shard_reads(bench, B, KEY, "1"));
    bench_free(bench);
}

TEST(test_lost_copies__a_key_recovers_after_a_resent_write)
{
    expect_recovery_after_resend(BENCH_TAG "later");
    expect_recovery_after_resend(OTHER);
}

static void let_the_others_sweep(struct strong_bench *bench)
{
    scenario_map(bench, EVERYONE, bench_set(node_bit(P), 0, 0, P));
    bench_live(bench, 400, PROBE_US);
}

// Two records of one slot are damaged on P. The followers have missed the commit of one of them, so
// a takeover sends it back. P is the only replica when it finds the other.
TEST(test_lost_copies__a_key_recovers_after_a_repeated_write)
{
    struct strong_bench *bench = damage_bench_new();
    (void)bench_put(bench, P, OTHER, "3");
    bench_run_until(bench, P, B, MESSAGE_BATCH_COMMIT);
    bench->cut[P] = ALL;
    bench_live(bench, 2, PROBE_US);
    damage_corrupt(bench, P, KEY);
    damage_corrupt(bench, P, OTHER);
    bench->cut[P] = 0;
    damage_map(bench, ALL, ALL, 0, B);
    for (unsigned i = 0; i < 40 && !bench_holds(bench, P, OTHER, "3"); i++) {
        bench_pass(bench, 1);
        for (node_id id = P; id <= (node_id)Q; id++) {
            (void)bench_deliver(bench, id, B);
            (void)bench_deliver(bench, B, id);
            bench_durable(bench, id);
        }
    }
    assert_true(bench_holds(bench, P, OTHER, "3"));
    bench_lose_all(bench);
    scenario_map(bench, node_bit(P), bench_set(node_bit(P), 0, 0, P));
    damage_start_scrub(bench, P);
    damage_settle(bench);
    assert_int_equal(scenario_result(bench, bench_read(bench, P, KEY)), ERR_CORRUPT);
    let_the_others_sweep(bench);
    assert_true(shard_reads(bench, P, KEY, "1"));
    bench_free(bench);
}

static bool a_shrink_deletes_the_good_copies(void)
{
    struct strong_bench *bench = damage_bench_new();
    damage_corrupt(bench, P, KEY);
    let_the_others_sweep(bench);
    assert_int_equal(scenario_stored(bench, B, STORE_RECORDS), 0);
    bool deletes = !shard_reads(bench, P, KEY, "1");
    bench_free(bench);
    return deletes;
}

TEST_WITH(test_lost_copies__a_moved_slot_stays_until_the_primary_has_it, NULL, broken_rule_mend)
{
    assert_false(a_shrink_deletes_the_good_copies());
    broken_rule_goes_wrong(RULE_CHECK_SUCCESSOR, a_shrink_deletes_the_good_copies);
}

// B leaves while Q holds up a commit. P's check must not overlook the damage because the tail has
// the record, or B would delete its copy in time for the commit to discard P's.
static bool a_record_rots_before_its_commit(void)
{
    struct strong_bench *bench = damage_bench_new();
    bench->cut[P] = node_bit(Q);
    (void)bench_put(bench, P, KEY, "3");
    bench_run(bench);
    damage_corrupt(bench, P, KEY);
    scenario_map(bench, EVERYONE, bench_set(WITHOUT(B), 0, 0, P));
    damage_start_scrub(bench, P);
    bench_live(bench, 400, PROBE_US);
    scenario_map(bench, node_bit(P), bench_set(node_bit(P), 0, 0, P));
    damage_settle(bench);
    bool is_lost = !shard_reads(bench, P, KEY, "3");
    bench_free(bench);
    return is_lost;
}

TEST_WITH(test_lost_copies__a_damaged_uncommitted_record_is_stored_again, NULL, broken_rule_mend)
{
    assert_false(a_record_rots_before_its_commit());
    broken_rule_goes_wrong(RULE_REWRITE_TAIL, a_record_rots_before_its_commit);
}

TEST(test_lost_copies__a_former_replica_keeps_an_older_copy_until_the_key_is_written)
{
    struct strong_bench *bench = replace_the_others();
    (void)scenario_put(bench, KEY, "newer");
    lose_key(bench);
    let_the_others_sweep(bench);
    assert_true(keeps_copy(bench, P, "1") && bench_holds(bench, B, KEY, "1"));
    assert_false(bench_holds(bench, B, ONE, "first"));
    (void)scenario_put(bench, KEY, "newest");
    bench_live(bench, 100, PROBE_US);
    assert_int_equal(scenario_stored(bench, B, STORE_RECORDS) + damage_of(bench, P)->lost.count, 0);
    bench_free(bench);
}

TEST(test_lost_copies__the_copies_of_several_nodes_are_combined)
{
    struct strong_bench *bench = replace_the_others();
    damage_revert(bench, B, KEY);
    damage_revert(bench, Q, OTHER);
    damage_corrupt(bench, P, OTHER);
    lose_key(bench);
    let_the_others_sweep(bench);
    assert_true(shard_reads(bench, P, KEY, "1") && shard_reads(bench, P, OTHER, "2"));
    bench_free(bench);
}

// B has a write to OTHER that was never committed, and Q has an outdated KEY.
static bool an_uncommitted_copy_hides_the_right_one(void)
{
    struct strong_bench *bench = replace_the_others();
    scenario_alter_record(bench, B, OTHER,
                          &(struct record){.stamp = stamp_make(bench->map.epoch, 100, B),
                                           .value = slice_of_text("uncommitted")});
    damage_revert(bench, Q, KEY);
    damage_corrupt(bench, P, OTHER);
    lose_key(bench);
    let_the_others_sweep(bench);
    bool is_lost = !shard_reads(bench, P, KEY, "1") || !shard_reads(bench, P, OTHER, "2");
    bench_free(bench);
    return is_lost;
}

TEST_WITH(test_lost_copies__an_older_copy_completes_the_kept_ones, NULL, broken_rule_mend)
{
    assert_false(an_uncommitted_copy_hides_the_right_one());
    broken_rule_goes_wrong(RULE_OLDER_COPY, an_uncommitted_copy_hides_the_right_one);
}

TEST(test_lost_copies__a_missing_record_waits_for_a_replaced_replica)
{
    struct strong_bench *bench = replace_the_others();
    bench->nodes[P]->agreement.map.keyspaces[0].sets[0].replaced = node_bit(B);
    damage_drop(bench, P, KEY);
    damage_start_scrub(bench, P);
    damage_settle(bench);
    assert_int_equal(scenario_result(bench, bench_read(bench, P, KEY)), ERR_CORRUPT);
    damage_map(bench, ALL, node_bit(P), WITHOUT(P), P);
    damage_settle(bench);
    damage_map(bench, ALL, ALL, 0, P);
    damage_settle(bench);
    assert_true(shard_reads(bench, P, KEY, "1"));
    bench_free(bench);
}

TEST(test_lost_copies__a_shard_that_waits_for_an_absent_replica_does_not_block_another)
{
    struct strong_bench *bench = scenario_new_spread();
    (void)scenario_put(bench, ONE, "1");
    damage_settle(bench);
    damage_drop(bench, P, ONE);
    const struct replica_set set = bench_set(node_bit(P), node_bit(J), bench->map.epoch + 1, P);
    bench_make_map(bench, node_bit(P) | node_bit(J), &set);
    // The first shard has the damaged slot, and the absent B may have its record.
    struct replica_set *first = &bench->map.keyspaces[0].sets[0];
    *first = set;
    first->target |= node_bit(B);
    bench_tell(bench, P);
    bench_tell(bench, J);
    bench_live(bench, 100, PROBE_US * 2);
    assert_int_equal(damage_of(bench, P)->damaged_slots, 1);
    assert_true(bench_wants_promotion(bench, J));
    bench_free(bench);
}

TEST(test_lost_copies__the_timer_of_a_hash_recovers)
{
    struct strong_bench *bench = damage_bench_new();
    struct store_key head;
    struct store_key timer;
    struct buf record;
    store_key_of_key(&head, BENCH_KEYSPACE, slice_of_text(KEY));
    field_timer_name(&timer, store_key_slice(&head));
    struct slice name = store_key_slice(&timer);
    buf_init(&record, VALUE_BYTES_MAX);
    record_encode(&record, &(struct record){.stamp = stamp_make(1, 0, P)});
    for (node_id id = P; id <= (node_id)Q; id++) {
        memory_disk_put(&bench->nodes[id]->memory, STORE_RECORDS, name, buf_slice(&record));
        damage_forget_digests(bench, id);
    }
    buf_release(&record);
    damage_map(bench, ALL, ALL, 0, P);
    damage_settle(bench);
    scenario_map(bench, node_bit(P), bench_set(node_bit(P), 0, 0, P));
    memory_disk_find(&bench->nodes[P]->memory, STORE_RECORDS, name)->is_corrupt = true;
    damage_start_scrub(bench, P);
    damage_settle(bench);
    let_the_others_catch_up(bench);
    assert_non_null(memory_disk_find(&bench->nodes[P]->memory, STORE_RECORDS, name));
    assert_int_equal(damage_of(bench, P)->lost.count, 0);
    bench_free(bench);
}

// B and Q never reach the primary at the same time, and each has begun another attempt by then.
TEST(test_lost_copies__a_loss_is_accepted_although_the_learners_take_turns)
{
    struct strong_bench *bench = damage_bench_new();
    for (node_id id = P; id <= (node_id)Q; id++)
        damage_drop(bench, id, KEY);
    damage_map(bench, ALL, node_bit(P), WITHOUT(P), P);
    damage_start_scrub(bench, P);
    for (unsigned turn = 0; turn < 8; turn++) {
        node_id id = turn % 2 == 0 ? B : Q;
        bench->cut[B] = bench->cut[Q] = node_bit(P);
        bench->cut[id] = 0;
        bench_live(bench, 40, PROBE_US);
        for (unsigned i = 0; i < 40 && bench_count(bench, id, P, MESSAGE_KIND_COUNT) == 0; i++)
            bench_pass(bench, PROBE_US);
        (void)bench_deliver(bench, id, P);
    }
    assert_true(damage_of(bench, P)->counts[INTEGRITY_DAMAGED] > 0);
    assert_int_equal(damage_of(bench, P)->damaged_slots, 0);
    bench_free(bench);
}

static bool has_synced_since(const struct strong_bench *bench, node_id id, uint64_t token)
{
    const struct bench_node *node = bench->nodes[id];
    return node->effects.barrier_token > token &&
           node->durable_token >= node->effects.barrier_token;
}

static bool a_learner_reports_an_unsynced_copy(void)
{
    struct strong_bench *bench = damage_bench_new();
    scenario_map(bench, EVERYONE, bench_set(ALL, node_bit(J), bench->map.epoch + 1, P));
    bench_run_until(bench, P, J, MESSAGE_DIGESTS);
    uint64_t copied = bench->nodes[J]->effects.tokens[EFFECT_DATA];
    (void)bench_deliver(bench, P, J);
    assert_false(bench_wants_promotion(bench, J));
    bench_durable(bench, J);
    assert_true(bench_wants_promotion(bench, J));
    bool is_unsynced = !has_synced_since(bench, J, copied);
    bench_free(bench);
    return is_unsynced;
}

TEST_WITH(test_lost_copies__a_learner_syncs_before_its_promotion, NULL, broken_rule_mend)
{
    assert_false(a_learner_reports_an_unsynced_copy());
    broken_rule_goes_wrong(RULE_SYNC_PROMOTION, a_learner_reports_an_unsynced_copy);
}

static bool slots_part_before_a_follower_has_synced(void)
{
    struct strong_bench *bench = damage_bench_new();
    struct wants *wants = calloc(1, sizeof *wants);
    uint64_t written = bench->nodes[Q]->effects.tokens[EFFECT_DATA];
    bench->together = bench->is_parting = true;
    damage_map(bench, ALL, ALL, 0, P);
    bench_run(bench);
    for (unsigned tick = 0; tick < 20 && wants->part_count == 0; tick++) {
        bench->cut[P] = tick < 10 ? node_bit(Q) : 0;
        bench_live(bench, 1, 1000);
        strong_wants(&bench->nodes[P]->strong, wants);
    }
    assert_int_equal(wants->part_count, 1);
    bool is_early = !has_synced_since(bench, Q, written);
    free(wants);
    bench_free(bench);
    return is_early;
}

TEST_WITH(test_lost_copies__all_replicas_sync_before_the_slots_part, NULL, broken_rule_mend)
{
    assert_false(slots_part_before_a_follower_has_synced());
    broken_rule_goes_wrong(RULE_SYNC_PARTING, slots_part_before_a_follower_has_synced);
}

TEST(test_lost_copies__no_repair_waits_for_a_removed_member_in_a_drill)
{
    struct strong_bench *bench = damage_bench_new();
    const struct replica_set set = bench_set(WITHOUT(Q), 0, 0, P);
    bench_make_whole_map(bench, node_bit(P), &set);
    bench->map.nodes[B - 1].state = NODE_FAILED;
    bench->map.nodes[B - 1].leaving = true;
    bench_tell(bench, P);
    lose_key(bench);
    bench_free(bench);
}
