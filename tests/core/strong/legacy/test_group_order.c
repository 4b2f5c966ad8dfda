// Rule 46: a write does not commit before an earlier transaction that read its key.

#include "broken_rule.h"
#include "group_bench.h"
#include "testing.h"

enum { RESEND_US = 61 * 1000 };

// Starts a transaction at P that reads ONE and sets TWO to "new". B does not receive it.
static struct strong_bench *begin_reader(uint64_t *handle)
{
    struct strong_bench *bench = group_bench_new();
    struct buf parts;
    group_put_both(bench, "old");
    bench_run(bench);
    buf_init(&parts, PARTS_BYTES_MAX);
    group_add_part(&parts, GROUP_REQUEST,
                   &(struct request){.kind = REQUEST_READ, .key = slice_of_text(ONE)});
    group_add_put(&parts, TWO, EDIT_NONE, "new");
    *handle = group_send(bench, P, &parts, &(struct request){0});
    assert_int_equal(bench_lose(bench, P, B, MESSAGE_INV), 1);
    bench_run(bench);
    return bench;
}

// Returns whether B shows the later write to ONE without the transaction that read ONE before it.
// Then lets everything commit, and frees the bench.
static bool shows_wrong_order(struct strong_bench *bench)
{
    bench_run(bench);
    bool is_wrong = bench_gave(bench, bench_read(bench, B, ONE), "later") &&
                    bench_gave(bench, bench_read(bench, B, TWO), "old");
    bench_live(bench, 2, RESEND_US);
    assert_true(bench_gave(bench, bench_read(bench, B, ONE), "later"));
    assert_true(bench_gave(bench, bench_read(bench, B, TWO), "new"));
    bench_free(bench);
    return is_wrong;
}

static bool is_overtaken(void)
{
    uint64_t reader;
    struct strong_bench *bench = begin_reader(&reader);
    bench_put(bench, P, ONE, "later");
    return shows_wrong_order(bench);
}

TEST(test_group_order__later_write_waits)
{
    assert_false(is_overtaken());
    broken_rule_goes_wrong(RULE_COMMIT_ORDER, is_overtaken);
}

// Q takes over, and B misses the transaction a second time.
static void fail_over(struct strong_bench *bench)
{
    group_next_map(bench, ALL & ~node_bit(P), ALL & ~node_bit(P), Q);
    bench_deliver_kind(bench, Q, B, MESSAGE_TAKEOVER_WANT);
    bench_deliver_kind(bench, B, Q, MESSAGE_TAKEOVER);
    bench_drop(bench_take(bench, Q, B, MESSAGE_INV));
}

static bool is_overtaken_after_failover(void)
{
    uint64_t reader;
    struct strong_bench *bench = begin_reader(&reader);
    fail_over(bench);
    bench_put(bench, Q, ONE, "later");
    return shows_wrong_order(bench);
}

TEST(test_group_order__write_at_the_next_primary_waits)
{
    assert_false(is_overtaken_after_failover());
    broken_rule_goes_wrong(RULE_COMMIT_ORDER, is_overtaken_after_failover);
}

TEST(test_group_order__adopted_records_commit_in_stamp_order)
{
    uint64_t reader;
    struct strong_bench *bench = begin_reader(&reader);
    bench_put(bench, P, ONE, "later");
    bench_run(bench);
    fail_over(bench);
    assert_false(shows_wrong_order(bench));
}

TEST(test_group_order__blind_writes_do_not_wait_for_each_other)
{
    struct strong_bench *bench = group_bench_new();
    uint64_t both = group_put_both(bench, "new");
    assert_int_equal(bench_lose(bench, P, B, MESSAGE_INV_GROUP), 1);
    uint64_t other = bench_put(bench, P, "other", "value");
    bench_run(bench);
    assert_int_equal(bench_error(bench, both), ERR_COUNT);
    assert_int_equal(bench_error(bench, other), ERR_OK);
    bench_free(bench);
}

static bool wants_to_part(struct strong_bench *bench)
{
    struct strong *strong = &bench->nodes[P]->strong;
    bench->nodes[P]->agreement.map.keyspaces[0].keyspace.primaries = PRIMARIES_SPREAD;
    wants_clear(&strong->wants);
    legacy_wants(strong, &strong->wants);
    return strong->wants.part_count > 0;
}

// After the slots part, ONE may have another primary, which would not wait for the transaction.
TEST(test_group_order__slots_part_only_after_the_transaction_commits)
{
    uint64_t reader;
    struct strong_bench *bench = begin_reader(&reader);
    assert_false(wants_to_part(bench));
    bench_live(bench, 1, RESEND_US);
    assert_int_equal(bench_error(bench, reader), ERR_OK);
    assert_true(wants_to_part(bench));
    bench_free(bench);
}
