#include "core/map/auto_minimum.h"
#include "map_fixture.h"
#include "testing.h"

static struct cluster_map map;
static struct map_keyspace *const keyspace = &map.keyspaces[0];

static int begin(void **state)
{
    struct replica_set set = fixture_settled(fixture_nodes(3));
    (void)state;
    cluster_map_init(&map);
    fixture_map(&map, 3, 3);
    fixture_add_keyspace(&map, &set);
    keyspace->keyspace.strategy = STRATEGY_FULL;
    keyspace_set_minimum(&keyspace->keyspace, MIN_IN_SYNC_AUTO);
    return 0;
}

static int end(void **state)
{
    (void)state;
    cluster_map_release(&map);
    return 0;
}

static unsigned minimum(void)
{
    (void)auto_minimum_update(&map);
    assert_false(auto_minimum_update(&map));
    return keyspace->keyspace.min_in_sync;
}

TEST_WITH(test_auto_minimum__rises_only_when_two_copies_are_in_sync, begin, end)
{
    keyspace->sets[0].in_sync = node_bit(1);
    assert_int_equal(minimum(), 1);
    keyspace->sets[0].in_sync = node_bit(1) | node_bit(3);
    assert_int_equal(minimum(), 2);
}

TEST_WITH(test_auto_minimum__failures_do_not_lower_it, begin, end)
{
    assert_int_equal(minimum(), 2);
    map.nodes[1].state = map.nodes[2].state = NODE_DOWN;
    map.nodes[1].replaced = true;
    keyspace->sets[0].in_sync = node_bit(1);
    assert_int_equal(minimum(), 2);
}

TEST_WITH(test_auto_minimum__needs_three_members_and_full_replication_before_0_8, begin, end)
{
    map.nodes[2].state = NODE_FAILED;
    assert_int_equal(minimum(), 1);
    map.nodes[2].state = NODE_UP;
    assert_int_equal(minimum(), 2);
    map.nodes[2].leaving = true;
    assert_int_equal(minimum(), 1);
    map.nodes[2].leaving = false;
    assert_int_equal(minimum(), 2);
    keyspace->keyspace.strategy = STRATEGY_CONSISTENT;
    assert_int_equal(minimum(), 1);
}

TEST_WITH(test_auto_minimum__an_explicit_value_stays, begin, end)
{
    keyspace_set_minimum(&keyspace->keyspace, 1);
    assert_int_equal(minimum(), 1);
}
