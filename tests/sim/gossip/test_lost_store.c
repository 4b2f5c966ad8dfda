// A member takes lists of lost decisions only within their limits, and merges them (rule R45).
#include "guest_bench.h"

#include "core/guest/recovery/lost_merge.h"
#include "core/guest/recovery/lost_store.h"
#include "sim/gossip/device_resume.h"
#include "sim/gossip/guest_probe.h"
#include "testing.h"

#include <stdlib.h>

#define TEST_IN_WORLD(name) TEST_WITH(name, open_world, close_world)

enum { PERSON = 2, LOST_ORIGIN = 7, STEPS = 1000 };

static struct guest_world *world;
static struct guest_machine *device;
static struct device_oracle *oracle;
static struct keyspace_grant grant;

static int open_world(void **state)
{
    const struct guest_limits limits = guest_limits_default();
    struct change change = {.kind = CHANGE_OPTIMISTIC_CREATE,
                            .optimistic = optimistic_keyspace_default()};
    (void)state;
    world = memory_new(sizeof *world);
    guest_world_init(world, 1, 1, &limits);
    oracle = memory_zeroed(1, sizeof *oracle);
    oracle->world = world;
    memcpy(change.optimistic.name, DEVICE_SEATS, sizeof DEVICE_SEATS);
    change.optimistic.is_first_wins = change.optimistic.is_paused = true;
    guest_world_change(world, &change);
    grant = keyspace_grant_of(guest_machine_family(world->machines, DEVICE_SEATS), 0);
    device = guest_world_add_guest(world, PERSON);
    assert_true(guest_world_grant(world, grant.channel, PERSON, CHANNEL_ROLE_WRITE));
    assert_true(guest_world_set_device(world, grant.channel, device, true));
    return 0;
}

static int close_world(void **state)
{
    (void)state;
    free(oracle);
    guest_bench_free(world);
    return 0;
}

static uint64_t send_piece(struct slice piece)
{
    struct guest_message reply;
    struct guest_probe probe;
    const struct guest_message request = {
        .kind = GUEST_LOST,
        .lost = {device_oracle_space(world->machines, DEVICE_SEATS)->id, 1, piece.length, 0, piece,
                 0}};
    guest_probe_open(&probe, world, &device->guest_config.self, world->machines);
    assert_true(guest_probe_ask(&probe, &request, &reply));
    guest_probe_close(&probe);
    assert_int_equal(reply.kind, GUEST_DONE);
    return reply.done.outcome;
}

// Uploads a list in which the decision `number` has given a key that number as its value. The
// device has seen the decisions from `first_seen` on.
static uint64_t upload(const char *key, uint32_t number, uint32_t first_seen)
{
    const struct lost_decision put = {.write = {slice_of_text(key), {number, 1}},
                                      .dot = {LOST_ORIGIN, number},
                                      .value = slice_of(&number, sizeof number)};
    struct knowledge seen = {0};
    struct buf list;
    assert_int_equal(
        knowledge_add_interval(&seen, LOST_ORIGIN, (struct interval){first_seen, number}), ERR_OK);
    buf_init(&list, LOST_LIST_BYTES_MAX);
    lost_list_encode(&list, &seen, slice_of(NULL, 0));
    lost_list_append_entry(&list, &put);
    uint64_t outcome = send_piece(buf_slice(&list));
    buf_release(&list);
    knowledge_release(&seen);
    return outcome;
}

static uint32_t replay_and_read(uint8_t key)
{
    assert_true(device_resume_replay(oracle, world->machines, STEPS));
    return device_oracle_read(device_oracle_space(world->machines, DEVICE_SEATS), key,
                              SPACE_STABLE);
}

TEST_IN_WORLD(test_lost_store__refuses_reserved_keys_and_too_many_lists)
{
    assert_int_equal(upload(CHECKPOINT_KEY, 1, 1), GUEST_DENIED);
    for (uint32_t i = 1; i <= LOST_STORE_DEVICE_LISTS_MAX; i++)
        assert_int_equal(upload("a", i, 1), GUEST_ACCEPTED);
    assert_int_equal(upload("a", 1, 1), GUEST_ACCEPTED);
    assert_int_equal(upload("b", 9, 1), GUEST_OVER_QUOTA);
}

TEST_IN_WORLD(test_lost_store__ignores_a_device_that_has_lost_write_access)
{
    assert_int_equal(upload("a", 1, 1), GUEST_ACCEPTED);
    assert_true(guest_world_grant(world, grant.channel, PERSON, CHANNEL_ROLE_READ));
    assert_int_equal(upload("a", 2, 1), GUEST_DENIED);
    assert_int_equal(replay_and_read('a'), 0);
}

TEST_IN_WORLD(test_lost_store__a_list_changes_only_a_value_that_its_device_had_seen)
{
    assert_int_equal(upload("a", 1, 1), GUEST_ACCEPTED);
    assert_int_equal(replay_and_read('a'), 1);
    assert_int_equal(upload("a", 2, 2), GUEST_ACCEPTED);
    assert_int_equal(replay_and_read('a'), 1);
    assert_int_equal(upload("a", 3, 1), GUEST_ACCEPTED);
    assert_int_equal(replay_and_read('a'), 3);
    assert_int_equal(upload("b", 4, 1), GUEST_ACCEPTED);
    assert_int_equal(replay_and_read('a'), 0);
}

TEST_IN_WORLD(test_lost_store__resuming_deletes_the_lists_and_ends_the_replays)
{
    static struct device_resume nothing;
    const struct space *catalog =
        &guest_machine_replica(world->machines, KEYSPACE_CONTROL, CONTROL_CATALOG)->space;
    assert_int_equal(upload("a", 1, 1), GUEST_ACCEPTED);
    uint64_t before = catalog->digests.total.count;
    device_resume_finish(&nothing, oracle);
    guest_bench_run(world, 1);
    assert_int_equal(catalog->digests.total.count, before - 1);
    assert_int_equal(upload("a", 1, 1), GUEST_DENIED);
    assert_false(device_resume_replay(oracle, world->machines, STEPS));
}

TEST_IN_WORLD(test_lost_store__a_long_list_counts_once_all_pieces_have_arrived)
{
    uint8_t *value = memory_zeroed(1, FIRST_WINS_VALUE_BYTES_MAX);
    struct buf list;
    buf_init(&list, LOST_LIST_BYTES_MAX);
    lost_list_encode(&list, &(struct knowledge){0}, slice_of(NULL, 0));
    for (uint8_t key = 1; list.length <= LOST_PIECE_BYTES_MAX; key++)
        lost_list_append_entry(
            &list, &(struct lost_decision){.write = {slice_of(&key, 1), {key, 1}},
                                           .dot = {LOST_ORIGIN, key},
                                           .value = slice_of(value, FIRST_WINS_VALUE_BYTES_MAX)});
    lost_list_split(&list);
    struct slice first = lost_list_piece_at(buf_slice(&list), 0);
    assert_int_equal(send_piece(slice_of(first.bytes, 100)), GUEST_DENIED);
    assert_int_equal(send_piece(first), GUEST_ACCEPTED);
    assert_int_equal(device_resume_count_devices(world->machines), 0);
    assert_int_equal(send_piece(lost_list_piece_at(buf_slice(&list), first.length)),
                     GUEST_ACCEPTED);
    assert_int_equal(device_resume_count_devices(world->machines), 1);
    buf_release(&list);
    free(value);
}

TEST_IN_WORLD(test_lost_store__a_discarded_list_says_nothing_about_other_writers)
{
    struct replica *seats = guest_machine_replica(world->machines, DEVICE_SEATS, "");
    struct lost_merge merge;
    struct lost_step step;
    assert_int_equal(upload("a", 1, 1), GUEST_ACCEPTED);
    assert_int_equal(lost_merge_open(&merge, host_gossip(world->machines->host), seats), ERR_OK);
    assert_int_equal(lost_merge_next_discarded(&merge, &seats->space, &step), ERR_OK);
    assert_int_equal(step.action, LOST_KEEP);
    assert_int_equal(lost_merge_next_discarded(&merge, &seats->space, &step), ERR_NOT_FOUND);
    lost_merge_release(&merge);
}
