// The next map after the restart of a catch-up (rule 64) or of a replica (rule 36).

#include "base/rule.h"
#include "suspect_scene.h"
#include "testing.h"

TEST_WITH(test_next_restarts__a_waiting_target_joins_only_on_request, scene_open, scene_close)
{
    struct scene *scene = *state;
    struct map_keyspace *keyspace = &scene->map.keyspaces[0];
    struct slot_set slots = {0};
    keyspace->sets[0].in_sync = node_bit(A);
    keyspace->sets[0].joining = node_bit(B);
    keyspace->sets[0].join_epoch = scene->map.epoch;
    assert_false(scene_step(scene));
    slot_set_add(&slots, 1);
    wants_add_shrink(&scene->wants, keyspace->keyspace.id, &slots);
    assert_true(scene_step(scene));
    assert_int_equal(scene_set(scene, 0)->joining, node_bit(B));
    assert_int_equal(scene_set(scene, 0)->join_epoch, scene->map.epoch);
    assert_int_equal(scene_set(scene, 1)->joining, node_bit(B) | node_bit(C));
    assert_int_equal(scene_set(scene, 1)->join_epoch, scene->next.epoch);
}

// A new process cannot confirm the map that admits it, and may have lost its disk since it asked.
TEST_WITH(test_next_restarts__no_shrink_relies_on_a_new_process, scene_open, scene_close)
{
    struct scene *scene = *state;
    struct slot_set slots;
    scene->map.nodes[B - 1].state = scene->map.nodes[C - 1].state = NODE_DOWN;
    scene_start_again(scene, A, CLAIM_WHOLE);
    slot_set_fill(&slots);
    wants_add_shrink(&scene->wants, scene->map.keyspaces[0].keyspace.id, &slots);
    assert_true(scene_step(scene));
    assert_int_equal(scene_listed(scene, 0), ABC);
#ifdef BRUSIO_MUTANTS
    rule_broken = RULE_ADMIT_BEFORE_SHRINK;
    assert_true(scene_step(scene));
    assert_int_equal(scene_listed(scene, 0), node_bit(A));
#endif
}
