#include "core/map/dry_run.h"

#include "base/err.h"
#include "core/map/tolerance.h"
#include "map_fixture.h"
#include "map_walk.h"
#include "testing.h"

// Builds a cluster with no moves in progress.
static void grow(struct map_walk *walk, unsigned nodes, uint8_t factor)
{
    rng_init(&walk->rng, 1);
    map_walk_first(walk, STRATEGY_CONSISTENT, factor);
    map_walk_grow(walk, nodes);
}

static void expect_equal_copies(const struct cluster_map *a, const struct cluster_map *b)
{
    for (uint16_t slot = 0; slot < SLOTS; slot++)
        assert_int_equal(map_keyspace_slot(&a->keyspaces[0], slot)->in_sync,
                         map_keyspace_slot(&b->keyspaces[0], slot)->in_sync);
}

// Applies the change and compares the result with the prediction.
static void expect_prediction(struct map_walk *walk, struct change change)
{
    struct dry_run dry_run = {0};
    cluster_map_init(&dry_run.map);
    dry_run_compute(&walk->map, &change, &dry_run);
    assert_true(map_walk_change(walk, &change));
    map_walk_to_rest(walk);
    expect_equal_copies(&dry_run.map, &walk->map);
    cluster_map_release(&dry_run.map);
}

TEST_WITH(test_dry_run__predicts_the_result, map_walk_open, map_walk_close)
{
    struct map_walk *walk = *state;
    grow(walk, 4, 2);
    uint32_t keyspace = walk->map.keyspaces[0].keyspace.id;
    expect_prediction(walk, (struct change){.kind = CHANGE_STRATEGY,
                                            .keyspace = keyspace,
                                            .strategy = STRATEGY_CONSISTENT,
                                            .replication_factor = 3});
    expect_prediction(walk, (struct change){.kind = CHANGE_REMOVE, .node = 4});
}

TEST_WITH(test_dry_run__counts_moves, map_walk_open, map_walk_close)
{
    struct map_walk *walk = *state;
    struct dry_run dry_run = {0};
    grow(walk, 3, 1);
    cluster_map_init(&dry_run.map);
    dry_run_compute(&walk->map, NULL, &dry_run);
    assert_int_equal(dry_run.map.node_count, 4);
    assert_int_equal(dry_run.moves, SLOTS / 4);
    cluster_map_release(&dry_run.map);
    cluster_map_init(&dry_run.map);
    dry_run_compute(&walk->map, &(struct change){.kind = CHANGE_FAIL, .node = 2}, &dry_run);
    assert_int_equal(dry_run.moves, 0);
    struct tolerance tolerance;
    tolerance_of(&dry_run.map, &dry_run.map.keyspaces[0], &tolerance);
    assert_false(tolerance_is_served(&tolerance));
    assert_int_equal(tolerance.awaited, node_bit(2));
    cluster_map_release(&dry_run.map);
}
