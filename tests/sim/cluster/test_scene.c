// Scenes of the simulator: all are drawn, the same by the same seed, and can be run.

#include "sim/cluster/scene.h"
#include "testing.h"

#include <string.h>

enum { SEEDS = 500 };

static void draw(struct scene *scene, uint64_t seed)
{
    struct rng rng;
    memset(scene, 0, sizeof *scene);
    rng_init(&rng, seed);
    scene_draw(scene, &rng);
}

TEST(test_scene__every_kind_and_pace_is_drawn)
{
    unsigned kinds[SCENE_KIND_COUNT] = {0};
    unsigned paces[SCENE_PACE_COUNT] = {0};
    for (uint64_t seed = 0; seed < SEEDS; seed++) {
        struct scene scene;
        draw(&scene, seed);
        kinds[scene.kind]++;
        paces[scene.pace] += scene.kind == SCENE_MIXED;
        assert_in_range(scene.keys_least, 1, scene.keys_most);
        assert_true(scene.count_max > 0 && scene.nodes_most >= 3 && scene.operations_times > 0);
        assert_true(!scene.readers || scene.reader_think_us_max > 0);
    }
    for (unsigned i = 0; i < SCENE_KIND_COUNT; i++)
        assert_true(i == SCENE_FAILOVERS ? kinds[i] == 0 : kinds[i] > SEEDS / 50);
    for (unsigned i = 0; i < SCENE_PACE_COUNT; i++)
        assert_true(i == SCENE_PACE_LONG ? paces[i] == 0 : paces[i] > 0);

    // The long pace is a separate choice of a run.
    struct scene idle;
    scene_set_idle_hours(&idle);
    assert_int_equal(idle.pace, SCENE_PACE_LONG);
}

TEST(test_scene__is_repeatable)
{
    struct scene first;
    struct scene second;
    draw(&first, 4);
    draw(&second, 4);
    assert_memory_equal(&first, &second, sizeof first);
}

TEST(test_scene__kinds_have_names)
{
    assert_string_equal(scene_name(SCENE_JOINS), "joins");
    assert_string_equal(scene_name(SCENE_KIND_COUNT), "none");
}
