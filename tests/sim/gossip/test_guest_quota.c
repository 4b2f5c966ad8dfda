#include "guest_bench.h"
#include "testing.h"

#include "core/guest/guest_dots.h"

enum { PERSON = 2, OTHER = 3, LIMIT = 6 };

struct scene {
    struct guest_world *world;
    struct guest_machine *guest;
    struct guest_machine *member;
};

static struct scene open_scene(struct guest_limits limits)
{
    struct guest_world *world = guest_bench_new(&limits);
    return (struct scene){.world = world,
                          .guest = guest_bench_invite(world, PERSON, CHANNEL_ROLE_WRITE),
                          .member = world->machines};
}

static uint64_t send_push(const struct scene *scene, struct slice operations, struct slice claim)
{
    struct guest_message request = {.kind = GUEST_PUSH,
                                    .push = {.space = guest_world_space(scene->member)->id,
                                             .operations = operations,
                                             .claim = claim}};
    struct guest_message reply;
    struct guest_probe probe;
    guest_probe_open(&probe, scene->world, &scene->guest->guest_config.self, scene->member);
    assert_true(guest_probe_ask(&probe, &request, &reply));
    guest_probe_close(&probe);
    return reply.done.outcome;
}

// Uploads a put. `replaced` is the origin whose first operation it supersedes, or 0.
static uint64_t upload(const struct scene *scene, uint64_t origin, uint64_t sequence, uint8_t note,
                       uint64_t replaced)
{
    uint8_t key[GUEST_WORLD_KEY_BYTES];
    struct buf bytes;
    struct operation operation = {.space = guest_world_space(scene->member)->id,
                                  .dot = {origin_of_person(PERSON, origin), sequence},
                                  .key = guest_world_key(scene->world, PERSON, note, key)};
    if (replaced != 0)
        operation.context = (struct context){1, {{origin_of_person(PERSON, replaced), 1}}};
    buf_init(&bytes, GUEST_BATCH_BYTES);
    guest_probe_append_operation(&bytes, operation, slice_of_text("note"),
                                 &scene->world->persons[PERSON].secret);
    uint64_t outcome = send_push(scene, buf_slice(&bytes), slice_of(NULL, 0));
    buf_release(&bytes);
    return outcome;
}

static uint64_t claim(const struct scene *scene, uint64_t origin, struct interval interval)
{
    struct knowledge dots = {0};
    assert_int_equal(knowledge_add_interval(&dots, origin_of_person(PERSON, origin), interval),
                     ERR_OK);
    struct buf bytes = guest_dots_encode(&dots, NULL);
    uint64_t outcome = send_push(scene, slice_of(NULL, 0), buf_slice(&bytes));
    buf_release(&bytes);
    knowledge_release(&dots);
    return outcome;
}

TEST(test_guest_quota__notes_beyond_the_limit_wait_until_the_person_deletes_others)
{
    struct guest_limits limits = guest_limits_default();
    limits.operations = LIMIT;
    struct scene scene = open_scene(limits);
    struct guest_machine *other = guest_bench_invite(scene.world, OTHER, CHANNEL_ROLE_WRITE);
    for (uint8_t note = 0; note < (uint8_t)LIMIT; note++)
        guest_bench_write(scene.world, scene.guest, PERSON, note, "note");
    guest_bench_run(scene.world, 5);
    guest_bench_write(scene.world, scene.guest, PERSON, LIMIT, "one too many");
    guest_bench_write(scene.world, other, OTHER, 0, "unaffected");
    guest_bench_run(scene.world, 15);
    assert_true(guest_bench_shows(scene.world, scene.member, PERSON, LIMIT, ""));
    assert_true(guest_bench_shows(scene.world, scene.guest, PERSON, LIMIT, "one too many"));
    assert_true(guest_bench_shows(scene.world, scene.member, OTHER, 0, "unaffected"));
    guest_bench_write(scene.world, scene.guest, PERSON, 0, "");
    // The guest retries every minute, and the tombstone may still count at its first retry.
    guest_bench_run(scene.world, 130);
    assert_true(guest_bench_shows(scene.world, scene.member, PERSON, 0, ""));
    assert_true(guest_bench_shows(scene.world, scene.member, PERSON, LIMIT, "one too many"));
    guest_bench_free(scene.world);
}

TEST(test_guest_quota__limits_the_bytes)
{
    struct guest_limits limits = guest_limits_default();
    limits.bytes = 500;
    struct scene scene = open_scene(limits);
    assert_int_equal(upload(&scene, 1, 1, 1, 0), GUEST_ACCEPTED);
    assert_int_equal(upload(&scene, 1, 2, 2, 0), GUEST_ACCEPTED);
    assert_int_equal(upload(&scene, 1, 3, 3, 0), GUEST_OVER_QUOTA);
    guest_bench_free(scene.world);
}

TEST(test_guest_quota__limits_origins_intervals_and_sequence_numbers)
{
    struct guest_limits limits = guest_limits_default();
    limits.origins = 2;
    limits.intervals = 3;
    struct scene scene = open_scene(limits);
    assert_int_equal(upload(&scene, 1, 1, 1, 0), GUEST_ACCEPTED);
    assert_int_equal(claim(&scene, 2, (struct interval){1, 1}), GUEST_ACCEPTED);
    assert_int_equal(upload(&scene, 3, 1, 2, 0), GUEST_OVER_QUOTA);
    assert_int_equal(claim(&scene, 3, (struct interval){1, 1}), GUEST_OVER_QUOTA);
    assert_int_equal(upload(&scene, 1, 3, 3, 0), GUEST_ACCEPTED);
    assert_int_equal(upload(&scene, 1, 5, 4, 0), GUEST_OVER_QUOTA);
    assert_int_equal(claim(&scene, 1, (struct interval){7, 7}), GUEST_OVER_QUOTA);
    assert_int_equal(claim(&scene, 1, (struct interval){2, 2}), GUEST_ACCEPTED);
    assert_int_equal(upload(&scene, 1, 5, 4, 0), GUEST_ACCEPTED);
    assert_int_equal(claim(&scene, 1, (struct interval){1, UINT64_C(1) << 32}), GUEST_OVER_QUOTA);
    guest_bench_free(scene.world);
}

TEST(test_guest_quota__a_full_key_accepts_only_what_replaces_a_header)
{
    struct guest_limits limits = guest_limits_default();
    limits.headers_per_key = 2;
    struct scene scene = open_scene(limits);
    assert_int_equal(upload(&scene, 1, 1, 0, 0), GUEST_ACCEPTED);
    assert_int_equal(upload(&scene, 2, 1, 0, 0), GUEST_ACCEPTED);
    guest_bench_run(scene.world, 3);
    assert_int_equal(upload(&scene, 3, 1, 0, 0), GUEST_OVER_QUOTA);
    assert_int_equal(upload(&scene, 3, 1, 0, 1), GUEST_ACCEPTED);
    guest_bench_free(scene.world);
}

TEST(test_guest_quota__no_two_persons_share_a_quota_for_copies)
{
    static struct guest_quotas quotas;
    static struct space space;
    for (uint32_t round = 0; round < 2; round++)
        for (uint32_t i = 0; i < 4 * GUEST_USAGES_MAX; i++) {
            struct signing_key author = {0};
            uint32_t person = i / 2;
            memcpy(&author, &person, sizeof person);
            space.id = i % 2;
            assert_int_equal(guest_quota_copies(&quotas, &space, &author)->operations++, round);
        }
    guest_quotas_release(&quotas);
}
