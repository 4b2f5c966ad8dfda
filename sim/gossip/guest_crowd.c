#include "sim/gossip/guest_crowd.h"

#include "base/check.h"
#include "sim/gossip/guest_world.h"

#include <stdlib.h>

enum {
    DEVICES_PER_PERSON = 4,
    GUEST_CROWD_WRITERS = 10,
    DELAY_US_MAX = 50 * 1000,
    STEP_MS = 100,
    GUEST_CROWD_SETTLING_S = 10,
    IDLE_S = 120,
    DAY_S = 24 * 3600,
    // The bytes on the wire in addition to the messages themselves.
    MESSAGE_BYTES = 125,
    HANDSHAKE_BYTES = 3500,
    FAILURE_BYTES = 130
};

static void invite(struct guest_world *world, uint32_t guests)
{
    for (uint32_t i = 0; i < guests; i++) {
        uint32_t person = 1 + i / DEVICES_PER_PERSON;
        struct guest_machine *guest = guest_world_add_guest(world, person);
        if (i % DEVICES_PER_PERSON == 0)
            CHECK(guest_world_grant(world, GUEST_WORLD_CHANNEL, person, CHANNEL_ROLE_WRITE));
        CHECK(guest_world_set_device(world, GUEST_WORLD_CHANNEL, guest, true));
    }
    guest_world_run(world, GUEST_CROWD_SETTLING_S * GUEST_WORLD_SECOND_US);
}

// The guests start with a copy of the first one's data. Most of the run would otherwise be spent on
// verifying the same access records once per guest.
static void start_guests(struct guest_world *world)
{
    struct guest_machine *first = &world->machines[world->member_count];
    struct pairs data[STORE_TABLE_COUNT];
    guest_machine_start(first);
    guest_world_run(world, GUEST_CROWD_SETTLING_S * GUEST_WORLD_SECOND_US);
    store_sim_copy(first->data, data);
    for (uint32_t i = world->member_count + 1; i < world->machine_count; i++) {
        store_sim_put_back(world->machines[i].data, data);
        guest_machine_start(&world->machines[i]);
        guest_world_run(world, DELAY_US_MAX);
    }
    for (unsigned i = 0; i < STORE_TABLE_COUNT; i++)
        pairs_release(&data[i]);
}

static bool guests_agree(const struct guest_world *world)
{
    const struct space *first = guest_world_space(&world->machines[world->member_count]);
    for (uint32_t i = world->member_count; i < world->machine_count; i++)
        if (!digest_equal(&guest_world_space(&world->machines[i])->digests.total,
                          &first->digests.total))
            return false;
    return true;
}

static uint64_t measure_spread_ms(struct guest_world *world)
{
    uint32_t guests = world->machine_count - world->member_count;
    uint64_t spread_ms = 0;
    for (unsigned i = 0; i < GUEST_CROWD_WRITERS; i++) {
        struct guest_machine *guest =
            &world->machines[world->member_count + rng_below(&world->rng, guests)];
        CHECK(guest_world_write(world, guest, GUEST_WORLD_CHANNEL, guest->guest_config.person,
                                (uint8_t)i, slice_of_text("note")) == ERR_OK);
    }
    for (; !guests_agree(world) && spread_ms <= GUEST_CROWD_SPREAD_MS_MAX; spread_ms += STEP_MS)
        guest_world_run(world, STEP_MS * 1000);
    return spread_ms;
}

static void measure_idle(struct guest_world *world, struct guest_crowd_phase *out)
{
    for (uint32_t i = world->member_count; i < world->machine_count; i++) {
        struct guest_endpoint *used = &world->machines[i].endpoint;
        used->bytes = used->messages = used->connections = used->failures = 0;
    }
    guest_world_run(world, IDLE_S * GUEST_WORLD_SECOND_US);
    for (uint32_t i = world->member_count; i < world->machine_count; i++) {
        const struct guest_endpoint *used = &world->machines[i].endpoint;
        uint64_t bytes = (used->bytes + used->messages * MESSAGE_BYTES +
                          used->connections * HANDSHAKE_BYTES + used->failures * FAILURE_BYTES) *
                         (DAY_S / IDLE_S);
        out->idle_bytes_mean += bytes / (world->machine_count - world->member_count);
        if (bytes > out->idle_bytes_max)
            out->idle_bytes_max = bytes;
    }
}

static bool run_phase(struct guest_world *world, struct guest_crowd_phase *out)
{
    guest_world_run(world, GUEST_CROWD_SETTLING_S * GUEST_WORLD_SECOND_US);
    *out = (struct guest_crowd_phase){.spread_ms = measure_spread_ms(world)};
    guest_world_run(world, GUEST_CROWD_SETTLING_S * GUEST_WORLD_SECOND_US);
    measure_idle(world, out);
    return out->spread_ms <= GUEST_CROWD_SPREAD_MS_MAX &&
           out->idle_bytes_mean <= GUEST_CROWD_IDLE_BYTES_MAX;
}

bool guest_crowd_run(uint64_t seed, uint32_t guests, struct guest_crowd_result *out)
{
    struct guest_world *world = memory_new(sizeof *world);
    struct guest_limits limits = guest_limits_default();
    CHECK(guests > 0 && guests <= GUEST_CROWD_MAX);
    guest_world_init(world, seed, GUEST_WORLD_MEMBERS, &limits);
    world->links.delay_us_max = DELAY_US_MAX;
    invite(world, guests);
    start_guests(world);
    bool passes = run_phase(world, &out->online);
    for (uint32_t i = 0; i < world->member_count; i++)
        guest_machine_crash(&world->machines[i]);
    passes &= run_phase(world, &out->offline);
    guest_world_release(world);
    free(world);
    return passes;
}
