#include "core/map/voters.h"
#include "map_fixture.h"
#include "testing.h"

#define NODES(...) nodes_of((const node_id[]){__VA_ARGS__, NODE_NONE})

static node_set nodes_of(const node_id *ids)
{
    node_set nodes = 0;
    for (; *ids != NODE_NONE; ids++)
        nodes |= node_bit(*ids);
    return nodes;
}

static node_set choose(unsigned nodes, node_set voters, node_set leaving, node_set able)
{
    struct cluster_map map;
    cluster_map_init(&map);
    fixture_map(&map, nodes, 1);
    map.voters = voters;
    for (unsigned i = 0; i < nodes; i++)
        map.nodes[i].leaving = node_set_has(leaving, map.nodes[i].id);
    node_set chosen = voters_choose(&map, able);
    cluster_map_release(&map);
    return chosen;
}

TEST(test_voters__those_that_can_go_on)
{
    assert_int_equal(choose(3, NODES(1, 2, 3), 0, NODES(1, 2, 3)), NODES(1, 2, 3));
    assert_int_equal(choose(5, NODES(3, 4, 5), 0, fixture_nodes(5)), NODES(1, 2, 3, 4, 5));
    assert_int_equal(choose(9, NODES(3, 8, 9), 0, fixture_nodes(9)), NODES(1, 2, 3, 4, 5, 8, 9));
}

TEST(test_voters__are_odd_and_not_too_many)
{
    for (unsigned nodes = 1; nodes <= NODES_MAX; nodes++) {
        unsigned count = node_set_count(choose(nodes, NODES(1), 0, fixture_nodes(nodes)));
        assert_int_equal(count % 2, 1);
        assert_int_equal(count, nodes >= VOTERS_MAX ? VOTERS_MAX : nodes - (nodes + 1) % 2);
    }
}

TEST(test_voters__no_change_loses_the_quorum)
{
    const node_set all = fixture_nodes(5);
    assert_int_equal(choose(4, NODES(1, 2, 3), NODES(1, 2), NODES(4)), NODES(4));
    assert_int_equal(choose(5, all, NODES(1, 2), NODES(3)), all);
    for (node_set leaving = 0; leaving < all; leaving++) {
        for (node_set able = 0; able <= all; able++) {
            node_set voters = choose(5, NODES(1, 2, 3), leaving, able & ~leaving);
            assert_true((NODES(1, 2, 3) & ~voters) == 0 ||
                        2 * node_set_count(voters & able) > node_set_count(voters));
        }
    }
}

TEST(test_voters__who_cannot_vote_gives_way_to_who_can)
{
    // One that is down keeps its vote while there is no reason to change the number.
    assert_int_equal(choose(4, NODES(1, 2, 3), 0, NODES(1, 3, 4)), NODES(1, 2, 3));
    // When the number falls it is the first to go.
    assert_int_equal(choose(2, NODES(1, 2), 0, NODES(2)), NODES(2));
    // One that leaves is replaced; without another it stays.
    assert_int_equal(choose(4, NODES(1, 2, 3), NODES(2), NODES(1, 3, 4)), NODES(1, 3, 4));
    assert_int_equal(choose(1, NODES(1), NODES(1), 0), NODES(1));
}

TEST(test_voters__only_the_able_begin)
{
    assert_int_equal(choose(5, 0, 0, NODES(4)), NODES(4));
    assert_int_equal(choose(5, 0, 0, NODES(4, 5)), NODES(4));
    assert_int_equal(choose(5, NODES(2), 0, NODES(2, 5)), NODES(2));
    assert_int_equal(choose(5, NODES(2), 0, NODES(2, 4, 5)), NODES(2, 4, 5));
}

// As when one of several new nodes has proven itself before the others.
TEST(test_voters__who_votes_does_not_make_way_for_one_that_begins)
{
    assert_int_equal(choose(4, NODES(2), 0, NODES(1, 2)), NODES(2));
    assert_int_equal(choose(6, NODES(2, 3, 4), 0, NODES(1, 2, 3, 4)), NODES(2, 3, 4));
    assert_int_equal(choose(4, NODES(2), 0, NODES(1, 2, 3)), NODES(1, 2, 3));
}
