// Nodes return from older copies, and form a quorum before the intact node is back.

#include "broken_rule.h"
#include "core/node/rollback/rollback_halt.h"
#include "node_bench.h"
#include "testing.h"

static void put_ok(struct node_bench *bench, const char *value)
{
    assert_int_equal(node_bench_await(bench, node_bench_put(bench, 1, "a", value)), ERR_OK);
}

static bool reads(struct node_bench *bench, unsigned number, enum consistency consistency,
                  const char *value)
{
    uint64_t read = node_bench_read(bench, number, "a", consistency);
    return node_bench_await(bench, read) == ERR_OK && node_bench_gave(bench, read, value);
}

static void restart(struct node_bench *bench, unsigned number)
{
    node_bench_kill(bench, number);
    node_bench_start(bench, number);
    node_bench_run(bench, BENCH_SECOND);
}

static void start_from_copy(struct node_bench *bench, unsigned number,
                            struct memory_disk copy[EFFECT_STORE_COUNT])
{
    node_bench_start_from(bench, number, copy);
    for (unsigned store = 0; store < EFFECT_STORE_COUNT; store++)
        memory_disk_release(&copy[store]);
}

// Nodes 1 and 2 are rolled back. Before that, node 3 restarts `restarts` times, and "new" is
// written. Afterwards, "later" is written.
static struct node_bench *miss_rollback(unsigned restarts)
{
    struct node_bench *bench = node_bench_new(3);
    struct memory_disk copies[3][EFFECT_STORE_COUNT] = {0};
    put_ok(bench, "old");
    node_bench_run(bench, BENCH_SECOND);
    for (unsigned number = 1; number <= 2; number++)
        node_bench_copy_stores(bench, number, copies[number]);
    for (unsigned i = 0; i < restarts; i++)
        restart(bench, 3);
    put_ok(bench, "new");
    node_bench_run(bench, 2 * BENCH_SECOND);
    for (unsigned number = 1; number <= 3; number++)
        node_bench_kill(bench, number);
    for (unsigned number = 1; number <= 2; number++)
        start_from_copy(bench, number, copies[number]);
    node_bench_run(bench, 4 * BENCH_SECOND);
    put_ok(bench, "later");
    node_bench_start(bench, 3);
    node_bench_run(bench, 2 * BENCH_SECOND);
    return bench;
}

static void expect_halt(struct node_bench *bench)
{
    for (unsigned number = 1; number <= 3; number++) {
        struct node_status status = node_bench_status(bench, number);
        assert_int_equal(status.witness, 3);
        assert_int_equal(status.rolled_back, node_bit(1) | node_bit(2));
        assert_false(status.serving);
        assert_int_equal(node_bench_await(bench, node_bench_put(bench, number, "a", "x")),
                         ERR_HALTED);
    }
    assert_true(reads(bench, 3, CONSISTENCY_LOCAL, "new"));
}

static void choose(void *context, const struct node_parts *parts)
{
    assert_int_equal(rollback_halt_choose(parts->halt, parts->effects, *(node_id *)context),
                     ERR_OK);
}

static void resolve(struct node_bench *bench, node_id kept, const char *value)
{
    node_step(
        bench->nodes[2].node,
        &(struct node_event){
            .kind = NODE_EVENT_CALL, .now_us = bench->now_us, .call = choose, .context = &kept},
        &bench->nodes[2].effects);
    node_bench_run(bench, 4 * BENCH_SECOND);
    // The old proof must not halt the cluster again.
    restart(bench, 3);
    for (unsigned number = 1; number <= 3; number++) {
        assert_int_equal(node_bench_slots(bench, number), SLOTS);
        assert_true(reads(bench, number, CONSISTENCY_STRONG, value));
    }
    node_bench_free(bench);
}

static bool the_intact_node_is_overwritten(void)
{
    struct node_bench *bench = miss_rollback(0);
    bool is_overwritten = reads(bench, 3, CONSISTENCY_LOCAL, "later");
    node_bench_free(bench);
    return is_overwritten;
}

TEST_WITH(test_rollback_halt__the_intact_node_keeps_its_data, NULL, broken_rule_mend)
{
    assert_false(the_intact_node_is_overwritten());
    (void)broken_rule_goes_wrong(RULE_HALT_ON_ROLLBACK, the_intact_node_is_overwritten);
}

TEST(test_rollback_halt__the_halt_outlasts_restarts_and_ends_with_a_choice)
{
    struct node_bench *bench = miss_rollback(0);
    expect_halt(bench);
    restart(bench, 3);
    restart(bench, 1);
    expect_halt(bench);
    resolve(bench, 1, "later");
}

// The map of node 3 is older than, as old as, or newer than that of the others.
TEST(test_rollback_halt__the_writes_from_before_the_rollback_can_be_kept_at_any_epoch)
{
    for (unsigned restarts = 1; restarts <= 5; restarts += 2) {
        struct node_bench *bench = miss_rollback(restarts);
        expect_halt(bench);
        resolve(bench, 3, "new");
    }
}

// The only voter is copied during a drill, when it is in no in-sync set. It returns from that copy
// alone, and decides maps until its epoch is higher than that of the intact node 2.
static bool the_only_voter_replaces_the_intact_map(void)
{
    struct node_bench *bench = node_bench_new(2);
    struct memory_disk copy[EFFECT_STORE_COUNT] = {0};
    assert_int_equal(node_bench_await(bench, node_bench_change(bench, 2, CHANGE_FAIL, 1)), ERR_OK);
    for (char key[] = "a"; key[0] <= 'z'; key[0]++) // a write to each shard
        assert_int_equal(node_bench_await(bench, node_bench_put(bench, 2, key, "old")), ERR_OK);
    node_bench_run(bench, BENCH_SECOND);
    assert_int_equal(node_bench_slots(bench, 1), 0);
    node_bench_copy_stores(bench, 1, copy);
    assert_int_equal(node_bench_await(bench, node_bench_change(bench, 2, CHANGE_RECOVER, 1)),
                     ERR_OK);
    put_ok(bench, "new");
    node_bench_run(bench, 2 * BENCH_SECOND);
    uint64_t intact_epoch = node_bench_status(bench, 2).epoch;
    node_bench_kill(bench, 1);
    node_bench_kill(bench, 2);
    start_from_copy(bench, 1, copy);
    for (unsigned i = 0; i < 4; i++) {
        node_bench_run(bench, 3 * BENCH_SECOND);
        restart(bench, 1);
    }
    assert_true(node_bench_status(bench, 1).epoch > intact_epoch);
    node_bench_start(bench, 2);
    node_bench_run(bench, 3 * BENCH_SECOND);
    struct node_status status = node_bench_status(bench, 2);
    node_bench_free(bench);
    return status.witness != 2 || status.epoch != intact_epoch;
}

TEST_WITH(test_rollback_halt__the_rollback_of_an_only_voter_without_data_is_noticed, NULL,
          broken_rule_mend)
{
    assert_false(the_only_voter_replaces_the_intact_map());
    (void)broken_rule_goes_wrong(RULE_VOTER_ORIGIN, the_only_voter_replaces_the_intact_map);
}
