// Changes of the cluster map, requested from a node that does not have the latest map yet.

#include "node_bench.h"
#include "testing.h"

static const struct change creation = {
    .kind = CHANGE_KEYSPACE_CREATE, .name = "jobs", .replication_factor = 1, .min_in_sync = 1};

static uint64_t ask(struct node_bench *bench, unsigned number, const struct change *change)
{
    const struct request request = {.kind = REQUEST_CHANGE, .change = change};
    return node_bench_ask(bench, number, &request);
}

// Node 1 acknowledges `first`. Node 3 gets `second` before it has the resulting map.
static enum err change_twice(struct node_bench *bench, const struct change *first,
                             const struct change *second)
{
    node_bench_run(bench, BENCH_SECOND);
    uint64_t epoch = node_bench_status(bench, 3).epoch;
    bench->lost_kind = MESSAGE_MAP;
    assert_int_equal(node_bench_await(bench, ask(bench, 1, first)), ERR_OK);
    assert_int_equal(node_bench_status(bench, 3).epoch, epoch);
    uint64_t handle = ask(bench, 3, second);
    bench->lost_kind = MESSAGE_KIND_COUNT;
    return node_bench_await(bench, handle);
}

TEST(test_router__does_not_refuse_a_change_by_an_outdated_map)
{
    struct node_bench *bench = node_bench_new(3);
    assert_int_equal(node_bench_await(bench, ask(bench, 1, &creation)), ERR_OK);
    const struct map_keyspace *keyspace =
        cluster_map_keyspace_named(node_map(bench->nodes[1].node), slice_of_text(creation.name));
    const struct change deletion = {.kind = CHANGE_KEYSPACE_DELETE,
                                    .keyspace = keyspace->keyspace.id};
    assert_int_equal(change_twice(bench, &deletion, &creation), ERR_OK);
    const struct change other = {.kind = CHANGE_LEASE, .lease_ms = 2000};
    assert_int_equal(change_twice(bench, &other, &creation), ERR_EXISTS);
    node_bench_free(bench);
}

TEST(test_router__does_not_skip_a_change_that_only_an_outdated_map_satisfies)
{
    struct node_bench *bench = node_bench_new(3);
    const struct change longer = {.kind = CHANGE_LEASE, .lease_ms = 2 * LEASE_MS_DEFAULT};
    const struct change back = {.kind = CHANGE_LEASE, .lease_ms = LEASE_MS_DEFAULT};
    assert_int_equal(change_twice(bench, &longer, &back), ERR_OK);
    node_bench_run(bench, BENCH_SECOND);
    assert_int_equal(node_map(bench->nodes[1].node)->lease_ms, LEASE_MS_DEFAULT);
    node_bench_free(bench);
}
