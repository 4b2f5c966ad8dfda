// Committed pub/sub messages reach the replicas and the gateway J once, or their loss is reported.

#include "broken_rule.h"
#include "scenario.h"
#include "testing.h"

#define SURVIVORS (WITHOUT(P) | node_bit(J))

// Compares a node's new items with `expected`, in which "-" precedes a missed record and "?" is a
// gap.
static bool receives(struct strong_bench *bench, node_id id, const char *expected)
{
    static const char *const marks[] = {
        [INBOX_DELIVERED] = "", [INBOX_MISSED] = "-", [INBOX_GAP] = "?"};
    struct buf items = strong_take_messages(&bench->nodes[id]->strong);
    struct buf text;
    buf_init(&text, 100);
    for (struct cursor in = cursor_of(buf_slice(&items)); cursor_left(&in) > 0;) {
        buf_append_slice(&text, slice_of_text(marks[cursor_u8(&in)]));
        (void)stamp_decode(&in);
        buf_append_slice(&text, cursor_counted(&in));
    }
    bool is_equal = slice_equal(buf_slice(&text), slice_of_text(expected));
    buf_release(&text);
    buf_release(&items);
    return is_equal;
}

static void all_receive(struct strong_bench *bench, node_set nodes, const char *expected)
{
    for (; nodes != 0; nodes &= nodes - 1)
        assert_true(receives(bench, node_set_first(nodes), expected));
}

static struct strong_bench *new_bench(void)
{
    struct strong_bench *bench = shard_bench_new();
    all_receive(bench, EVERYONE, "");
    return bench;
}

static void publish(struct strong_bench *bench, const char *text)
{
    (void)bench_request(bench, P,
                        &(struct request){.kind = REQUEST_CONDITIONAL,
                                          .run.for_primary = true,
                                          .value = slice_of_text(text)});
}

static void commit_without_j(struct strong_bench *bench, const char *text)
{
    bench->cut[P] = bench->cut[B] = bench->cut[Q] = node_bit(J);
    publish(bench, text);
    bench_run(bench);
    bench->cut[P] = bench->cut[B] = bench->cut[Q] = 0;
}

TEST(test_fanout__a_takeover_delivers_a_record_once)
{
    struct strong_bench *bench = new_bench();
    publish(bench, "!a");
    bench_run_until(bench, P, Q, MESSAGE_BATCH_COMMIT);
    (void)bench_deliver(bench, P, B);
    bench_lose_all(bench);
    assert_true(receives(bench, Q, ""));
    group_next_map(bench, SURVIVORS, WITHOUT(P), Q);
    bench_live(bench, 2, PROBE_US);
    all_receive(bench, SURVIVORS, "!a");
    bench_free(bench);
}

TEST(test_fanout__records_survive_the_restart_of_their_only_holder)
{
    struct strong_bench *bench = new_bench();
    publish(bench, "!a");
    publish(bench, "!b");
    bench_durable(bench, P);
    bench_lose_all(bench);
    bench_restart(bench, P);
    all_receive(bench, EVERYONE, "");
    group_next_map(bench, EVERYONE, ALL, B);
    bench_run(bench);
    all_receive(bench, EVERYONE, "!a!b");
    bench_free(bench);
}

TEST(test_fanout__a_record_that_was_overtaken_is_reported)
{
    struct strong_bench *bench = new_bench();
    commit_without_j(bench, "!a");
    shard_join_map(bench, EVERYONE, ALL, P, bench->map.epoch + 1);
    publish(bench, "!b");
    bench_run(bench);
    bench_live(bench, 2, PROBE_US);
    assert_true(receives(bench, J, "!b-!a"));
    bench_free(bench);
}

TEST(test_fanout__a_former_replica_reports_its_uncommitted_record)
{
    struct strong_bench *bench = new_bench();
    publish(bench, "!a");
    bench_run_until(bench, P, Q, MESSAGE_BATCH_COMMIT);
    (void)bench_lose(bench, P, Q, MESSAGE_BATCH_COMMIT);
    bench_run(bench);
    group_next_map(bench, EVERYONE, WITHOUT(Q), P);
    bench_run(bench);
    assert_true(receives(bench, Q, "-!a"));
    bench_free(bench);
}

TEST(test_fanout__a_node_that_skips_the_map_in_which_it_was_down_finds_the_gap)
{
    struct strong_bench *bench = new_bench();
    group_next_map(bench, ALL, ALL, P);
    commit_without_j(bench, "!a");
    group_next_map(bench, EVERYONE, ALL, P);
    bench_run(bench);
    assert_true(receives(bench, J, "???"));
    bench_free(bench);
}

static bool loses_silently_when_all_senders_fail(void)
{
    struct strong_bench *bench = new_bench();
    commit_without_j(bench, "!a");
    for (node_id id = P; id <= (node_id)Q; id++) {
        assert_true(receives(bench, J, ""));
        bench_restart(bench, id);
        group_next_map(bench, EVERYONE, ALL, P);
        bench_lose_all(bench);
    }
    bool has_gap = receives(bench, J, "?");
    bench_free(bench);
    return !has_gap;
}

TEST_WITH(test_fanout__the_failure_of_all_senders_is_a_gap, NULL, broken_rule_mend)
{
    assert_false(loses_silently_when_all_senders_fail());
    (void)broken_rule_goes_wrong(RULE_MESSAGE_MARGIN, loses_silently_when_all_senders_fail);
}

TEST(test_fanout__a_rolling_restart_is_no_gap)
{
    struct strong_bench *bench = new_bench();
    for (node_id id = P; id <= (node_id)Q; id++) {
        bench_restart(bench, id);
        group_next_map(bench, EVERYONE, ALL, P);
        bench_run(bench);
    }
    assert_true(receives(bench, J, ""));
    bench_free(bench);
}

TEST(test_fanout__a_node_that_returns_while_no_replica_is_live_reports_a_gap)
{
    struct strong_bench *bench = new_bench();
    group_next_map(bench, WITHOUT(Q), WITHOUT(Q), P);
    bench_run(bench);
    publish(bench, "!a");
    bench_run(bench);
    group_next_map(bench, node_bit(Q), WITHOUT(Q), NODE_NONE);
    bench_run(bench);
    assert_true(receives(bench, Q, "?"));
    bench_free(bench);
}
