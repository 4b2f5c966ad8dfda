// A shard splits only after its primary has drained (rule 72).

#include "broken_rule.h"
#include "node_bench.h"
#include "testing.h"

static const struct map_keyspace *queue_keyspace(const struct node_bench *bench)
{
    return cluster_map_keyspace_named(node_map(bench->nodes[1].node), slice_of_text("queue"));
}

static void apply_change(struct node_bench *bench, struct change change)
{
    const struct request request = {.kind = REQUEST_CHANGE, .change = &change};
    assert_int_equal(node_bench_await(bench, node_bench_ask(bench, 1, &request)), ERR_OK);
}

// Turns the held requests for a release into those of a failover, which need no drain.
static void omit_drains(struct node_bench *bench)
{
    for (size_t i = 0; i < bench->held_count; i++) {
        struct buf *bytes = &bench->held[i].bytes;
        struct message request;
        assert_int_equal(message_decode(buf_slice(bytes), &request), ERR_OK);
        request.release_want.leaves = false;
        buf_clear(bytes);
        message_encode(bytes, &request);
    }
}

static bool splits_beside_an_unreplicated_batch(void)
{
    struct node_bench *bench = node_bench_new(3);
    apply_change(bench, (struct change){.kind = CHANGE_KEYSPACE_CREATE,
                                        .name = "queue",
                                        .replication_factor = 1,
                                        .min_in_sync = 1,
                                        .sets_primaries = true,
                                        .primaries = PRIMARIES_ONE});
    node_bench_run(bench, 3 * BENCH_SECOND);
    uint32_t id = queue_keyspace(bench)->keyspace.id;
    // The bench cannot hold the coordinator's messages to itself.
    apply_change(bench, (struct change){.kind = CHANGE_HANDOVER, .keyspace = id, .node = 2});
    node_bench_run(bench, BENCH_SECOND);
    const struct change shard = {.kind = CHANGE_STRATEGY,
                                 .keyspace = id,
                                 .strategy = STRATEGY_CONSISTENT,
                                 .replication_factor = 1};
    bench->held_kind = MESSAGE_RELEASE_WANT;
    node_bench_ask(bench, 1, &(struct request){.kind = REQUEST_CHANGE, .change = &shard});
    for (unsigned ms = 0; bench->held_count == 0; ms++) {
        assert_true(ms < 5000);
        node_bench_run(bench, BENCH_MS);
    }
    assert_int_equal(queue_keyspace(bench)->set_count, 1);

    bench->lost_kind = MESSAGE_BATCH;
    const struct request put = {.kind = REQUEST_PUT, .keyspace = id, .key = slice_of_text("job")};
    node_bench_ask(bench, 2, &put);
    node_bench_run(bench, 2 * BENCH_MS);
    omit_drains(bench);
    bench->held_kind = MESSAGE_KIND_COUNT;
    node_bench_deliver_held(bench);
    node_bench_run(bench, 300 * BENCH_MS);
    bool has_split_early = queue_keyspace(bench)->set_count > 1;

    bench->lost_kind = MESSAGE_KIND_COUNT;
    node_bench_run(bench, 5 * BENCH_SECOND);
    assert_true(queue_keyspace(bench)->set_count > 1);
    node_bench_free(bench);
    return has_split_early;
}

TEST_WITH(test_node_splits__a_release_for_a_failover_does_not_replace_the_drain, NULL,
          broken_rule_mend)
{
    assert_false(splits_beside_an_unreplicated_batch());
    broken_rule_goes_wrong(RULE_DRAIN_CONFIRM, splits_beside_an_unreplicated_batch);
}
