#include "guest_bench.h"

#include "base/check.h"
#include "testing.h"

#include <stdlib.h>

struct guest_world *guest_bench_new(const struct guest_limits *limits)
{
    struct guest_world *world = memory_new(sizeof *world);
    guest_world_init(world, 1, GUEST_WORLD_MEMBERS, limits);
    return world;
}

void guest_bench_free(struct guest_world *world)
{
    char violation[sizeof world->violation];
    memcpy(violation, world->violation, sizeof violation);
    guest_world_release(world);
    free(world);
    assert_string_equal(violation, "");
}

int guest_bench_open(void **state)
{
    struct guest_limits limits = guest_limits_default();
    *state = guest_bench_new(&limits);
    return 0;
}

int guest_bench_close(void **state)
{
    guest_bench_free(*state);
    return 0;
}

void guest_bench_run(struct guest_world *world, unsigned seconds)
{
    guest_world_run(world, seconds * GUEST_WORLD_SECOND_US);
}

struct guest_machine *guest_bench_invite(struct guest_world *world, uint32_t person,
                                         enum channel_role role)
{
    struct guest_machine *guest = guest_world_add_guest(world, person);
    assert_true(guest_world_grant(world, GUEST_WORLD_CHANNEL, person, role));
    assert_true(guest_world_set_device(world, GUEST_WORLD_CHANNEL, guest, true));
    guest_bench_run(world, 3);
    guest_machine_start(guest);
    guest_bench_run(world, 3);
    assert_non_null(guest_world_space(guest));
    return guest;
}

void guest_bench_write(struct guest_world *world, struct guest_machine *machine, uint32_t person,
                       uint8_t note, const char *text)
{
    assert_int_equal(
        guest_world_write(world, machine, GUEST_WORLD_CHANNEL, person, note, slice_of_text(text)),
        ERR_OK);
}

struct reading {
    struct slice expected;
    bool matches;
};

static bool compare(void *context, const struct space_version *version)
{
    struct reading *reading = context;
    reading->matches = slice_equal(version->value, reading->expected) && version->others == 0;
    return false;
}

bool guest_bench_shows(const struct guest_world *world, const struct guest_machine *machine,
                       uint32_t person, uint8_t note, const char *text)
{
    uint8_t key[GUEST_WORLD_KEY_BYTES];
    struct reading reading = {.expected = slice_of_text(text)};
    enum err error =
        space_read(guest_world_space(machine), guest_world_key(world, person, note, key),
                   SPACE_LATEST, compare, &reading);
    return error == ERR_NOT_FOUND ? text[0] == '\0' : reading.matches;
}
