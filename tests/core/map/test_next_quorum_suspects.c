// Which suspects stay in sync (rules 28 and 83), and which copies are set aside (rule 93).

#include "broken_rule.h"
#include "core/map/suspects.h"
#include "suspect_scene.h"
#include "testing.h"

enum { E = 5, LONE_SLOT = 9 };

static void use_quorum(struct scene *scene)
{
    for (unsigned i = 0; i < scene->map.node_count; i++)
        scene->map.nodes[i].uses_quorum = true;
}

static void tell_intact(struct scene *scene, node_id id, uint64_t counter, uint8_t lag_limit)
{
    teller_fill(&scene->teller, counter);
    scene->teller.lag_limit = lag_limit;
    scene_start_again(scene, id, CLAIM_SYNCED);
    teller_tell_all(&scene->teller, &scene->prefixes, &scene->map, id, SCENE_AGAIN);
}

TEST_WITH(test_next_quorum_suspects__all_complete_replicas_stay, scene_open, scene_close)
{
    struct scene *scene = *state;
    use_quorum(scene);
    tell_intact(scene, A, 12, 1);
    tell_intact(scene, B, 10, 1);
    tell_intact(scene, C, 11, 1);
    assert_true(scene_step(scene));
    assert_int_equal(scene_listed(scene, 0), NODE_SET(A, C));
    prefixes_release(&scene->prefixes);
    for (node_id id = A; id <= (node_id)C; id++)
        tell_intact(scene, id, 10, 1);
    assert_true(scene_step(scene));
    assert_int_equal(scene_listed(scene, 0), ABC);
}

TEST_WITH(test_next_quorum_suspects__two_suspects_stay_beside_the_only_holder, scene_open,
          scene_close)
{
    struct scene *scene = *state;
    use_quorum(scene);
    tell_intact(scene, B, 10, 1);
    scene->wants.starting = node_bit(C);
    scene->wants.spared = NODE_SET(B, C);
    assert_false(scene_step(scene));
    tell_intact(scene, C, 10, 1);
    scene->wants.starting = 0;
    assert_true(scene_step(scene));
    assert_int_equal(scene_listed(scene, 0), ABC);
}

static struct scene *open_scene;

// With `--durability interval`, equal versions can hide a lost delete.
static bool keeps_a_different_copy(void)
{
    struct scene *scene = open_scene;
    prefixes_release(&scene->prefixes);
    teller_fill(&scene->teller, 10);
    for (node_id id = A; id <= (node_id)C; id++) {
        scene->teller.digest = id == C ? 8 : 7;
        scene_tell(scene, id);
    }
    assert_true(scene_step(scene));
    assert_int_equal(scene_listed(scene, 0) & NODE_SET(A, B), NODE_SET(A, B));
    return scene_listed(scene, 0) == ABC;
}

TEST_WITH(test_next_quorum_suspects__equal_digests_stay, scene_open, scene_close)
{
    open_scene = *state;
    use_quorum(open_scene);
    assert_false(keeps_a_different_copy());
    (void)broken_rule_goes_wrong(RULE_EQUAL_COPIES, keeps_a_different_copy);
}

// Five nodes have lost power, and A, B and C return. One slot is only on C, D and E.
static void return_three_of_five(struct scene *scene)
{
    scene_hold_all(scene, E);
    use_quorum(scene);
    scene_set_list(scene, LONE_SLOT, node_bit(C) | NODE_SET(D, E));
    scene->wants.missing = scene->wants.lapsed = NODE_SET(D, E);
    scene->wants.spared = fixture_nodes(E);
    for (node_id id = A; id <= (node_id)C; id++)
        tell_intact(scene, id, 10, 1);
}

static bool blocks_other_shards(void)
{
    return !scene_step(open_scene) || scene_named(open_scene) != ABC;
}

TEST_WITH(test_next_quorum_suspects__a_shard_without_replicas_blocks_no_other, scene_open,
          scene_close)
{
    struct scene *scene = open_scene = *state;
    return_three_of_five(scene);
    assert_int_equal(suspects_blockers(&scene->map, &scene->wants, 0), NODE_SET(D, E));
    scene->wants.fate.down = NODE_SET(D, E);
    (void)broken_rule_goes_wrong(RULE_SET_ASIDE, blocks_other_shards);
    assert_false(blocks_other_shards());
    assert_int_equal(scene_listed(scene, 0), ABC);
    assert_int_equal(scene_listed(scene, LONE_SLOT), NODE_SET(D, E));
    assert_int_equal(scene_set(scene, LONE_SLOT)->aside, node_bit(C));
    assert_int_equal(scene_set(scene, LONE_SLOT)->primary, NODE_NONE);
}

TEST_WITH(test_next_quorum_suspects__a_copy_that_was_set_aside_is_compared_later, scene_open,
          scene_close)
{
    struct scene *scene = *state;
    return_three_of_five(scene);
    scene->wants.fate.down = NODE_SET(D, E);
    assert_true(scene_step(scene));
    scene_go_on(scene);
    wants_clear(&scene->wants);
    scene->wants.prefixes = &scene->prefixes;
    tell_intact(scene, D, 9, 1);
    assert_true(scene_step(scene));
    assert_int_equal(scene_listed(scene, LONE_SLOT), node_bit(C));
    assert_int_equal(scene_set(scene, LONE_SLOT)->aside, 0);
}
