// Writes that wait longer than their timeout although all replicas are up.

#include "base/limit.h"
#include "core/node/node_state.h"
#include "node_bench.h"
#include "testing.h"

enum { NODES = 3, PRIMARY = 1, REPLICA = 2 };

#ifdef BRUSIO_MUTANTS
// All disks are equally slow, so no node is marked as down.
static void finish_one_slow_sync(struct node_bench *bench)
{
    for (unsigned number = 1; number <= NODES; number++)
        bench->nodes[number].hangs = true;
    node_bench_run(bench, 1500 * BENCH_MS);
    for (unsigned number = 1; number <= NODES; number++)
        bench->nodes[number].hangs = false;
    node_bench_run(bench, 0);
}

TEST(test_router__a_write_waits_while_its_shard_commits)
{
    enum { WRITES = 20, SYNCS_MAX = 3 };
    struct node_bench *bench = node_bench_new(NODES);
    const char *key = node_bench_key_of(bench, PRIMARY);
    uint64_t began_us = bench->now_us;
    uint64_t writes[WRITES];
    bench->delay_us = BENCH_MS;
    simulated_limits[LIMIT_SHARD_BYTES].value = 1; // each write needs its own commit
    for (unsigned i = 0; i < WRITES; i++)
        writes[i] = node_bench_put(bench, i < WRITES - 1 ? PRIMARY : REPLICA, key, "1");
    for (unsigned i = 0; i < WRITES; i++)
        for (unsigned j = 0; j < SYNCS_MAX && node_bench_error(bench, writes[i]) == ERR_COUNT; j++)
            finish_one_slow_sync(bench);
    simulated_limits[LIMIT_SHARD_BYTES].value = 0;
    for (unsigned i = 0; i < WRITES; i++)
        assert_int_equal(node_bench_error(bench, writes[i]), ERR_OK);
    assert_true(bench->now_us > began_us + PARCELS_AGE_MAX_US);
    node_bench_free(bench);
}
#endif

TEST(test_router__a_write_that_has_not_run_in_time_fails_as_busy)
{
    struct node_bench *bench = node_bench_new(NODES);
    node_hold_writes(bench->nodes[PRIMARY].node, bench->now_us + 2 * RELAY_AGE_MAX_US);
    uint64_t write = node_bench_put(bench, PRIMARY, node_bench_key_of(bench, PRIMARY), "1");
    node_bench_run(bench, RELAY_AGE_MAX_US + BENCH_SECOND);
    assert_int_equal(node_bench_error(bench, write), ERR_BUSY);
    node_bench_free(bench);
}
