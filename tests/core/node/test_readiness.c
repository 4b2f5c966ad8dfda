// When a node counts as caught up.

#include "core/node/health/readiness.h"
#include "testing.h"

enum { SELF = 3, FIRST_TWO = 3, FIRST_THREE = 7 };

struct scene {
    struct cluster_map map;
    struct replica_set set;
    struct health health;
    struct watermarks watermarks;
    struct readiness readiness;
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
    scene->map.level = LEVEL_KNOWN;
    scene->readiness = (struct readiness){
        .map = &scene->map, .health = &scene->health, .watermarks = &scene->watermarks};
}

static bool is_catching_up(struct scene *scene, node_id self, bool was_catching_up)
{
    scene->readiness.has_caught_up = !was_catching_up;
    readiness_update(&scene->readiness, self);
    return !scene->readiness.has_caught_up;
}

TEST(test_readiness__a_starting_node_needs_its_slots)
{
    struct scene scene;
    begin(&scene, 3);
    assert_true(is_catching_up(&scene, NODE_NONE, true));
    assert_false(is_catching_up(&scene, SELF, true));
    scene.set.in_sync = FIRST_TWO;
    assert_true(is_catching_up(&scene, SELF, true));
}

TEST(test_readiness__survives_a_rebalance_but_not_an_outage)
{
    struct scene scene;
    begin(&scene, 3);
    scene.set.in_sync = FIRST_TWO;
    assert_false(is_catching_up(&scene, SELF, false));
    scene.map.nodes[SELF - 1].state = NODE_DOWN;
    assert_true(is_catching_up(&scene, SELF, false));
}

TEST(test_readiness__waits_for_a_vote_only_if_it_is_needed)
{
    struct scene scene;
    begin(&scene, 4);
    assert_false(is_catching_up(&scene, 4, true));
    // Node 4 replaces node 1, which is still a voter.
    scene.map.nodes[0].state = NODE_DOWN;
    scene.map.nodes[0].leaving = true;
    assert_true(is_catching_up(&scene, 4, true));
    scene.map.voters = node_bit(2) | node_bit(3) | node_bit(4);
    scene.map.epoch = scene.watermarks.of[2].epoch = 9;
    assert_true(is_catching_up(&scene, 4, true));
    scene.watermarks.of[3].epoch = 9;
    assert_false(is_catching_up(&scene, 4, true));
}

TEST(test_readiness__needs_the_optimistic_data_and_the_first_wins_vote)
{
    for (node_id member = 2; member <= (node_id)SELF; member++) {
        struct scene scene;
        begin(&scene, 3);
        scene.map.optimistic[scene.map.optimistic_count++] =
            (struct optimistic_keyspace){.is_first_wins = true, .primary = 1};
        readiness_update(&scene.readiness, SELF);
        assert_int_equal(readiness_lag(&scene.readiness, member), LAG_OPTIMISTIC);
        scene.health.members[member].status.has_optimistic_data = true;
        assert_int_equal(readiness_lag(&scene.readiness, member), LAG_DECISIONS);
        scene.health.members[1].status.log_voters = FIRST_THREE;
        assert_int_equal(readiness_lag(&scene.readiness, member), LAG_NONE);
    }
}

TEST(test_readiness__waits_for_a_silent_member_until_it_is_marked_as_down)
{
    struct scene scene;
    begin(&scene, 3);
    readiness_update(&scene.readiness, SELF);
    assert_int_equal(readiness_sources(&scene.readiness), FIRST_TWO);
    scene.map.nodes[0].state = NODE_DOWN;
    assert_int_equal(readiness_sources(&scene.readiness), node_bit(2));
    health_on_report(&scene.health, 1, &(struct health_report){.has_slow_disk = true}, 1);
    assert_int_equal(readiness_sources(&scene.readiness), FIRST_TWO);
}
