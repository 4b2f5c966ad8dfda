#include "strong_bench.h"
#include "testing.h"

#define KEY BENCH_TAG "k"

enum { A = 1, B = 2, SWEEPS = 300, SWEEP_US = 1000 };

#define BOTH (node_bit(A) | node_bit(B))

// A in sync with `value`, and B too when it is in `in_sync`.
static struct strong_bench *with_value(node_set in_sync)
{
    struct strong_bench *bench = bench_new(2);
    struct replica_set set = bench_set(in_sync, 0, 0, A);
    bench_map(bench, BOTH, &set);
    bench_run(bench);
    bench_put(bench, A, KEY, "value");
    bench_run(bench);
    assert_true(bench_holds(bench, A, KEY, "value"));
    return bench;
}

static void map(struct strong_bench *bench, node_set in_sync, node_set joining)
{
    uint64_t join_epoch = joining != 0 ? bench->map.epoch + 1 : 0;
    struct replica_set set = bench_set(in_sync, joining, join_epoch, A);
    bench_map(bench, BOTH, &set);
}

static bool is_gone(const struct strong_bench *bench, node_id id)
{
    struct record record;
    return bench_stored(bench, id, KEY, &record) == ERR_NOT_FOUND;
}

TEST(test_sweep__takes_what_moved_away)
{
    struct strong_bench *bench = with_value(BOTH);
    map(bench, node_bit(A), 0);
    bench_live(bench, SWEEPS, SWEEP_US);
    assert_true(is_gone(bench, B));
    assert_true(bench_holds(bench, A, KEY, "value"));
    bench_free(bench);
}

// A replica that is to come back holds its records for its next join.
TEST(test_sweep__leaves_what_is_to_come_back)
{
    struct strong_bench *bench = with_value(BOTH);
    map(bench, node_bit(A), 0);
    struct replica_set set = bench_set(node_bit(A), 0, 0, A);
    set.target = BOTH;
    bench_map(bench, BOTH, &set);
    bench_live(bench, SWEEPS, SWEEP_US);
    assert_true(bench_holds(bench, B, KEY, "value"));
    bench_free(bench);
}

// What was still on its way to the store when the slot moved away goes too, and its mark with it.
TEST(test_sweep__takes_what_was_queued)
{
    struct strong_bench *bench = bench_new(2);
    map(bench, BOTH, 0);
    bench_run(bench);
    bench_put(bench, A, KEY, "value");
    bench_deliver_kind(bench, A, B, MESSAGE_INV);
    assert_true(bench->nodes[B]->memory.queue_count > 0);
    map(bench, node_bit(A), 0);
    for (unsigned i = 0; i < SWEEPS; i++)
        bench_pass(bench, SWEEP_US);
    bench_durable(bench, B);
    bench_live(bench, SWEEPS, SWEEP_US);
    assert_true(is_gone(bench, B));
    assert_int_equal(bench_kept(bench, B), 0);
    bench_free(bench);
}

TEST(test_sweep__takes_certificates_when_nobody_joins_any_more)
{
    struct strong_bench *bench = with_value(node_bit(A));
    map(bench, node_bit(A), node_bit(B));
    bench_run(bench);
    uint64_t deletion = bench_delete(bench, A, KEY);
    bench_live(bench, SWEEPS, SWEEP_US);
    assert_int_equal(bench_error(bench, deletion), ERR_OK);
    for (node_id id = A; id <= B; id++) {
        struct record record;
        assert_int_equal(bench_stored(bench, id, KEY, &record), ERR_OK);
        assert_true(record.dead);
    }
    map(bench, BOTH, 0);
    bench_live(bench, SWEEPS, SWEEP_US);
    assert_true(is_gone(bench, A));
    assert_true(is_gone(bench, B));
    bench_free(bench);
}

// A certificate waits for its sweep while a new value of the key is in flight behind it.
TEST(test_sweep__leaves_a_key_in_flight)
{
    struct strong_bench *bench = with_value(node_bit(A));
    map(bench, node_bit(A), node_bit(B));
    bench_run(bench);
    bench_delete(bench, A, KEY);
    bench_run(bench);
    map(bench, BOTH, 0);
    bench_run(bench);
    uint64_t put = bench_put(bench, A, KEY, "again");
    for (unsigned i = 0; i < SWEEPS; i++)
        bench_pass(bench, SWEEP_US);
    bench_run(bench);
    assert_int_equal(bench_error(bench, put), ERR_OK);
    bench_live(bench, SWEEPS, SWEEP_US);
    assert_true(bench_gave(bench, bench_read(bench, A, KEY), "again"));
    assert_true(bench_gave(bench, bench_read(bench, B, KEY), "again"));
    bench_free(bench);
}

TEST(test_sweep__removes_tombstones_that_were_kept_before_a_restart)
{
    struct strong_bench *bench = with_value(node_bit(A));
    map(bench, node_bit(A), node_bit(B));
    bench_run(bench);
    bench_delete(bench, A, KEY);
    bench_live(bench, SWEEPS, SWEEP_US);
    // The in-flight marks are cleared with a later batch.
    bench_put(bench, A, BENCH_TAG "other", "value");
    bench_run(bench);
    for (node_id id = A; id <= B; id++) {
        assert_false(is_gone(bench, id));
        bench_restart(bench, id);
    }
    map(bench, BOTH, 0);
    bench_live(bench, SWEEPS, SWEEP_US);
    for (node_id id = A; id <= B; id++) {
        assert_true(is_gone(bench, id));
        // The note was removed too, so another restart has nothing to sweep.
        bench_restart(bench, id);
        assert_int_equal(bench->nodes[id]->strong.sweep_count, 0);
    }
    bench_free(bench);
}

// The learner misses the commit and starts its join again. Its tombstone equals the primary's, so
// the sync does not send it.
TEST(test_sweep__removes_a_tombstone_that_an_abandoned_join_left)
{
    struct strong_bench *bench = with_value(node_bit(A));
    bench_live(bench, SWEEPS, SWEEP_US); // finishes the sweep that follows a start
    map(bench, node_bit(A), node_bit(B));
    bench_run(bench);
    bench_delete(bench, A, KEY);
    bench_run_until(bench, A, B, MESSAGE_VAL);
    assert_int_equal(bench_lose(bench, A, B, MESSAGE_VAL), 1);
    map(bench, node_bit(A), node_bit(B));
    bench_live(bench, SWEEPS, SWEEP_US);
    assert_true(bench_wants_promotion(bench, B));
    assert_false(is_gone(bench, B));
    map(bench, BOTH, 0);
    bench_live(bench, SWEEPS, SWEEP_US);
    assert_true(is_gone(bench, A));
    assert_true(is_gone(bench, B));
    bench_free(bench);
}
