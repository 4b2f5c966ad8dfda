// New epochs: takeovers, receipts and restarts.

#include "base/check.h"
#include "broken_rule.h"
#include "scenario.h"
#include "testing.h"

#include <stdlib.h>
#include <string.h>

#define WITHOUT_P (node_bit(B) | node_bit(Q))

static bool wants_shrink(const struct strong_bench *bench, node_id id)
{
    return bench->nodes[id]->strong.replication.wants.shrink_count > 0;
}

// P dies, and B takes over with a map that has already dropped P.
static void fail_over(struct strong_bench *bench)
{
    bench_lose_all(bench);
    group_next_map(bench, WITHOUT_P | node_bit(J), WITHOUT_P, B);
    bench_run(bench);
}

static bool replicas_diverge(void)
{
    struct strong_bench *bench = shard_bench_new();
    (void)bench_put(bench, P, ONE, "old");
    bench_deliver(bench, P, B);
    (void)group_put_both(bench, "new");
    bench_deliver(bench, P, Q);
    fail_over(bench);
    bool diverge = !shard_reads(bench, B, ONE, "new") || !shard_reads(bench, B, TWO, "new") ||
                   !shard_reads(bench, Q, ONE, "new");
    bench_free(bench);
    return diverge;
}

TEST_WITH(test_failover__a_new_primary_completes_the_longest_tail, NULL, broken_rule_mend)
{
    assert_false(replicas_diverge());
    broken_rule_goes_wrong(RULE_TAKEOVER, replicas_diverge);
    broken_rule_goes_wrong(RULE_GREATEST_RECORD, replicas_diverge);
}

enum { LARGE_VALUE_BYTES = 2000, REPEATED_WANT_US = 30 * 1000 };

// Delivers a map in which the slot of TWO has the replica set `two`, and all others have `one`.
static void map_two_shards(struct strong_bench *bench, node_set live, struct replica_set one,
                           struct replica_set two)
{
    struct replica_set *slots = memory_new(SLOTS * sizeof *slots);
    for (unsigned slot = 0; slot < SLOTS; slot++)
        slots[slot] = slot == slot_of_key(slice_of_text(TWO)) ? two : one;
    enum level level = bench->map.level;
    bench_make_whole_map(bench, live, &one);
    bench->map.level = level;
    map_keyspace_intern(&bench->map.keyspaces[0], slots);
    free(slots);
    for (node_id id = node_set_first(live); id != NODE_NONE; id = node_set_after(live, id))
        bench_tell(bench, id);
}

// The primaries P and Q each write `value`. P then dies, and B takes over both shards. Only Q has
// the two writes, and its answers are limited to `message_bytes_max`.
static struct strong_bench *unite_two_tails(const char *value, size_t message_bytes_max,
                                            enum level level)
{
    struct strong_bench *bench = bench_new(J);
    bench->map.level = level;
    bench->nodes[Q]->strong.replication.tail_message_bytes_max = message_bytes_max;
    map_two_shards(bench, EVERYONE, bench_set(ALL, 0, 0, P), bench_set(EVERYONE, 0, 0, Q));
    bench_run(bench);
    (void)bench_put(bench, P, ONE, value);
    (void)bench_put(bench, Q, TWO, value);
    bench_deliver(bench, P, Q);
    bench_lose_all(bench);
    map_two_shards(bench, WITHOUT_P | node_bit(J), bench_set(WITHOUT_P, 0, 0, B),
                   bench_set(WITHOUT_P | node_bit(J), 0, 0, B));
    return bench;
}

TEST(test_failover__the_tails_of_several_primaries_may_exceed_one_message)
{
    char value[LARGE_VALUE_BYTES + 1] = {0};
    memset(value, 'v', LARGE_VALUE_BYTES);
    // No part is lost, or the first, or the second.
    for (unsigned lost = 0; lost <= 2; lost++) {
        struct strong_bench *bench = unite_two_tails(value, 3 * LARGE_VALUE_BYTES / 2, LEVEL_KNOWN);
        for (unsigned part = 1; part <= 2; part++) {
            bench_deliver_kind(bench, B, Q, MESSAGE_TAIL_WANT);
            assert_int_equal(bench_count(bench, Q, B, MESSAGE_TAIL), 1);
            if (part == lost)
                (void)bench_lose(bench, Q, B, MESSAGE_TAIL);
            bench_run(bench);
            assert_int_equal(bench->nodes[B]->strong.replication.ready, part == 2 && lost == 0);
            bench_pass(bench, REPEATED_WANT_US);
        }
        bench_live(bench, 2, REPEATED_WANT_US);
        assert_true(shard_reads(bench, B, ONE, value));
        assert_true(shard_reads(bench, J, TWO, value));
        bench_free(bench);
    }
}

TEST(test_failover__a_tail_has_no_parts_during_a_rolling_upgrade)
{
    char value[LARGE_VALUE_BYTES + 1] = {0};
    memset(value, 'v', LARGE_VALUE_BYTES);
    struct strong_bench *bench = unite_two_tails(value, (size_t)3 * LARGE_VALUE_BYTES, LEVEL_0_7);
    bench_run(bench);
    assert_true(shard_reads(bench, B, ONE, value));
    assert_true(shard_reads(bench, J, TWO, value));
    bench_free(bench);
}

// Only P has the transaction. A write beside it would join half of it when P returns.
static bool orders_beside_a_down_replica(void)
{
    struct strong_bench *bench = shard_bench_new();
    (void)group_put_both(bench, "1");
    bench_lose_all(bench);
    group_next_map(bench, WITHOUT_P, ALL, B);
    bench_run(bench);
    assert_true(shard_reads(bench, Q, ONE, NULL));
    assert_false(wants_shrink(bench, B));
    (void)bench_put(bench, B, ONE, "2");
    bench_run(bench);
    bool orders = bench_holds(bench, B, ONE, "2") || !wants_shrink(bench, B);
    bench_free(bench);
    return orders;
}

static void pass_seconds(struct strong_bench *bench, unsigned seconds)
{
    for (unsigned i = 0; i < seconds; i++) {
        for (unsigned id = 1; id <= bench->node_count; id++)
            bench->nodes[id]->strong.execution.time.now_ms += 1000;
        bench_live(bench, 1, UINT64_C(1000) * 1000);
    }
}

// Background tasks remove stored replies and flushed keys. The down replica must stay in sync, so
// that it can serve the data alone later.
TEST(test_failover__a_background_task_waits_for_a_down_replica_instead_of_removing_it)
{
    struct strong_bench *bench = shard_bench_new();
    struct request flush = shard_pop(bench, "", 0);
    pass_seconds(bench, 1);
    (void)group_put_both(bench, "1");
    bench_run(bench);
    (void)bench_request(bench, P, &flush);
    bench_run(bench);
    size_t records = memory_disk_count(&bench->nodes[B]->memory, STORE_RECORDS);
    group_next_map(bench, WITHOUT_P, ALL, B);
    pass_seconds(bench, 3);
    assert_false(wants_shrink(bench, B));
    assert_int_equal(memory_disk_count(&bench->nodes[B]->memory, STORE_RECORDS), records);
    group_next_map(bench, EVERYONE, ALL, B);
    pass_seconds(bench, 3);
    assert_true(memory_disk_count(&bench->nodes[B]->memory, STORE_RECORDS) < records);
    bench_free(bench);
}

TEST_WITH(test_failover__nothing_is_ordered_while_a_replica_is_down, NULL, broken_rule_mend)
{
    assert_false(orders_beside_a_down_replica());
    broken_rule_goes_wrong(RULE_WHOLE_LIST, orders_beside_a_down_replica);
}

static bool pops_twice(void)
{
    struct strong_bench *bench = shard_bench_new();
    struct request pop = shard_pop(bench, ONE, 0);
    (void)bench_put(bench, P, ONE, "first");
    bench_run(bench);
    (void)bench_request(bench, P, &pop);
    (void)bench_put(bench, P, ONE, "second");
    bench_deliver(bench, P, Q);
    fail_over(bench);
    uint64_t retry = bench_request(bench, B, &pop);
    bench_run(bench);
    bool is_wrong = !bench_gave(bench, retry, "first") || !shard_reads(bench, Q, ONE, "second");
    bench_free(bench);
    return is_wrong;
}

TEST_WITH(test_failover__a_retry_gets_the_first_attempts_reply, NULL, broken_rule_mend)
{
    assert_false(pops_twice());
    broken_rule_goes_wrong(RULE_DONE_ONCE, pops_twice);
}

TEST(test_failover__a_receipt_survives_a_restart_of_all_replicas)
{
    struct strong_bench *bench = shard_bench_new();
    struct request pop = shard_pop(bench, ONE, 0);
    (void)bench_put(bench, P, ONE, "job");
    (void)bench_request(bench, P, &pop);
    bench_run(bench);
    for (node_id id = P; id <= (node_id)Q; id++)
        bench_restart(bench, id);
    group_next_map(bench, EVERYONE, ALL, Q);
    bench_run(bench);
    assert_true(bench_gave(bench, bench_request(bench, Q, &pop), "job"));
    bench_free(bench);
}

// B finds no receipt, but P has the first attempt and is still in the in-sync set.
TEST(test_failover__a_retry_waits_for_a_down_replica_that_may_have_the_first_attempt)
{
    struct strong_bench *bench = shard_bench_new();
    struct request pop = shard_pop(bench, ONE, 0);
    (void)bench_put(bench, P, ONE, "job");
    (void)bench_request(bench, P, &pop);
    bench_lose_all(bench);
    group_next_map(bench, WITHOUT_P | node_bit(J), ALL, B);
    bench_run(bench);
    uint64_t retry = bench_request(bench, B, &pop);
    bench_run(bench);
    assert_int_equal(bench_error(bench, retry), ERR_COUNT);
    group_next_map(bench, EVERYONE, ALL, B);
    bench_run(bench);
    assert_true(bench_gave(bench, retry, "job"));
    bench_free(bench);
}

TEST(test_failover__a_finished_request_leaves_nothing_and_never_runs_again)
{
    struct strong_bench *bench = shard_bench_new();
    struct request put =
        shard_numbered(bench, (struct request){.kind = REQUEST_PUT, .key = slice_of_text(ONE)});
    (void)bench_request(bench, P, &put);
    (void)bench_delete(bench, P, ONE);
    bench_run(bench);
    assert_int_equal(bench_kept(bench, P), 1);
    struct bench_node *node = bench->nodes[P];
    strong_on_open_requests(&node->strong, &node->effects, put.identity.gateway,
                            &(struct message_requests_open){.highest = put.identity.number});
    assert_int_equal(bench_error(bench, bench_request(bench, P, &put)), ERR_UNKNOWN);
    bench_run(bench);
    assert_int_equal(bench_kept(bench, P), 0);
    bench_free(bench);
}

// P rejoins as a learner. The receipt of a write that was lost must not answer a retry later.
TEST(test_failover__a_replica_that_is_dropped_forgets_its_tail_and_receipts_durably)
{
    struct strong_bench *bench = shard_bench_new();
    struct request put =
        shard_numbered(bench, (struct request){.kind = REQUEST_PUT, .key = slice_of_text(ONE)});
    uint64_t lost = bench_request(bench, P, &put);
    bench_durable(bench, P);
    fail_over(bench);
    group_next_map(bench, EVERYONE, WITHOUT_P, B);
    bench_run(bench);
    assert_int_equal(bench_error(bench, lost), ERR_UNDECIDED);
    assert_int_equal(memory_disk_count(&bench->nodes[P]->memory, STORE_MARKS), 0);
    assert_int_equal(bench->nodes[P]->strong.replication.receipts.table.count, 0);
    bench_free(bench);
}

static bool restart_exposes_an_uncommitted_delete(void)
{
    struct strong_bench *bench = shard_bench_new();
    (void)bench_put(bench, P, ONE, "1");
    bench_run(bench);
    (void)bench_delete(bench, P, ONE);
    bench_durable(bench, P);
    bench_restart(bench, P);
    group_next_map(bench, EVERYONE, ALL, P);
    bench_run(bench);
    bool diverge = !shard_reads(bench, P, ONE, NULL) || !shard_reads(bench, Q, ONE, NULL);
    bench_free(bench);
    return diverge;
}

TEST_WITH(test_failover__a_write_intent_keeps_a_tombstone_across_a_restart, NULL, broken_rule_mend)
{
    assert_false(restart_exposes_an_uncommitted_delete());
    broken_rule_goes_wrong(RULE_KEEP_MARKS, restart_exposes_an_uncommitted_delete);
}

// All nodes are killed just after a commit, and B returns with a disk from before the write.
static bool a_rolled_back_node_is_stale(node_id primary)
{
    struct strong_bench *bench = shard_bench_new();
    struct memory_disk copy = {0};
    (void)scenario_put(bench, KEY, "old");
    (void)scenario_put(bench, OTHER, "removes the write intent");
    memory_disk_copy(&copy, &bench->nodes[B]->memory);
    uint64_t put = bench_put(bench, P, KEY, "new");
    bench_run_until(bench, P, Q, MESSAGE_BATCH_COMMIT);
    assert_int_equal(bench_error(bench, put), ERR_OK);
    bench_lose_all(bench);
    memory_disk_copy(&bench->nodes[B]->memory, &copy);
    memory_disk_release(&copy);
    for (node_id id = P; id <= (node_id)Q; id++) {
        bench_restart(bench, id);
        strong_await_takeovers(&bench->nodes[id]->strong);
    }
    scenario_map(bench, ALL, bench_set(ALL, 0, 0, primary));
    bool is_stale = bench_gave(bench, bench_read(bench, B, KEY), "old");
    bench_run(bench);
    assert_true(shard_reads(bench, B, KEY, "new"));
    bench_free(bench);
    return is_stale;
}

static bool both_roles_are_stale(void)
{
    return a_rolled_back_node_is_stale(P) && a_rolled_back_node_is_stale(B);
}

TEST_WITH(test_failover__a_restarted_node_reads_only_after_a_takeover, NULL, broken_rule_mend)
{
    assert_false(a_rolled_back_node_is_stale(P) || a_rolled_back_node_is_stale(B));
    broken_rule_goes_wrong(RULE_AWAIT_TAKEOVER, both_roles_are_stale);
}

TEST(test_failover__a_restarted_follower_asks_for_an_empty_takeover)
{
    struct strong_bench *bench = shard_bench_new();
    bench_restart(bench, B);
    strong_await_takeovers(&bench->nodes[B]->strong);
    scenario_map(bench, ALL, bench_set(ALL, 0, 0, P));
    bench_live(bench, 3, PROBE_US);
    assert_int_equal(scenario_read_now(bench, B, KEY, CONSISTENCY_STRONG), ERR_NOT_FOUND);
    bench_free(bench);
}
