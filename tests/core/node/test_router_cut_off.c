// A node that reaches no majority: what it says, and what becomes of changes of the map there.

#include "core/node/node_state.h"
#include "node_bench.h"
#include "testing.h"

TEST(test_router__tells_since_when_it_is_cut_off)
{
    struct node_bench *bench = node_bench_new(3);
    assert_int_equal(node_bench_status(bench, 1).cut_off_us, 0);
    assert_int_equal(node_bench_status(bench, 1).unheard, 0);
    node_bench_isolate(bench, 1, true);
    node_bench_run(bench, 10 * BENCH_SECOND);
    struct node_status status = node_bench_status(bench, 1);
    // The lease that it held lasted for a second at most.
    assert_in_range(status.cut_off_us, 8 * BENCH_SECOND, 10 * BENCH_SECOND);
    assert_int_equal(status.unheard, node_bit(2) | node_bit(3));
    assert_int_equal(node_bench_status(bench, 2).cut_off_us, 0);
    assert_int_equal(node_bench_status(bench, 2).unheard, node_bit(1));
    node_bench_isolate(bench, 1, false);
    node_bench_run(bench, 3 * BENCH_SECOND);
    assert_int_equal(node_bench_status(bench, 1).cut_off_us, 0);
    assert_int_equal(node_bench_status(bench, 1).unheard, 0);
    node_bench_free(bench);
}

// The voters grant no lease between accepting and learning this map. Their lost answers stand for
// slow disks.
TEST(test_router__is_not_cut_off_by_a_change_over_long_links)
{
    struct node_bench *bench = node_bench_new(3);
    bench->delay_us = 145 * BENCH_MS;
    node_bench_run(bench, 5 * BENCH_SECOND);
    const struct change change = {
        .kind = CHANGE_KEYSPACE_CREATE, .name = "jobs", .replication_factor = 1, .min_in_sync = 1};
    uint64_t creation =
        node_bench_ask(bench, 1, &(struct request){.kind = REQUEST_CHANGE, .change = &change});
    bool has_lapsed = false;
    for (unsigned ms = 0; ms < 4000; ms += 50) {
        bench->lost_kind = ms < 1600 ? MESSAGE_ACCEPTED : MESSAGE_KIND_COUNT;
        node_bench_run(bench, 50 * BENCH_MS);
        has_lapsed |= !node_bench_status(bench, 2).lease_held;
        assert_int_equal(node_bench_status(bench, 2).cut_off_us, 0);
    }
    assert_true(has_lapsed);
    assert_int_equal(node_bench_error(bench, creation), ERR_OK);
    node_bench_free(bench);
}

// It is refused at once, also if the map that the node still has holds it, and does not come true
// when all are together again.
TEST(test_router__refuses_changes_while_it_is_cut_off)
{
    struct node_bench *bench = node_bench_new(3);
    node_bench_isolate(bench, 1, true);
    node_bench_run(bench, 3 * BENCH_SECOND);
    static const enum change_kind kinds[] = {CHANGE_FAIL, CHANGE_RECOVER, CHANGE_REMOVE};
    for (size_t i = 0; i < sizeof kinds / sizeof kinds[0]; i++) {
        uint64_t change = node_bench_change(bench, 1, kinds[i], 2);
        node_bench_run(bench, 200 * BENCH_MS);
        assert_int_equal(node_bench_error(bench, change), ERR_CUT_OFF);
    }
    node_bench_isolate(bench, 1, false);
    node_bench_run(bench, 5 * BENCH_SECOND);
    assert_int_equal(node_bench_state(bench, 1, 2), NODE_UP);
    assert_int_equal(node_bench_slots(bench, 2), SLOTS);
    node_bench_free(bench);
}

// What was wished for before may have been agreed on.
TEST(test_router__knows_no_outcome_of_a_change_once_it_is_cut_off)
{
    struct node_bench *bench = node_bench_new(3);
    node_bench_isolate(bench, 1, true);
    uint64_t change = node_bench_change(bench, 1, CHANGE_FAIL, 2);
    assert_int_equal(node_bench_await(bench, change), ERR_UNKNOWN);
    node_bench_free(bench);
}

// Node 3 loses its vote when the repair delay ends, and has no lease until node 4 grants one.
TEST(test_router__an_excluded_node_refuses_writes_at_once_while_its_voters_change)
{
    struct node_bench *bench = node_bench_new(3);
    bench->repair_delay_ms = 10 * 1000;
    for (unsigned number = 1; number <= 3; number++) {
        node_bench_kill(bench, number);
        node_bench_start(bench, number);
    }
    node_bench_run(bench, 5 * BENCH_SECOND);
    node_bench_join(bench, 4);
    node_bench_run(bench, 5 * BENCH_SECOND);
    bench->cut[1][3] = bench->cut[3][1] = true;
    node_bench_run(bench, 7 * BENCH_SECOND);
    assert_int_equal(node_bench_state(bench, 2, 3), NODE_DOWN);
    assert_true(node_set_has(node_map(bench->nodes[3].node)->voters, 3));
    for (unsigned i = 0; i < 40; i++) {
        uint64_t put = node_bench_put(bench, 3, node_bench_key_of(bench, 1), "1");
        node_bench_run(bench, 300 * BENCH_MS);
        assert_int_equal(node_bench_error(bench, put), ERR_CUT_OFF);
    }
    assert_false(node_set_has(node_map(bench->nodes[3].node)->voters, 3));
    node_bench_free(bench);
}

// Takes all records from a disk that is not in use.
// All lose power, and the others their last writes too, so that they wait for the one that an
// operator has failed: until it is recovered no map names anybody who runs.
TEST(test_router__ends_a_drill_while_nobody_holds_a_lease)
{
    struct node_bench *bench = node_bench_new(3);
    struct memory_disk before[4] = {0};
    for (unsigned number = 2; number <= 3; number++)
        memory_disk_copy(&before[number], &bench->nodes[number].disks[EFFECT_DATA]);
    assert_int_equal(node_bench_await(bench, node_bench_put(bench, 1, "a", "1")), ERR_OK);
    uint64_t drill = node_bench_change(bench, 2, CHANGE_FAIL, 1);
    assert_int_equal(node_bench_await(bench, drill), ERR_OK);
    bench->claim = CLAIM_SUSPECT;
    for (unsigned number = 1; number <= 3; number++)
        node_bench_kill(bench, number);
    for (unsigned number = 2; number <= 3; number++) {
        memory_disk_copy(&bench->nodes[number].disks[EFFECT_DATA], &before[number]);
        memory_disk_release(&before[number]);
    }
    for (unsigned number = 1; number <= 3; number++)
        node_bench_start(bench, number);
    node_bench_run(bench, 10 * BENCH_SECOND);
    for (unsigned number = 1; number <= 3; number++)
        assert_int_not_equal(node_bench_status(bench, number).cut_off_us, 0);
    uint64_t end = node_bench_change(bench, 2, CHANGE_RECOVER, 1);
    assert_int_equal(node_bench_await(bench, end), ERR_OK);
    uint64_t read = node_bench_read(bench, 2, "a", CONSISTENCY_STRONG);
    assert_int_equal(node_bench_await(bench, read), ERR_OK);
    assert_true(node_bench_gave(bench, read, "1"));
    node_bench_free(bench);
}

static uint64_t cut_off_after_long_turn_us(struct node_bench *bench, unsigned number)
{
    bench->nodes[number].node->agreement.busy.any_turn_us = bench->now_us;
    node_bench_tell(bench, number, NODE_EVENT_TICK);
    return node_bench_status(bench, number).cut_off_us;
}

TEST(test_router__a_long_turn_does_not_hide_a_missing_quorum)
{
    struct node_bench *bench = node_bench_new(3);
    node_bench_isolate(bench, 1, true);
    node_bench_run(bench, 5 * BENCH_SECOND);
    assert_in_range(cut_off_after_long_turn_us(bench, 1), 3 * BENCH_SECOND, 5 * BENCH_SECOND);
    node_bench_free(bench);
}

TEST(test_router__a_long_turn_does_not_hide_an_awaited_replica)
{
    struct node_bench *bench = node_bench_new(3);
    bench->claim = CLAIM_SUSPECT;
    for (unsigned number = 1; number <= 3; number++)
        node_bench_kill(bench, number);
    node_bench_start(bench, 1);
    node_bench_start(bench, 2);
    node_bench_run(bench, 5 * BENCH_SECOND);
    assert_int_equal(node_bench_status(bench, 1).awaited, node_bit(3));
    assert_in_range(cut_off_after_long_turn_us(bench, 1), 3 * BENCH_SECOND, 5 * BENCH_SECOND);
    node_bench_start(bench, 3);
    node_bench_run(bench, 5 * BENCH_SECOND);
    assert_int_equal(node_bench_status(bench, 1).cut_off_us, 0);
    node_bench_free(bench);
}

// Its write is overdue at both replicas, which must not be taken for its own inability to
// replicate.
TEST(test_router__a_primary_stays_up_when_its_quorum_returns)
{
    struct node_bench *bench = node_bench_new(3);
    const char *key = node_bench_key_of(bench, 1);
    bench->nodes[2].sleeps = bench->nodes[3].sleeps = true;
    node_bench_isolate(bench, 1, true);
    (void)node_bench_put(bench, 1, key, "1");
    node_bench_run(bench, 10 * BENCH_SECOND);
    node_bench_isolate(bench, 1, false);
    bench->nodes[2].sleeps = bench->nodes[3].sleeps = false;
    node_bench_run(bench, 4 * BENCH_SECOND);
    assert_int_equal(node_bench_state(bench, 2, 1), NODE_UP);
    assert_int_equal(node_bench_await(bench, node_bench_put(bench, 1, key, "2")), ERR_OK);
    node_bench_free(bench);
}
