#include "gossip_bench.h"
#include "testing.h"

// Returns the tombstones that a primary without a reachable peer has long after a delete.
static uint64_t tombstones_left(unsigned members)
{
    struct gossip_bench *bench = gossip_bench_new_down(members);
    bench->setting.retention_ms = bench->setting.audit_ms = 1000;
    gossip_bench_start(bench, 0);
    gossip_bench_primary(bench, 0);
    gossip_bench_put(bench, 0, "key", "value");
    gossip_bench_delete(bench, 0, "key");
    assert_int_equal(gossip_bench_space(bench, 0)->certificates, 1);
    gossip_bench_run(bench, 400 * SECOND);
    uint64_t count = gossip_bench_space(bench, 0)->certificates;
    gossip_bench_free(bench);
    return count;
}

TEST(test_upkeep__only_a_sole_member_collects_tombstones_without_an_audit)
{
    assert_int_equal(tombstones_left(1), 0);
    assert_int_equal(tombstones_left(2), 1);
}
