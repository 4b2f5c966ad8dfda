// What a node does with a lease, and without one; who is taken down, and who is not.

#include "broken_rule.h"
#include "node_bench.h"
#include "testing.h"

static void put_ok(struct node_bench *bench, unsigned number, const char *key, const char *value)
{
    assert_int_equal(node_bench_await(bench, node_bench_put(bench, number, key, value)), ERR_OK);
}

TEST_WITH(test_node_leases__three_nodes_serve, NULL, broken_rule_mend)
{
    struct node_bench *bench = node_bench_new(3);
    put_ok(bench, 2, "a", "1");
    for (unsigned number = 1; number <= 3; number++) {
        assert_true(node_bench_status(bench, number).lease_held);
        uint64_t read = node_bench_read(bench, number, "a", CONSISTENCY_STRONG);
        node_bench_run(bench, BENCH_MS);
        assert_true(node_bench_gave(bench, read, "1"));
    }
    node_bench_free(bench);
}

TEST_WITH(test_node_leases__whoever_is_cut_off_says_so, NULL, broken_rule_mend)
{
    struct node_bench *bench = node_bench_new(3);
    put_ok(bench, 2, "a", "1");
    node_bench_isolate(bench, 3, true);
    node_bench_run(bench, 2 * BENCH_SECOND);
    assert_false(node_bench_status(bench, 3).lease_held);
    assert_false(node_bench_status(bench, 3).serving);
    // What it has, it gives to who asks for no more, at once.
    uint64_t local = node_bench_read(bench, 3, "a", CONSISTENCY_LOCAL);
    assert_true(node_bench_gave(bench, local, "1"));
    uint64_t read = node_bench_read(bench, 3, "a", CONSISTENCY_STRONG);
    uint64_t put = node_bench_put(bench, 3, "a", "2");
    assert_int_equal(node_bench_error(bench, read), ERR_COUNT);
    assert_int_equal(node_bench_error(bench, put), ERR_COUNT);
    node_bench_run(bench, 200 * BENCH_MS);
    assert_int_equal(node_bench_error(bench, read), ERR_CUT_OFF);
    assert_int_equal(node_bench_error(bench, put), ERR_CUT_OFF);
    // The others go on without it.
    put_ok(bench, 1, "a", "3");
    assert_int_equal(node_bench_state(bench, 1, 3), NODE_DOWN);
    node_bench_free(bench);
}

// A node that is cut off reads the value that the others have overwritten. It knows no newer map,
// and only its lease keeps it from answering.
static bool reads_what_is_stale(void)
{
    struct node_bench *bench = node_bench_new(3);
    put_ok(bench, 1, "a", "old");
    node_bench_run(bench, BENCH_MS);
    node_bench_isolate(bench, 3, true);
    put_ok(bench, 1, "a", "new");
    uint64_t read = node_bench_read(bench, 3, "a", CONSISTENCY_STRONG);
    node_bench_run(bench, BENCH_MS);
    bool stale = node_bench_gave(bench, read, "old");
    node_bench_free(bench);
    return stale;
}

TEST_WITH(test_node_leases__whoever_is_cut_off_reads_nothing_stale, NULL, broken_rule_mend)
{
    assert_false(reads_what_is_stale());
#ifdef BRUSIO_MUTANTS
    rule_broken = RULE_LEASE;
    assert_true(reads_what_is_stale());
#endif
}

// A process that was stopped knows, at its first event, that its lease is over: what was asked
// before is to be asked again.
TEST_WITH(test_node_leases__whoever_wakes_up_reads_nothing_stale, NULL, broken_rule_mend)
{
    struct node_bench *bench = node_bench_new(3);
    put_ok(bench, 1, "a", "old");
    node_bench_run(bench, BENCH_MS);
    bench->nodes[3].sleeps = true;
    put_ok(bench, 1, "a", "new");
    uint64_t read = node_bench_read(bench, 3, "a", CONSISTENCY_STRONG);
    assert_int_equal(node_bench_error(bench, read), ERR_RETRY);
    read = node_bench_read(bench, 3, "a", CONSISTENCY_STRONG);
    assert_int_equal(node_bench_error(bench, read), ERR_COUNT);
    bench->nodes[3].sleeps = false;
    assert_int_equal(node_bench_await(bench, read), ERR_OK);
    assert_true(node_bench_gave(bench, read, "new"));
    node_bench_free(bench);
}

TEST_WITH(test_node_leases__whoever_is_back_is_up_again, NULL, broken_rule_mend)
{
    struct node_bench *bench = node_bench_new(3);
    node_bench_isolate(bench, 3, true);
    node_bench_run(bench, 3 * BENCH_SECOND);
    assert_int_equal(node_bench_state(bench, 1, 3), NODE_DOWN);
    put_ok(bench, 1, "a", "1");
    node_bench_isolate(bench, 3, false);
    node_bench_run(bench, 2 * BENCH_SECOND);
    assert_int_equal(node_bench_state(bench, 1, 3), NODE_UP);
    assert_true(node_bench_status(bench, 3).serving);
    assert_int_equal(node_bench_slots(bench, 3), SLOTS);
    node_bench_free(bench);
}

// Twenty times a second it tells what it wants, and a little less often it greets and asks for its
// lease.
TEST(test_node_leases__an_idle_node_wakes_for_what_is_due_and_no_more)
{
    struct node_bench *bench = node_bench_new(3);
    node_bench_run(bench, BENCH_SECOND);
    unsigned before = bench->nodes[2].wakes;
    node_bench_run(bench, BENCH_SECOND);
    assert_in_range(bench->nodes[2].wakes - before, 20, 45);
    node_bench_free(bench);
}

// Started again after it was taken down, it is named anew: what voters said of the process before
// must not take it down once more.
TEST_WITH(test_node_leases__whoever_starts_again_stays_up, NULL, broken_rule_mend)
{
    struct node_bench *bench = node_bench_new(5);
    node_bench_kill(bench, 5);
    node_bench_run(bench, 3 * BENCH_SECOND);
    assert_int_equal(node_bench_state(bench, 1, 5), NODE_DOWN);
    node_bench_start(bench, 5);
    bool was_up = false;
    for (unsigned i = 0; i < 2000; i++) {
        node_bench_run(bench, BENCH_MS);
        bool up = node_bench_state(bench, 1, 5) == NODE_UP;
        assert_true(up || !was_up);
        was_up = up;
    }
    assert_true(was_up);
    assert_true(node_bench_status(bench, 5).serving);
    node_bench_free(bench);
}

// The coordinator dies: another voter stands in for it.
TEST_WITH(test_node_leases__a_dead_coordinator_is_taken_down, NULL, broken_rule_mend)
{
    struct node_bench *bench = node_bench_new(3);
    node_bench_kill(bench, 1);
    node_bench_run(bench, 3 * BENCH_SECOND);
    assert_int_equal(node_bench_state(bench, 2, 1), NODE_DOWN);
    put_ok(bench, 3, "a", "1");
    node_bench_start(bench, 1);
    node_bench_run(bench, 3 * BENCH_SECOND);
    assert_int_equal(node_bench_state(bench, 2, 1), NODE_UP);
    uint64_t read = node_bench_read(bench, 1, "a", CONSISTENCY_STRONG);
    assert_int_equal(node_bench_await(bench, read), ERR_OK);
    node_bench_free(bench);
}

TEST_WITH(test_node_leases__a_minority_takes_nobody_down, NULL, broken_rule_mend)
{
    struct node_bench *bench = node_bench_new(3);
    uint64_t epoch = node_bench_status(bench, 1).epoch;
    node_bench_kill(bench, 2);
    node_bench_kill(bench, 3);
    node_bench_run(bench, 10 * BENCH_SECOND);
    assert_int_equal(node_bench_status(bench, 1).epoch, epoch);
    assert_false(node_bench_status(bench, 1).serving);
    node_bench_free(bench);
}

// Nobody else can take its place: being taken down would only cost time. It does not take its own
// pause for its own death.
TEST_WITH(test_node_leases__a_node_alone_that_slept_goes_on, NULL, broken_rule_mend)
{
    struct node_bench *bench = node_bench_new(1);
    for (unsigned round = 0; round < 6; round++) {
        bench->nodes[1].sleeps = true;
        node_bench_run(bench, 3 * BENCH_SECOND);
        bench->nodes[1].sleeps = false;
        node_bench_run(bench, 100 * BENCH_MS);
        assert_true(node_bench_status(bench, 1).serving);
    }
    node_bench_free(bench);
}

// All of a cluster slept, as with the machine that it is on.
TEST_WITH(test_node_leases__a_cluster_that_slept_goes_on, NULL, broken_rule_mend)
{
    struct node_bench *bench = node_bench_new(3);
    for (unsigned round = 0; round < 6; round++) {
        for (unsigned number = 1; number <= 3; number++)
            bench->nodes[number].sleeps = true;
        node_bench_run(bench, 5 * BENCH_SECOND);
        for (unsigned number = 1; number <= 3; number++)
            bench->nodes[number].sleeps = false;
        node_bench_run(bench, BENCH_SECOND);
        for (unsigned number = 1; number <= 3; number++)
            assert_true(node_bench_status(bench, number).serving);
    }
    node_bench_free(bench);
}

// Its disk hangs for longer than an acknowledgement may take: there is nobody who could do better.
TEST_WITH(test_node_leases__a_node_alone_whose_disk_hangs_goes_on_after_it, NULL, broken_rule_mend)
{
    struct node_bench *bench = node_bench_new(1);
    for (unsigned round = 0; round < 3; round++) {
        bench->nodes[1].hangs = true;
        uint64_t put = node_bench_put(bench, 1, "a", "1");
        node_bench_run(bench, 3500 * BENCH_MS);
        bench->nodes[1].hangs = false;
        node_bench_run(bench, 200 * BENCH_MS);
        assert_int_equal(node_bench_error(bench, put), ERR_OK);
        put_ok(bench, 1, "b", "1");
    }
    node_bench_free(bench);
}

// Among others it is taken down, and the write goes on without it.
TEST_WITH(test_node_leases__a_node_whose_disk_hangs_is_taken_down, NULL, broken_rule_mend)
{
    struct node_bench *bench = node_bench_new(3);
    bench->nodes[3].hangs = true;
    const char *key = node_bench_key_of(bench, 1);
    uint64_t put = node_bench_put(bench, 1, key, "1");
    node_bench_run(bench, 4 * BENCH_SECOND);
    assert_int_equal(node_bench_error(bench, put), ERR_OK);
    bench->nodes[3].hangs = false;
    node_bench_run(bench, 10 * BENCH_SECOND);
    assert_int_equal(node_bench_state(bench, 1, 3), NODE_UP);
    assert_int_equal(node_bench_slots(bench, 3), SLOTS);
    node_bench_free(bench);
}

static void set_lease(struct node_bench *bench, uint32_t lease_ms)
{
    const struct request request = {
        .kind = REQUEST_CHANGE,
        .change = &(struct change){.kind = CHANGE_LEASE, .lease_ms = lease_ms}};
    assert_int_equal(node_bench_await(bench, node_bench_ask(bench, 1, &request)), ERR_OK);
}

TEST(test_node__a_write_outlasts_the_failover_of_a_long_lease)
{
    for (unsigned silent = 2; silent <= 3; silent++) {
        struct node_bench *bench = node_bench_new(3);
        set_lease(bench, 10000);
        node_bench_run(bench, 10 * BENCH_SECOND);
        const char *key = node_bench_key_of(bench, 2);
        node_bench_isolate(bench, silent, true);
        uint64_t put = node_bench_put(bench, 1, key, "value");
        node_bench_run(bench, 30 * BENCH_SECOND);
        assert_int_equal(node_bench_error(bench, put), ERR_OK);
        node_bench_free(bench);
    }
}

static unsigned count_up(const struct node_bench *bench, unsigned teller)
{
    unsigned up = 0;
    for (unsigned number = 1; number <= bench->count; number++)
        up += node_bench_state(bench, teller, number) == NODE_UP;
    return up;
}

// With round trips of 1.2 s, for which the usual leases are too short.
TEST_WITH(test_node_leases__long_ones_bear_long_round_trips, NULL, broken_rule_mend)
{
    struct node_bench *bench = node_bench_new(3);
    put_ok(bench, 1, "a", "1");
    set_lease(bench, 6000);
    put_ok(bench, 2, "a", "2");
    bench->delay_us = 600 * BENCH_MS;
    for (unsigned i = 0; i < 8; i++) {
        node_bench_run(bench, 4 * BENCH_SECOND);
        assert_int_equal(count_up(bench, 1), 3);
        for (unsigned number = 1; number <= 3; number++)
            assert_true(node_bench_status(bench, number).serving);
        put_ok(bench, 1 + i % 3, "a", "3");
    }
    // A node that dies is still noticed, only later.
    node_bench_kill(bench, 3);
    node_bench_run(bench, 4 * BENCH_SECOND);
    assert_int_equal(count_up(bench, 1), 3);
    node_bench_run(bench, 16 * BENCH_SECOND);
    assert_int_equal(count_up(bench, 1), 2);
    node_bench_free(bench);
}

// And back, while one is away: it waits until that one is taken for dead.
TEST_WITH(test_node_leases__change_while_nodes_come_and_go, NULL, broken_rule_mend)
{
    struct node_bench *bench = node_bench_new(3);
    set_lease(bench, 3000);
    node_bench_kill(bench, 2);
    set_lease(bench, 500);
    assert_int_equal(count_up(bench, 1), 2);
    put_ok(bench, 3, "a", "1");
    node_bench_start(bench, 2);
    node_bench_run(bench, 2 * BENCH_SECOND);
    assert_true(node_bench_status(bench, 2).serving);
    node_bench_kill(bench, 1);
    node_bench_run(bench, 1200 * BENCH_MS);
    assert_int_equal(count_up(bench, 3), 2);
    put_ok(bench, 2, "a", "2");
    node_bench_free(bench);
}
