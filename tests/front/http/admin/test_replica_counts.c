#include "front/http/admin/replica_counts.h"
#include "testing.h"

static struct cluster_map map_of(unsigned nodes)
{
    struct cluster_map map = {.node_count = (uint8_t)nodes};
    for (unsigned i = 0; i < nodes; i++)
        map.nodes[i] = (struct map_node){.id = (node_id)(i + 1), .state = NODE_UP};
    return map;
}

// The default never lowers the number of replicas, and is 3 even in a single-node cluster.
TEST(test_replica_counts__default_to_three_or_the_current_number)
{
    static const struct {
        unsigned nodes;
        struct keyspace keyspace;
        unsigned factor;
    } cases[] = {
        {1, {.strategy = STRATEGY_FULL, .replication_factor = 1}, 3},
        {3, {.strategy = STRATEGY_FULL, .replication_factor = 1}, 3},
        {5, {.strategy = STRATEGY_FULL, .replication_factor = 1}, 5},
        {5, {.strategy = STRATEGY_CONSISTENT, .replication_factor = 1}, 3},
        {5, {.strategy = STRATEGY_CONSISTENT, .replication_factor = 4}, 4},
    };
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct cluster_map map = map_of(cases[i].nodes);
        assert_int_equal(replica_counts_factor_default(&map, &cases[i].keyspace), cases[i].factor);
    }
}

static void expect_text(const struct replica_set *sets, uint16_t count, const char *text)
{
    struct map_keyspace keyspace = {.sets = (struct replica_set *)(uintptr_t)sets,
                                    .set_count = count};
    struct buf out;
    buf_init(&out, 200);
    replica_counts_append_text(&out, &keyspace);
    assert_true(slice_equal(buf_slice(&out), slice_of_text(text)));
    buf_release(&out);
}

TEST(test_replica_counts__are_described_in_text)
{
    static const struct replica_set sets[] = {
        {.in_sync = 7, .target = 7}, {.in_sync = 4, .target = 7}, {.in_sync = 1, .target = 1}};
    expect_text(sets, 1, "each key has 3 copies");
    expect_text(sets, 2, "each key will have 3 copies (the current minimum is 1)");
    expect_text(sets + 2, 1, "each key has 1 copy, so a disk failure loses data");
}
