#include "core/fitness/stuck_reports.h"
#include "broken_rule.h"
#include "map_fixture.h"
#include "testing.h"

enum { PRIMARY = 1, SECOND_US = 1000 * 1000 };

static struct cluster_map map;
static struct health health;
static struct stuck_reports reports;
static uint64_t now_us;

static int begin(void **state)
{
    struct replica_set set = fixture_settled(fixture_nodes(3));
    (void)state;
    cluster_map_init(&map);
    fixture_map(&map, 3, 3);
    fixture_add_keyspace(&map, &set);
    map.level = LEVEL_OLDEST;
    health = (struct health){0};
    health_on_map(&health, &map);
    reports = (struct stuck_reports){0};
    now_us = 100 * SECOND_US;
    return 0;
}

static int end(void **state)
{
    cluster_map_release(&map);
    return broken_rule_mend(state);
}

static struct stuck_verdict report(node_set stuck)
{
    node_set stuck_by[NODES_MAX + 1] = {0};
    for (node_id id = node_set_first(stuck); id != NODE_NONE; id = node_set_after(stuck, id))
        stuck_by[id] = node_bit(PRIMARY);
    return stuck_reports_choose(&reports, stuck_by, &health, &map, now_us);
}

static void mark_down(node_id id, enum down_reason reason)
{
    map.nodes[id - 1].state = NODE_DOWN;
    map.nodes[id - 1].down_reason = reason;
}

TEST_WITH(test_stuck_reports__one_reported_follower_is_marked_as_down, begin, end)
{
    assert_int_equal(report(0).nodes, 0);
    assert_int_equal(report(node_bit(3)).nodes, node_bit(3));
    assert_int_equal(report(node_bit(3)).reason, DOWN_STUCK);
}

TEST_WITH(test_stuck_reports__a_primary_that_reports_both_followers_is_replaced, begin, end)
{
    struct stuck_verdict chosen = report(node_bit(2) | node_bit(3));
    assert_int_equal(chosen.nodes, node_bit(PRIMARY));
    assert_int_equal(chosen.reason, DOWN_CANNOT_REPLICATE);
}

TEST_WITH(test_stuck_reports__a_report_counts_for_a_while_in_later_maps, begin, end)
{
    assert_int_equal(report(node_bit(3)).nodes, node_bit(3));
    mark_down(3, DOWN_STUCK);
    struct stuck_reports first = reports;
    now_us += 5 * SECOND_US;
    assert_int_equal(report(node_bit(2)).nodes, node_bit(PRIMARY));
    reports = first;
    now_us += 60 * SECOND_US;
    assert_int_equal(report(node_bit(2)).nodes, node_bit(2));
}

TEST_WITH(test_stuck_reports__a_follower_that_has_failed_is_not_blamed_on_the_primary, begin, end)
{
    assert_int_equal(report(node_bit(3)).nodes, node_bit(3));
    mark_down(3, DOWN_SILENT);
    assert_int_equal(report(node_bit(2)).nodes, node_bit(2));
    mark_down(3, DOWN_STUCK);
    stuck_reports_forget(&reports, 3);
    assert_int_equal(report(node_bit(2)).nodes, node_bit(2));
}

TEST_WITH(test_stuck_reports__the_only_in_sync_replica_is_not_replaced, begin, end)
{
    map.keyspaces[0].sets[0].in_sync = node_bit(PRIMARY);
    map.keyspaces[0].sets[0].joining = node_bit(2) | node_bit(3);
    assert_int_equal(report(node_bit(2) | node_bit(3)).nodes, node_bit(3));
}

static void let_node_3_catch_up(void)
{
    map.keyspaces[0].keyspace.min_in_sync = 1;
    map.keyspaces[0].sets[0].in_sync = node_bit(PRIMARY) | node_bit(2);
    map.keyspaces[0].sets[0].joining = node_bit(3);
}

TEST_WITH(test_stuck_reports__a_learner_can_save_the_last_follower, begin, end)
{
    let_node_3_catch_up();
    assert_int_equal(report(node_bit(2)).nodes, 0);
    now_us += 2 * SECOND_US;
    assert_int_equal(report(node_bit(2)).nodes, 0);
    assert_int_equal(report(node_bit(2) | node_bit(3)).nodes, node_bit(PRIMARY));
}

TEST_WITH(test_stuck_reports__the_wait_for_a_learner_is_bounded, begin, end)
{
    let_node_3_catch_up();
    assert_int_equal(report(node_bit(2)).nodes, 0);
    now_us += 3 * SECOND_US;
    assert_int_equal(report(node_bit(2)).nodes, node_bit(2));
}

TEST_WITH(test_stuck_reports__no_learner_is_awaited_if_the_follower_stays_in_sync, begin, end)
{
    let_node_3_catch_up();
    map.keyspaces[0].keyspace.min_in_sync = 2;
    assert_int_equal(report(node_bit(2)).nodes, node_bit(2));
}

TEST_WITH(test_stuck_reports__a_minority_is_marked_as_down_together, begin, end)
{
    struct replica_set set = fixture_settled(fixture_nodes(5));
    cluster_map_release(&map);
    fixture_map(&map, 5, 5);
    fixture_add_keyspace(&map, &set);
    assert_int_equal(report(node_bit(2) | node_bit(4)).nodes, node_bit(2) | node_bit(4));
}

// In a cluster of five, the nodes 1 and 2 both report the members in `stuck`, except themselves.
static struct stuck_verdict report_from_two_primaries(node_set stuck)
{
    struct replica_set set = fixture_settled(fixture_nodes(5));
    node_set stuck_by[NODES_MAX + 1] = {0};
    cluster_map_release(&map);
    fixture_map(&map, 5, 5);
    fixture_add_keyspace(&map, &set);
    for (node_id id = node_set_first(stuck); id != NODE_NONE; id = node_set_after(stuck, id))
        stuck_by[id] = fixture_nodes(2) & ~node_bit(id);
    return stuck_reports_choose(&reports, stuck_by, &health, &map, now_us);
}

TEST_WITH(test_stuck_reports__two_faulty_primaries_do_not_confirm_each_other, begin, end)
{
    struct stuck_verdict chosen = report_from_two_primaries(fixture_nodes(5));
    assert_int_equal(chosen.nodes, node_bit(PRIMARY));
    assert_int_equal(chosen.reason, DOWN_CANNOT_REPLICATE);
}

// Node 1 is blamed and replaced by node 2, which reports the same healthy replicas.
static bool a_replaced_primary_confirms_a_report(void)
{
    node_set stuck_by[NODES_MAX + 1] = {0};
    reports = (struct stuck_reports){0};
    assert_int_equal(report_from_two_primaries(0).nodes, 0);
    assert_int_equal(report(fixture_nodes(5) & ~node_bit(PRIMARY)).nodes, node_bit(PRIMARY));
    mark_down(PRIMARY, DOWN_CANNOT_REPLICATE);
    map.keyspaces[0].sets[0].primary = 2;
    stuck_by[3] = stuck_by[4] = stuck_by[5] = node_bit(2);
    node_set while_down = stuck_reports_choose(&reports, stuck_by, &health, &map, now_us).nodes;
    map.nodes[PRIMARY - 1].state = NODE_UP;
    node_set after_return = stuck_reports_choose(&reports, stuck_by, &health, &map, now_us).nodes;
    return while_down != node_bit(2) || after_return != node_bit(2);
}

TEST_WITH(test_stuck_reports__a_replaced_primary_confirms_no_report, begin, end)
{
    assert_false(a_replaced_primary_confirms_a_report());
    broken_rule_goes_wrong(RULE_REFUTE_REPORTS, a_replaced_primary_confirms_a_report);
}

TEST_WITH(test_stuck_reports__primaries_that_reach_each_other_confirm_a_report, begin, end)
{
    struct stuck_verdict chosen = report_from_two_primaries(fixture_nodes(5) & ~fixture_nodes(2));
    assert_int_equal(chosen.nodes, node_bit(5));
    assert_int_equal(chosen.reason, DOWN_STUCK);
}
