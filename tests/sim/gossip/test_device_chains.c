// An offline device sells from one stock key, and uploads the chain of transactions (rule R49).
#include "guest_bench.h"

#include "core/causal/origin_range.h"
#include "core/guest/guest_backlog.h"
#include "core/space/outcome.h"
#include "model/conditional_codec.h"
#include "sim/gossip/device_oracle.h"
#include "sim/gossip/guest_probe.h"
#include "testing.h"

#include <stdlib.h>

enum { PERSON = 2, SALES = 600, SALES_PER_RUN = 200, SYNC_SECONDS_MAX = 10, SALE_BYTES_MAX = 1000 };

static void sell(struct guest_machine *device, unsigned receipt)
{
    struct conditional_step put = {.kind = STEP_PUT, .key = slice_of(&receipt, sizeof receipt)};
    struct buf steps;
    conditional_begin(&steps, (struct operation_id){0});
    conditional_append(&steps, &put);
    put.key = slice_of_text("stock");
    conditional_append(&steps, &put);
    const struct request request =
        conditional_request(guest_machine_family(device, DEVICE_SEATS), buf_slice(&steps));
    assert_int_equal(guest_machine_ask(device, &request, NULL, NULL), ERR_OK);
    buf_release(&steps);
}

static bool ignore_version(void *context, const struct space_version *version)
{
    (void)context;
    (void)version;
    return false;
}

static bool is_final(struct guest_machine *device, unsigned receipt)
{
    return space_read(device_oracle_space(device, DEVICE_SEATS), slice_of(&receipt, sizeof receipt),
                      SPACE_STABLE, ignore_version, NULL) == ERR_OK;
}

// Returns a device that has synchronized once, and is offline.
static struct guest_machine *add_till(struct guest_world *world)
{
    struct keyspace_grant grant = guest_world_add_keyspace(world, DEVICE_SEATS, true);
    struct guest_machine *device = guest_world_add_guest(world, PERSON);
    assert_true(guest_world_grant(world, grant.channel, PERSON, CHANNEL_ROLE_WRITE));
    assert_true(guest_world_set_device(world, grant.channel, device, true));
    guest_machine_start(device);
    guest_bench_run(world, 10);
    guest_world_set_side(world, device, 1);
    return device;
}

TEST(test_device_chains__each_sale_is_uploaded_once_and_without_waiting_for_gossip)
{
    const struct guest_limits limits = guest_limits_default();
    struct guest_world *world = guest_bench_new(&limits);
    struct guest_machine *device = add_till(world);
    for (unsigned receipt = 1; receipt <= SALES; receipt++) {
        sell(device, receipt);
        if (receipt % SALES_PER_RUN != 0)
            continue;
        guest_machine_crash(device);
        guest_machine_start(device);
        guest_bench_run(world, 1);
    }
    uint64_t before = world->links.bytes;
    // The device reaches only a member that is not the primary, and the members stay connected.
    world->machines[GUEST_WORLD_MEMBERS - 1].endpoint.side = 1;
    guest_links_update(&world->links);
    for (unsigned i = 0; i < SYNC_SECONDS_MAX && !is_final(device, SALES); i++)
        guest_bench_run(world, 1);
    for (unsigned receipt = 1; receipt <= SALES; receipt++)
        assert_true(is_final(device, receipt));
    assert_in_range((world->links.bytes - before) / SALES, 1, SALE_BYTES_MAX);
    guest_bench_free(world);
}

TEST(test_device_chains__a_device_with_a_full_disk_uploads_its_queue)
{
    enum { QUEUED_SALES = 4 * FIRST_WINS_DEVICE_WINDOW };
    const struct guest_limits limits = guest_limits_default();
    struct guest_world *world = guest_bench_new(&limits);
    struct guest_machine *device = add_till(world);
    for (unsigned receipt = 1; receipt <= QUEUED_SALES; receipt++)
        sell(device, receipt);
    uint64_t origin = device_oracle_space(device, DEVICE_SEATS)->origin;
    store_sim_set_room(device->data, STORE_ROOM_LOW);
    guest_bench_run(world, 2);
    guest_world_set_side(world, device, 0);
    guest_bench_run(world, SYNC_SECONDS_MAX);
    assert_true(is_final(world->machines, QUEUED_SALES));
    store_sim_set_room(device->data, STORE_ROOM_PLENTY);
    for (unsigned i = 0;
         i < 120 && device_oracle_space(device, DEVICE_SEATS)->queue.writes.count > 0; i++)
        guest_bench_run(world, 1);
    assert_true(is_final(device, QUEUED_SALES));
    assert_int_equal(device_oracle_space(device, DEVICE_SEATS)->queue.writes.count, 0);
    assert_int_equal(device_oracle_space(device, DEVICE_SEATS)->origin, origin);
    guest_bench_free(world);
}

TEST(test_device_chains__a_long_round_trip_does_not_limit_the_rate)
{
    enum { SALES_PER_SECOND_MIN = 100, FIRST_SALE_SECONDS_MAX = 120 };
    const struct guest_limits limits = guest_limits_default();
    struct guest_world *world = guest_bench_new(&limits);
    struct guest_machine *device = add_till(world);
    for (unsigned receipt = 1; receipt <= SALES; receipt++)
        sell(device, receipt);
    device->endpoint.line = (struct guest_line){.bytes_per_s = 1250000, .round_trip_us = 600000};
    guest_world_set_side(world, device, 0);
    for (unsigned i = 0; i < FIRST_SALE_SECONDS_MAX && !is_final(world->machines, 1); i++)
        guest_bench_run(world, 1);
    guest_bench_run(world, SALES / SALES_PER_SECOND_MIN);
    assert_true(is_final(world->machines, SALES));
    guest_bench_free(world);
}

// Sends a write with a quarter of a backlog's bytes, and returns the reply's outcome.
static uint64_t send_ahead(struct guest_probe *probe, uint64_t space, uint64_t sequence)
{
    enum { VALUE_BYTES = GUEST_BACKLOG_BYTES_MAX / 4 };
    uint8_t *value = memory_zeroed(1, VALUE_BYTES);
    uint64_t origin = origin_of_person(PERSON, 1);
    struct operation write = {.space = space,
                              .dot = {origin, sequence},
                              .counter = sequence,
                              .key = slice_of_text("stock"),
                              .role = OPERATION_TENTATIVE,
                              .version = {sequence, origin}};
    struct guest_message reply;
    struct buf bytes;
    operation_set_value(&write, slice_of(value, VALUE_BYTES));
    buf_init(&bytes, OPERATION_BYTES_MAX);
    operation_encode(&bytes, &write, OPERATION_PUT);
    const struct guest_message request = {.kind = GUEST_QUEUE, .queue = {space, buf_slice(&bytes)}};
    assert_true(guest_probe_ask(probe, &request, &reply));
    buf_release(&bytes);
    // The member advances its backlogs only at a tick.
    guest_world_run(probe->world, 2 * GUEST_TICK_US_MIN);
    free(value);
    return reply.done.outcome;
}

TEST(test_device_chains__a_member_bounds_the_backlog_of_undecided_writes_and_drops_it)
{
    const struct guest_limits limits = guest_limits_default();
    struct guest_world *world = guest_bench_new(&limits);
    struct guest_machine *device = add_till(world);
    const struct space *seats = device_oracle_space(world->machines, DEVICE_SEATS);
    struct guest_probe probe;
    uint64_t sent = 0;
    // A member without a quorum decides nothing.
    for (uint32_t i = 1; i < GUEST_WORLD_MEMBERS; i++)
        guest_machine_crash(&world->machines[i]);
    guest_probe_open(&probe, world, &device->guest_config.self, world->machines);
    while (sent < 2 * FIRST_WINS_DEVICE_WINDOW &&
           send_ahead(&probe, seats->id, sent + 1) == GUEST_ACCEPTED)
        sent++;
    assert_int_equal(knowledge_greatest(&seats->known, origin_of_person(PERSON, 1)),
                     FIRST_WINS_DEVICE_WINDOW);
    assert_int_equal(sent, FIRST_WINS_DEVICE_WINDOW + 3);
    guest_probe_close(&probe);
    guest_world_run(world, GUEST_BACKLOG_IDLE_US + GUEST_WORLD_SECOND_US);
    guest_probe_open(&probe, world, &device->guest_config.self, world->machines);
    assert_int_equal(send_ahead(&probe, seats->id, sent + 1), GUEST_ACCEPTED);
    guest_probe_close(&probe);
    guest_bench_free(world);
}
