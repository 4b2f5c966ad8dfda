// Whole clusters that were stopped: whoever comes back, in whatever order, serves as soon as a
// majority of the voters with the data is there. An orderly stop leaves no less than a crash.

#include "broken_rule.h"
#include "core/map/agreement.h"
#include "node_bench.h"
#include "testing.h"

#include <stdio.h>

// How long a process that cannot leave in good order goes on, and how long those that are back may
// need: a lease of the ones before them, and some more to agree.
#define LEAVE_US_MAX BENCH_SECOND
#define BACK_US_MAX (2500 * BENCH_MS)

// The orders of `count` nodes, by their numbers: writes the one with this index, below count!.
static void nth_order(unsigned count, unsigned index, unsigned order[BENCH_NODES_MAX])
{
    unsigned left[BENCH_NODES_MAX];
    for (unsigned i = 0; i < count; i++)
        left[i] = i + 1;
    for (unsigned i = 0; i < count; i++) {
        unsigned choices = count - i;
        unsigned chosen = index % choices;
        index /= choices;
        order[i] = left[chosen];
        for (unsigned j = chosen; j + 1 < choices; j++)
            left[j] = left[j + 1];
    }
}

static void forget_replies(struct node_bench *bench)
{
    while (bench->handle_count > 0)
        buf_release(&bench->replies[--bench->handle_count].value);
}

static void put_ok(struct node_bench *bench, unsigned number, const char *key, const char *value)
{
    assert_int_equal(node_bench_await(bench, node_bench_put(bench, number, key, value)), ERR_OK);
}

static void stop_node(struct node_bench *bench, unsigned number)
{
    uint64_t until_us = bench->now_us + LEAVE_US_MAX;
    node_bench_tell(bench, number, NODE_EVENT_STOP);
    while (!node_has_left(bench->nodes[number].node) && bench->now_us < until_us)
        node_bench_run(bench, BENCH_MS);
    node_bench_kill(bench, number);
}

static bool serves(struct node_bench *bench, unsigned number)
{
    return bench->nodes[number].node != NULL && node_is_serving(bench->nodes[number].node);
}

// These nodes, started one after the other, serve in time, and have what was written.
static void come_back(struct node_bench *bench, const unsigned *order, unsigned count,
                      uint64_t pause_us, const char *value)
{
    for (unsigned i = 0; i < count; i++) {
        node_bench_start(bench, order[i]);
        node_bench_run(bench, pause_us);
    }
    uint64_t until_us = bench->now_us + BACK_US_MAX;
    for (unsigned i = 0; i < count; i++)
        while (!serves(bench, order[i]) && bench->now_us < until_us)
            node_bench_run(bench, BENCH_MS);
    for (unsigned i = 0; i < count; i++) {
        assert_true(serves(bench, order[i]));
        uint64_t read = node_bench_read(bench, order[i], "a", CONSISTENCY_STRONG);
        assert_int_equal(node_bench_await(bench, read), ERR_OK);
        assert_true(node_bench_gave(bench, read, value));
    }
    put_ok(bench, order[0], "b", value);
    forget_replies(bench);
}

static void all_come_back(struct node_bench *bench)
{
    for (unsigned number = 1; number <= bench->count; number++)
        if (bench->nodes[number].node == NULL)
            node_bench_start(bench, number);
    for (unsigned number = 1; number <= bench->count; number++)
        for (unsigned i = 0; i < 10000 && node_bench_slots(bench, number) != SLOTS; i++)
            node_bench_run(bench, BENCH_MS);
    node_bench_run(bench, 2 * BENCH_SECOND);
}

// All are stopped in one order, and `back` of them return, in another.
static void stop_and_return(struct node_bench *bench, const unsigned *stops,
                            const unsigned *returns, unsigned back, unsigned trial)
{
    char value[16];
    snprintf(value, sizeof value, "%u", trial);
    put_ok(bench, 1, "a", value);
    node_bench_run(bench, 20 * BENCH_MS);
    for (unsigned i = 0; i < bench->count; i++)
        stop_node(bench, stops[i]);
    come_back(bench, returns, back, trial % 2 == 1 ? 300 * BENCH_MS : 0, value);
    all_come_back(bench);
}

TEST(test_node_returns__any_two_of_three_serve_after_an_orderly_stop)
{
    struct node_bench *bench = node_bench_new(3);
    for (unsigned stopped = 0; stopped < 6; stopped++) {
        for (unsigned returned = 0; returned < 6; returned++) {
            unsigned stops[BENCH_NODES_MAX];
            unsigned returns[BENCH_NODES_MAX];
            nth_order(3, stopped, stops);
            nth_order(3, returned, returns);
            stop_and_return(bench, stops, returns, 2, stopped * 6 + returned);
        }
    }
    node_bench_free(bench);
}

// Some of the orders.
TEST(test_node_returns__any_three_of_five_serve_after_an_orderly_stop)
{
    struct node_bench *bench = node_bench_new(5);
    for (unsigned trial = 0; trial < 16; trial++) {
        unsigned stops[BENCH_NODES_MAX];
        unsigned returns[BENCH_NODES_MAX];
        nth_order(5, trial * 7 % 120, stops);
        nth_order(5, trial * 47 % 120, returns);
        stop_and_return(bench, stops, returns, 3, trial);
    }
    node_bench_free(bench);
}

// A node that has left in good order answers its last clients yet. The one that is left alone must
// not acknowledge a write by its vote: only that one would have it.
TEST(test_node_returns__who_has_left_decides_nothing_more)
{
    struct node_bench *bench = node_bench_new(3);
    put_ok(bench, 1, "a", "before");
    stop_node(bench, 3);
    node_bench_tell(bench, 2, NODE_EVENT_STOP);
    node_bench_run(bench, 500 * BENCH_MS);
    assert_true(node_has_left(bench->nodes[2].node));
    assert_int_not_equal(node_bench_await(bench, node_bench_put(bench, 1, "a", "alone")), ERR_OK);
    node_bench_kill(bench, 2);
    node_bench_kill(bench, 1);
    const unsigned back[] = {2, 3};
    come_back(bench, back, 2, 0, "before");
    node_bench_free(bench);
}

// The restarted voters send no heartbeats, so the fourth node seems to reach no quorum. It must be
// marked as up anyway, because the others wait for its complete copy.
TEST(test_node_returns__suspects_do_not_keep_the_only_complete_copy_down)
{
    struct node_bench *bench = node_bench_new(4);
    node_bench_run(bench, 3 * BENCH_SECOND);
    node_bench_isolate(bench, 4, true);
    node_bench_run(bench, 3 * BENCH_SECOND);
    assert_int_equal(node_bench_state(bench, 1, 4), NODE_DOWN);
    bench->claim = CLAIM_SUSPECT;
    for (unsigned number = 1; number <= 3; number++)
        node_bench_kill(bench, number);
    for (unsigned number = 1; number <= 3; number++)
        node_bench_start(bench, number);
    node_bench_isolate(bench, 4, false);
    node_bench_run(bench, 10 * BENCH_SECOND);
    put_ok(bench, 1, "a", "1");
    node_bench_free(bench);
}

// The node is the only replica of a third of the new keyspace, and has never stored any of it.
TEST(test_node_returns__a_suspect_serves_a_keyspace_that_was_created_while_it_was_down)
{
    struct node_bench *bench = node_bench_new(3);
    const struct request create = {.kind = REQUEST_CHANGE,
                                   .change = &(struct change){.kind = CHANGE_KEYSPACE_CREATE,
                                                              .name = "new",
                                                              .strategy = STRATEGY_CONSISTENT,
                                                              .replication_factor = 1,
                                                              .min_in_sync = 1}};
    node_bench_kill(bench, 3);
    node_bench_run(bench, 3 * BENCH_SECOND);
    assert_int_equal(node_bench_await(bench, node_bench_ask(bench, 1, &create)), ERR_OK);
    bench->claim = CLAIM_SUSPECT;
    node_bench_start(bench, 3);
    node_bench_run(bench, 10 * BENCH_SECOND);
    assert_true(node_bench_status(bench, 3).serving);
    node_bench_free(bench);
}

static void fail_in_turn(struct node_bench *bench)
{
    for (unsigned number = 1; number <= bench->count; number++) {
        uint64_t change = node_bench_change(bench, number, CHANGE_FAIL, (node_id)number);
        assert_int_equal(node_bench_await(bench, change), ERR_OK);
    }
}

// All are failed one after the other, before the replicas heard that the last writes are committed;
// one is recovered.
TEST(test_node_returns__any_one_of_five_has_everything_after_a_drill)
{
    struct node_bench *bench = node_bench_new(5);
    for (unsigned recovered = 1; recovered <= 5; recovered++) {
        char key[16];
        bench->lost_kind = MESSAGE_BATCH_COMMIT;
        for (unsigned i = 0; i < 10; i++) {
            snprintf(key, sizeof key, "drill-%u", i);
            put_ok(bench, 1, key, "1");
        }
        bench->lost_kind = MESSAGE_KIND_COUNT;
        fail_in_turn(bench);
        uint64_t change = node_bench_change(bench, 1, CHANGE_RECOVER, (node_id)recovered);
        assert_int_equal(node_bench_await(bench, change), ERR_OK);
        for (unsigned i = 0; i < 10; i++) {
            snprintf(key, sizeof key, "drill-%u", i);
            uint64_t read = node_bench_read(bench, recovered, key, CONSISTENCY_STRONG);
            assert_int_equal(node_bench_await(bench, read), ERR_OK);
            assert_true(node_bench_gave(bench, read, "1"));
        }
        forget_replies(bench);
        for (unsigned number = 1; number <= bench->count; number++)
            node_bench_change(bench, 1, CHANGE_RECOVER, (node_id)number);
        all_come_back(bench);
        forget_replies(bench);
    }
    node_bench_free(bench);
}

// A stop asks for a map that could not be decided, and for which the node would release its lease.
static bool a_voter_proposes_without_a_quorum(void)
{
    struct node_bench *bench = node_bench_new(3);
    node_bench_run(bench, 2 * BENCH_SECOND);
    node_bench_isolate(bench, 1, true);
    node_bench_run(bench, 3 * BENCH_SECOND);
    node_bench_tell(bench, 1, NODE_EVENT_STOP);
    node_bench_run(bench, 2 * BENCH_SECOND);
    bool has_released = node_agreement(bench->nodes[1].node)->releasing;
    node_bench_free(bench);
    return has_released;
}

TEST_WITH(test_node_returns__a_voter_that_hears_no_quorum_proposes_nothing, NULL, broken_rule_mend)
{
    assert_false(a_voter_proposes_without_a_quorum());
    (void)broken_rule_goes_wrong(RULE_HEAR_QUORUM, a_voter_proposes_without_a_quorum);
}
