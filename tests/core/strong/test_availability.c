// What a primary does when replicas are too few, stuck or full, and when its own store fails.

#include "broken_rule.h"
#include "scenario.h"
#include "testing.h"

// The bench's acknowledgments are overdue after two seconds.
enum { SECOND_US = 1000 * 1000 };

TEST(test_availability__a_write_needs_min_in_sync_replicas_and_a_read_does_not)
{
    struct strong_bench *bench = shard_bench_new();
    (void)scenario_put(bench, KEY, "1");
    bench->min_in_sync = 2;
    group_next_map(bench, node_bit(P), node_bit(P), P);
    uint64_t put = bench_put(bench, P, KEY, "2");
    assert_int_equal(bench_error(bench, put), ERR_UNAVAILABLE);
    assert_int_equal(bench_answer(bench, put)->awaited, WITHOUT(P));
    assert_true(shard_reads(bench, P, KEY, "1"));
    bench_free(bench);
}

// P is the primary of all slots. Its follower is B for KEY, and Q for the other slots.
static void map_two_followers(struct strong_bench *bench, node_set live)
{
    static struct replica_set slots[SLOTS];
    for (unsigned slot = 0; slot < SLOTS; slot++) {
        node_id follower = slot == slot_of_key(slice_of_text(KEY)) ? B : Q;
        slots[slot] = bench_set(node_bit(P) | node_bit(follower), 0, 0, P);
    }
    bench_make_whole_map(bench, live, &slots[0]);
    map_keyspace_intern(&bench->map.keyspaces[0], slots);
    for (node_id id = node_set_first(live); id != NODE_NONE; id = node_set_after(live, id))
        bench_tell(bench, id);
    bench_run(bench);
}

TEST(test_availability__a_shard_that_cannot_commit_does_not_block_other_shards)
{
    enum { TAIL_BYTES = 4096 };
    static char value[TAIL_BYTES + 1];
    struct strong_bench *bench = bench_new(J);
    memset(value, 'v', TAIL_BYTES);
    bench->min_in_sync = 2;
    map_two_followers(bench, EVERYONE);
    bench->nodes[P]->strong.local.memory->shares[SHARE_TAIL] = TAIL_BYTES;
    bench->cut[P] = node_bit(B);
    (void)bench_put(bench, P, KEY, value);
    map_two_followers(bench, EVERYONE & ~node_bit(B));
    assert_true(bench->nodes[P]->strong.storage.tail.bytes > TAIL_BYTES);
    assert_int_equal(scenario_result(bench, bench_put(bench, P, ONE, "1")), ERR_OK);
    assert_int_equal(scenario_result(bench, bench_put(bench, P, OTHER, "1")), ERR_UNAVAILABLE);
    bench_free(bench);
}

static bool a_full_tail_starves_an_idle_shard(void)
{
    enum { TAIL_BYTES = 4096, STEP_US = SECOND_US / 10 };
    static char value[TAIL_BYTES + 1];
    struct strong_bench *bench = bench_new(J);
    memset(value, 'v', TAIL_BYTES);
    map_two_followers(bench, EVERYONE);
    bench->nodes[P]->strong.local.memory->shares[SHARE_TAIL] = TAIL_BYTES;
    bench->cut[P] = node_bit(B);
    (void)bench_put(bench, P, KEY, value);
    uint64_t put = bench_put(bench, P, ONE, "1");
    bench_live(bench, 10, STEP_US);
    assert_false(bench_answer(bench, put)->given);
    bench_live(bench, 20, STEP_US);
    bool is_starved = !bench_answer(bench, put)->given || bench_error(bench, put) != ERR_OK;
    bench_free(bench);
    return is_starved;
}

TEST_WITH(test_availability__a_shard_gets_its_turn_while_another_keeps_the_tail_full, NULL,
          broken_rule_mend)
{
    assert_false(a_full_tail_starves_an_idle_shard());
    broken_rule_goes_wrong(RULE_ADMIT_IDLE, a_full_tail_starves_an_idle_shard);
}

// The write is applied, but a success would promise two copies (rule 27).
TEST(test_availability__a_retry_below_min_in_sync_has_an_unknown_outcome)
{
    struct strong_bench *bench = shard_bench_new();
    struct request pop = shard_pop(bench, KEY, 0);
    (void)scenario_put(bench, KEY, "job");
    (void)bench_request(bench, P, &pop);
    bench->min_in_sync = 2;
    group_next_map(bench, node_bit(P) | node_bit(J), node_bit(P), P);
    assert_int_equal(scenario_result(bench, bench_request(bench, P, &pop)), ERR_UNKNOWN);
    assert_true(shard_reads(bench, P, KEY, NULL));
    bench_free(bench);
}

TEST(test_availability__only_the_primary_writes_and_only_in_sync_replicas_read)
{
    struct strong_bench *bench = shard_bench_new();
    (void)scenario_put(bench, KEY, "value");
    shard_join_map(bench, EVERYONE, ALL, P, bench->map.epoch + 1);
    bench_run(bench);
    assert_int_equal(bench_error(bench, bench_put(bench, B, KEY, "new")), ERR_RETRY);
    assert_int_equal(bench_error(bench, bench_read(bench, J, KEY)), ERR_RETRY);
    assert_int_equal(scenario_read_now(bench, J, KEY, CONSISTENCY_STRONG), ERR_COUNT);
    assert_true(bench_gave(bench, scenario_read_local(bench, J, KEY), "value"));
    bench_free(bench);
}

TEST(test_availability__a_read_is_immediate_unless_its_key_is_uncommitted)
{
    struct strong_bench *bench = shard_bench_new();
    (void)scenario_put(bench, OTHER, "value");
    (void)bench_put(bench, P, KEY, "value");
    assert_int_equal(scenario_read_now(bench, B, KEY, CONSISTENCY_STRONG), ERR_NOT_FOUND);
    scenario_deliver(bench, P, B, MESSAGE_BATCH);
    assert_int_equal(scenario_read_now(bench, B, KEY, CONSISTENCY_STRONG), ERR_COUNT);
    assert_int_equal(scenario_read_now(bench, B, KEY, CONSISTENCY_LOCAL), ERR_OK);
    assert_int_equal(scenario_read_now(bench, B, OTHER, CONSISTENCY_STRONG), ERR_OK);
    bench_run(bench);
    assert_int_equal(scenario_read_now(bench, B, KEY, CONSISTENCY_STRONG), ERR_OK);
    (void)scenario_result(bench, scenario_flush(bench, P));
    assert_int_not_equal(scenario_read_now(bench, B, KEY, CONSISTENCY_STRONG), ERR_OK);
    bench_free(bench);
}

// The down replica may lack the write that the takeover has found.
TEST(test_availability__a_takeover_commits_only_after_a_down_replica_is_dropped)
{
    struct strong_bench *bench = shard_bench_new();
    (void)bench_put(bench, P, KEY, "value");
    bench_lose_all(bench);
    group_next_map(bench, WITHOUT(Q), ALL, P);
    uint64_t read = bench_read(bench, B, OTHER);
    assert_int_equal(scenario_result(bench, read), ERR_NOT_FOUND);
    read = bench_read(bench, B, KEY);
    assert_int_equal(scenario_result(bench, read), ERR_COUNT);
    assert_true(scenario_wants_shrink(bench, P));
    group_next_map(bench, WITHOUT(Q), WITHOUT(Q), P);
    assert_int_equal(scenario_result(bench, read), ERR_OK);
    bench_free(bench);
}

TEST(test_availability__a_stuck_shard_does_not_delay_another)
{
    struct strong_bench *bench = scenario_new_spread();
    bench->cut[Q] = node_bit(P);
    uint64_t stuck = bench_put(bench, P, KEY, "value");
    (void)scenario_put(bench, ONE, "value");
    assert_int_equal(bench_error(bench, stuck), ERR_COUNT);
    bench_free(bench);
}

// --- stuck replicas (rule 12)

TEST(test_availability__a_replica_that_does_not_acknowledge_is_reported_until_it_does)
{
    struct strong_bench *bench = shard_bench_new();
    bench->cut[Q] = node_bit(P);
    uint64_t put = bench_put(bench, P, KEY, "value");
    bench_run(bench);
    bench_live(bench, 1, SECOND_US);
    assert_int_equal(scenario_stuck(bench, P), 0);
    bench_live(bench, 1, SECOND_US);
    assert_int_equal(scenario_stuck(bench, P), node_bit(Q));
    bench->cut[Q] = 0;
    bench_live(bench, 2, SECOND_US);
    assert_int_equal(bench_error(bench, put), ERR_OK);
    assert_int_equal(scenario_stuck(bench, P), 0);
    bench_free(bench);
}

TEST(test_availability__replicas_whose_timeouts_differ_a_little_are_reported_together)
{
    struct strong_bench *bench = shard_bench_new();
    (void)bench_put(bench, P, KEY, "1");
    scenario_deliver(bench, P, B, MESSAGE_BATCH);
    scenario_deliver(bench, P, Q, MESSAGE_BATCH);
    shard_acknowledge(bench, B, P);
    (void)bench_put(bench, P, KEY, "2");
    bench_durable(bench, P);
    bench_pass(bench, SECOND_US / 5);
    shard_acknowledge(bench, Q, P);
    bench->cut[P] = WITHOUT(P);
    bench_live(bench, 19, SECOND_US / 10);
    assert_int_equal(scenario_stuck(bench, P), 0);
    bench_live(bench, 2, SECOND_US / 10);
    assert_int_equal(scenario_stuck(bench, P), WITHOUT(P));
    bench_free(bench);
}

TEST(test_availability__a_primary_reports_itself_when_its_disk_stalls)
{
    struct strong_bench *bench = shard_bench_new();
    (void)bench_put(bench, P, KEY, "value");
    for (node_id id = B; id <= (node_id)Q; id++) {
        scenario_deliver(bench, P, id, MESSAGE_BATCH);
        shard_acknowledge(bench, id, P);
    }
    bench_pass(bench, 2 * SECOND_US);
    assert_int_equal(scenario_stuck(bench, P), node_bit(P));
    bench_free(bench);
}

TEST(test_availability__a_replica_that_does_not_answer_a_takeover_is_asked_again_and_reported)
{
    struct strong_bench *bench = shard_bench_new();
    group_next_map(bench, EVERYONE, ALL, B);
    uint64_t put = bench_put(bench, B, KEY, "value");
    scenario_deliver(bench, B, P, MESSAGE_TAIL_WANT);
    scenario_deliver(bench, P, B, MESSAGE_TAIL);
    assert_int_equal(bench_lose(bench, B, Q, MESSAGE_TAIL_WANT), 1);
    bench_pass(bench, 2 * SECOND_US);
    assert_int_equal(scenario_stuck(bench, B), node_bit(Q));
    assert_true(scenario_is_silent(bench, B, P));
    scenario_deliver(bench, B, Q, MESSAGE_TAIL_WANT);
    scenario_deliver(bench, Q, B, MESSAGE_TAIL);
    assert_int_equal(scenario_result(bench, put), ERR_OK);
    bench_free(bench);
}

// --- disks

TEST(test_availability__a_replica_takes_deletes_but_no_batch_that_exceeds_its_disk)
{
    static char large[4096];
    struct strong_bench *bench = shard_bench_new();
    memset(large, 'x', sizeof large - 1);
    scenario_put(bench, KEY, large);
    scenario_set_headroom(bench, Q, false);
    scenario_put(bench, KEY, large);
    scenario_delete(bench, KEY);
    uint64_t put = bench_put(bench, P, OTHER, large);
    bench_run(bench);
    bench_pass(bench, SECOND_US);
    scenario_deliver(bench, P, Q, MESSAGE_BATCH); // a probe, which must not cause a retransmission
    scenario_deliver(bench, Q, P, MESSAGE_BATCH_ACK);
    assert_int_equal(bench_count(bench, P, Q, MESSAGE_BATCH), 0);
    bench_live(bench, 1, SECOND_US);
    assert_false(bench_holds(bench, Q, OTHER, large));
    assert_int_equal(bench_error(bench, put), ERR_COUNT);
    assert_int_equal(scenario_stuck(bench, P), node_bit(Q));
    scenario_set_headroom(bench, Q, true);
    bench_live(bench, 2, SECOND_US);
    assert_int_equal(bench_error(bench, put), ERR_OK);
    bench_free(bench);
}

TEST(test_availability__a_full_replica_stops_puts_but_not_deletes)
{
    for (node_id full = P; full <= (node_id)B; full++) {
        struct strong_bench *bench = shard_bench_new();
        (void)scenario_put(bench, KEY, "value");
        scenario_set_full(bench, full, true);
        assert_int_equal(bench_error(bench, bench_put(bench, P, OTHER, "value")), ERR_FULL);
        assert_int_equal(bench_error(bench, group_put_both(bench, "value")), ERR_FULL);
        assert_true(scenario_is_silent(bench, P, Q));
        (void)scenario_delete(bench, KEY);
        scenario_set_full(bench, full, false);
        (void)scenario_put(bench, OTHER, "value");
        bench_free(bench);
    }
}

TEST(test_availability__a_full_node_does_not_stop_puts_to_slots_that_it_lacks)
{
    struct strong_bench *bench = scenario_new_spread();
    scenario_set_full(bench, B, true);
    assert_int_equal(scenario_result(bench, bench_put(bench, P, ONE, "value")), ERR_OK);
    assert_int_equal(scenario_result(bench, bench_put(bench, P, KEY, "value")), ERR_FULL);
    bench_free(bench);
}

TEST(test_availability__a_full_learner_does_not_stop_puts)
{
    struct strong_bench *bench = shard_bench_new();
    scenario_map(bench, EVERYONE, bench_set(ALL, node_bit(J), bench->map.epoch + 1, P));
    scenario_set_full(bench, J, true);
    assert_int_equal(scenario_result(bench, bench_put(bench, P, KEY, "value")), ERR_OK);
    bench_free(bench);
}

static enum store_room report_failure(void *store)
{
    (void)store;
    return STORE_ROOM_NONE;
}

TEST(test_availability__a_failed_store_is_not_announced_as_full)
{
    struct strong_bench *bench = shard_bench_new();
    struct store_ops failed = *bench->nodes[B]->reader.ops;
    failed.room = report_failure;
    bench->nodes[B]->reader.ops = &failed;
    assert_false(strong_is_full(&bench->nodes[B]->strong));
    bench_free(bench);
}

TEST(test_availability__a_node_whose_store_has_failed_serves_nothing)
{
    struct strong_bench *bench = shard_bench_new();
    uint64_t put = bench_put(bench, P, KEY, "value");
    bench_lose_all(bench);
    scenario_fail_store(bench, P);
    assert_int_equal(bench_error(bench, put), ERR_UNDECIDED);
    assert_int_equal(bench_error(bench, bench_read(bench, P, OTHER)), ERR_RETRY);
    group_next_map(bench, EVERYONE, ALL, B);
    scenario_deliver(bench, B, P, MESSAGE_TAIL_WANT);
    assert_true(scenario_is_silent(bench, P, B));
    bench_free(bench);
}
