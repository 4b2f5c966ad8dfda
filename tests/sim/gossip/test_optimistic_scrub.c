// A member repairs a list of versions that fails its checksum (rule R17).
#include "guest_bench.h"

#include "core/space/space_store.h"
#include "sim/gossip/device_oracle.h"
#include "testing.h"

enum { STEP_US = 1000, STEPS_MAX = 120 * 1000 };

static bool ignore_version(void *context, const struct space_version *version)
{
    (void)context;
    (void)version;
    return false;
}

// The primary decides writes whenever its replica is undamaged, and would sell the seat again.
TEST(test_optimistic_scrub__a_sold_seat_is_never_free_in_an_undamaged_replica)
{
    const struct guest_limits limits = guest_limits_default();
    struct guest_world *world = guest_bench_new(&limits);
    struct guest_machine *member = world->machines;
    (void)guest_world_add_keyspace(world, DEVICE_SEATS, true);
    const struct request put = {.kind = REQUEST_PUT,
                                .keyspace = guest_machine_family(member, DEVICE_SEATS),
                                .key = slice_of_text("12A")};
    assert_int_equal(guest_machine_ask(member, &put, NULL, NULL), ERR_OK);
    guest_bench_run(world, 10);
    struct space *seats = device_oracle_space(member, DEVICE_SEATS);
    struct space_key name;
    space_key_versions(&name, seats->id, slot_of_key(put.key), put.key);
    store_sim_corrupt(member->data, STORE_VERSIONS, space_key_slice(&name));
    enum err error = space_read(seats, put.key, SPACE_STABLE, ignore_version, NULL);
    assert_int_equal(error, ERR_CORRUPT);
    for (unsigned i = 0; i < STEPS_MAX && error != ERR_OK; i++) {
        guest_world_run(world, STEP_US);
        error = space_read(seats, put.key, SPACE_STABLE, ignore_version, NULL);
        assert_true(error != ERR_NOT_FOUND || seats->damaged);
    }
    assert_int_equal(error, ERR_OK);
    guest_bench_free(world);
}
