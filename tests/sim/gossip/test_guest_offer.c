#include "core/causal/origin_range.h"
#include "guest_bench.h"
#include "sim/gossip/guest_probe.h"
#include "testing.h"

enum { ANNA = 2, FORMER_SPACE = 77, QUOTA = 3 };

struct scene {
    struct guest_world *world;
    struct guest_machine *anna;
    struct space *space; // the first member's
};

static struct scene open_scene(void)
{
    struct guest_limits limits = guest_limits_default();
    limits.operations = QUOTA;
    struct scene scene = {.world = guest_bench_new(&limits)};
    scene.anna = guest_bench_invite(scene.world, ANNA, CHANNEL_ROLE_WRITE);
    scene.space = guest_world_space(scene.world->machines);
    return scene;
}

// Offers a put of Anna's to the first member, and returns the outcome.
static uint64_t offer(const struct scene *scene, uint8_t note, struct operation put)
{
    uint8_t key[GUEST_WORLD_KEY_BYTES];
    struct guest_message reply;
    struct guest_probe probe;
    struct buf bytes;
    buf_init(&bytes, OPERATION_BYTES_MAX);
    put.key = guest_world_key(scene->world, ANNA, note, key);
    guest_probe_append_operation(&bytes, put, put.value, &scene->world->persons[ANNA].secret);
    struct guest_message request = {
        .kind = GUEST_OFFER,
        .offer = {.space = scene->space->id, .former = put.space, .operations = buf_slice(&bytes)}};
    guest_probe_open(&probe, scene->world, &scene->anna->guest_config.self, scene->world->machines);
    assert_true(guest_probe_ask(&probe, &request, &reply));
    guest_probe_close(&probe);
    buf_release(&bytes);
    return reply.done.outcome;
}

static struct operation lost_put(uint64_t space, uint64_t sequence)
{
    return (struct operation){.space = space,
                              .dot = {origin_of_person(ANNA, 1), sequence},
                              .value = slice_of_text("lost")};
}

TEST(test_guest_offer__a_copy_that_is_offered_back_does_not_delete_itself)
{
    struct scene scene = open_scene();
    struct operation put = lost_put(scene.space->id, 1);
    enum operation_form form;
    put.context = (struct context){.count = 1, .entries = {{.origin = 5, .sequence = 5}}};
    assert_int_equal(offer(&scene, 0, put), GUEST_ACCEPTED);
    assert_int_equal(space_find_dot(scene.space, (struct dot){scene.space->origin, 1}, &put, &form),
                     ERR_OK);
    assert_int_equal(offer(&scene, 0, put), GUEST_ACCEPTED);
    assert_int_equal(scene.space->digests.total.count, 1);
    guest_bench_free(scene.world);
}

TEST(test_guest_offer__a_note_deleted_after_the_restore_stays_deleted_beyond_the_retention)
{
    struct scene scene = open_scene();
    assert_int_equal(offer(&scene, 0, lost_put(FORMER_SPACE, 1)), GUEST_ACCEPTED);
    guest_bench_write(scene.world, scene.world->machines, ANNA, 0, "");
    guest_bench_run(scene.world, 40);
    assert_true(knowledge_contains(&scene.space->horizon, &scene.space->known));
    for (uint64_t sequence = 1; sequence <= 2; sequence++)
        assert_int_equal(offer(&scene, 0, lost_put(FORMER_SPACE, sequence)), GUEST_ACCEPTED);
    assert_int_equal(scene.space->digests.total.count, 0);
    guest_bench_free(scene.world);
}

TEST(test_guest_offer__copies_have_a_quota)
{
    struct scene scene = open_scene();
    for (unsigned note = 0; note <= QUOTA; note++)
        assert_int_equal(offer(&scene, (uint8_t)note, lost_put(FORMER_SPACE, 1 + note)),
                         note < QUOTA ? GUEST_ACCEPTED : GUEST_OVER_QUOTA);
    assert_int_equal(scene.space->digests.total.count, QUOTA);
    guest_bench_free(scene.world);
}
