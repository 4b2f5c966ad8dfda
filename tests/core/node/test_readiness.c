// When a node counts as caught up.

#include "core/node/readiness.h"
#include "testing.h"

enum { SELF = 3, FIRST_TWO = 3, FIRST_THREE = 7 };

struct scene {
    struct cluster_map map;
    struct replica_set set;
};

// Nodes 1 to 3 are voters and hold all slots.
static void begin(struct scene *scene, uint8_t node_count)
{
    *scene = (struct scene){.map = {.voters = FIRST_THREE, .node_count = node_count},
                            .set = {.in_sync = FIRST_THREE, .target = FIRST_THREE}};
    for (uint8_t i = 0; i < node_count; i++)
        scene->map.nodes[i] = (struct map_node){.id = (node_id)(i + 1), .state = NODE_UP};
    scene->map.keyspace_count = 1;
    scene->map.keyspaces[0] = (struct map_keyspace){.sets = &scene->set, .set_count = 1};
}

TEST(test_readiness__a_starting_node_needs_its_slots)
{
    struct scene scene;
    begin(&scene, 3);
    assert_true(readiness_is_catching_up(&scene.map, NODE_NONE, true));
    assert_false(readiness_is_catching_up(&scene.map, SELF, true));
    scene.set.in_sync = FIRST_TWO;
    assert_true(readiness_is_catching_up(&scene.map, SELF, true));
}

TEST(test_readiness__survives_a_rebalance_but_not_an_outage)
{
    struct scene scene;
    begin(&scene, 3);
    scene.set.in_sync = FIRST_TWO;
    assert_false(readiness_is_catching_up(&scene.map, SELF, false));
    scene.map.nodes[SELF - 1].state = NODE_DOWN;
    assert_true(readiness_is_catching_up(&scene.map, SELF, false));
}

TEST(test_readiness__waits_for_a_vote_only_if_it_is_needed)
{
    struct scene scene;
    begin(&scene, 4);
    assert_false(readiness_is_catching_up(&scene.map, 4, true));
    // Node 4 replaces node 1, which is still a voter.
    scene.map.nodes[0].state = NODE_DOWN;
    scene.map.nodes[0].leaving = true;
    assert_true(readiness_is_catching_up(&scene.map, 4, true));
    scene.map.voters = node_bit(2) | node_bit(3) | node_bit(4);
    assert_false(readiness_is_catching_up(&scene.map, 4, true));
}
