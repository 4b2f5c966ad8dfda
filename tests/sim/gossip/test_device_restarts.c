// Invited devices use baselines (rule R46).
#include "guest_bench.h"

#include "core/causal/baseline_codec.h"
#include "sim/gossip/device_oracle.h"
#include "testing.h"

enum { PERSON = 2, PERIOD = REPLICA_BASELINE_ORIGINS, PERIODS = 6, SYNC_SECONDS_MAX = 60 };

static struct guest_machine *invite(struct guest_world *world)
{
    struct keyspace_grant grant = guest_world_add_keyspace(world, DEVICE_CARTS, false);
    struct guest_machine *device = guest_world_add_guest(world, PERSON);
    assert_true(guest_world_grant(world, grant.channel, PERSON, CHANNEL_ROLE_WRITE));
    assert_true(guest_world_set_device(world, grant.channel, device, true));
    guest_machine_start(device);
    guest_bench_run(world, 10);
    return device;
}

static void write_and_sync(struct guest_world *world, struct guest_machine *device)
{
    const struct request put = {.kind = REQUEST_PUT,
                                .keyspace = guest_machine_family(device, DEVICE_CARTS),
                                .key = slice_of_text("cart")};
    assert_int_equal(guest_machine_ask(device, &put, NULL, NULL), ERR_OK);
    const struct space *space = device_oracle_space(device, DEVICE_CARTS);
    for (unsigned i = 0; i < SYNC_SECONDS_MAX && !knowledge_contains(&space->stable, &space->known);
         i++)
        guest_bench_run(world, 1);
    assert_true(knowledge_contains(&space->stable, &space->known));
}

// Returns the bytes that were sent.
static uint64_t run_period(struct guest_world *world, struct guest_machine *device)
{
    uint64_t before = world->links.bytes;
    for (unsigned i = 0; i < PERIOD; i++) {
        guest_machine_crash(device);
        guest_machine_start(device);
        guest_bench_run(world, 1);
        write_and_sync(world, device);
    }
    return world->links.bytes - before;
}

TEST(test_device_restarts__do_not_increase_the_traffic)
{
    const struct guest_limits limits = guest_limits_default();
    struct guest_world *world = guest_bench_new(&limits);
    struct guest_machine *device = invite(world);
    uint64_t bytes[PERIODS];
    for (unsigned i = 0; i < PERIODS; i++)
        bytes[i] = run_period(world, device);
    assert_in_range(bytes[PERIODS - 1], 1, bytes[1] * 5 / 4);
    guest_bench_free(world);
}

TEST(test_device_restarts__a_baseline_that_the_members_lack_does_not_stop_the_sync)
{
    const struct guest_limits limits = guest_limits_default();
    struct guest_world *world = guest_bench_new(&limits);
    struct guest_machine *device = invite(world);
    write_and_sync(world, device);
    struct space *space = device_oracle_space(device, DEVICE_CARTS);
    assert_true(baseline_extend(&space->known));
    baseline_assign(&space->baseline, space->known.baseline);
    write_and_sync(world, device);
    guest_bench_free(world);
}
