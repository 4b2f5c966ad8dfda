// A primary can have its learners start over together with a waiting target (rule 64).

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
