#include "guest_bench.h"
#include "testing.h"

#include "core/causal/origin_range.h"

enum { ANNA = 1, BEN = 2, CLEO = 3 };

#define TEST_IN_WORLD(name) TEST_WITH(name, guest_bench_open, guest_bench_close)

static void stop_members(struct guest_world *world)
{
    for (uint32_t i = 0; i < GUEST_WORLD_MEMBERS; i++)
        guest_machine_crash(&world->machines[i]);
}

static void start_all(struct guest_world *world)
{
    for (uint32_t i = 0; i < world->machine_count; i++)
        guest_machine_start(&world->machines[i]);
}

TEST_IN_WORLD(test_guest_sync__guests_sync_without_members_even_if_one_was_invited_later)
{
    struct guest_world *world = *state;
    struct guest_machine *anna = guest_bench_invite(world, ANNA, CHANNEL_ROLE_WRITE);
    guest_bench_write(world, anna, ANNA, 0, "to edit");
    guest_bench_write(world, anna, ANNA, 1, "to delete");
    guest_bench_run(world, 3);
    guest_machine_crash(anna);
    guest_bench_write(world, world->machines, CLEO, 0, "from a member");
    guest_machine_crash(&world->machines[2]); // changes the epoch, so Anna needs a newer view
    guest_bench_run(world, 15);
    guest_bench_write(world, world->machines, CLEO, 1, "from a later epoch");
    struct guest_machine *ben = guest_bench_invite(world, BEN, CHANNEL_ROLE_WRITE);
    stop_members(world);
    guest_machine_start(anna);
    guest_bench_run(world, 1);
    guest_bench_write(world, anna, ANNA, 0, "edited");
    guest_bench_write(world, anna, ANNA, 1, "");
    guest_bench_write(world, ben, BEN, 0, "new");
    guest_bench_run(world, 5);
    assert_true(guest_bench_shows(world, ben, ANNA, 0, "edited"));
    assert_true(guest_bench_shows(world, ben, ANNA, 1, ""));
    assert_true(guest_bench_shows(world, anna, BEN, 0, "new"));
    assert_true(guest_bench_shows(world, anna, CLEO, 0, "from a member"));
    assert_true(guest_bench_shows(world, anna, CLEO, 1, "from a later epoch"));
    start_all(world);
    guest_bench_run(world, 20);
    assert_true(guest_bench_shows(world, &world->machines[1], ANNA, 0, "edited"));
    assert_true(guest_bench_shows(world, &world->machines[1], BEN, 0, "new"));
}

TEST_IN_WORLD(test_guest_sync__edits_at_members_and_offline_devices_leave_no_gap_or_tombstone)
{
    struct guest_world *world = *state;
    struct guest_machine *writers[] = {
        &world->machines[0], guest_bench_invite(world, ANNA, CHANNEL_ROLE_WRITE),
        &world->machines[1], guest_bench_invite(world, ANNA, CHANNEL_ROLE_WRITE)};
    for (unsigned i = 0; i < 4; i++) {
        guest_world_set_side(world, writers[i], i % 2);
        guest_bench_write(world, writers[i], ANNA, 0, "draft");
        guest_bench_write(world, writers[i], ANNA, 0, i < 3 ? "edit" : "");
        guest_world_set_side(world, writers[i], 0);
        guest_bench_run(world, 5);
    }
    guest_bench_run(world, 200);
    for (uint32_t i = 0; i < world->machine_count; i++) {
        const struct space *space = guest_world_space(&world->machines[i]);
        assert_int_equal(knowledge_dots(&space->known), 8);
        assert_int_equal(space->digests.total.count + space->certificates + space->covered, 0);
    }
}

TEST_IN_WORLD(test_guest_sync__a_guest_that_missed_a_collected_tombstone_drops_the_note)
{
    struct guest_world *world = *state;
    struct guest_machine *anna = guest_bench_invite(world, ANNA, CHANNEL_ROLE_WRITE);
    guest_bench_write(world, anna, ANNA, 0, "deleted elsewhere");
    guest_bench_run(world, 3);
    guest_world_set_side(world, anna, 1);
    guest_bench_write(world, anna, ANNA, 1, "written offline");
    guest_bench_write(world, world->machines, ANNA, 0, "");
    guest_bench_run(world, 200);
    assert_int_equal(guest_world_space(world->machines)->certificates, 0);
    guest_world_set_side(world, anna, 0);
    guest_bench_run(world, 90);
    for (uint32_t i = 0; i < world->machine_count; i++) {
        assert_true(guest_bench_shows(world, &world->machines[i], ANNA, 0, ""));
        assert_true(guest_bench_shows(world, &world->machines[i], ANNA, 1, "written offline"));
    }
}

TEST_IN_WORLD(test_guest_sync__what_a_revoked_guest_gave_only_to_guests_is_undone)
{
    struct guest_world *world = *state;
    struct guest_machine *anna = guest_bench_invite(world, ANNA, CHANNEL_ROLE_WRITE);
    struct guest_machine *ben = guest_bench_invite(world, BEN, CHANNEL_ROLE_WRITE);
    guest_bench_write(world, ben, BEN, 0, "uploaded");
    guest_bench_run(world, 5);
    guest_world_set_side(world, anna, 1);
    guest_world_set_side(world, ben, 1);
    assert_true(guest_world_grant(world, GUEST_WORLD_CHANNEL, BEN, CHANNEL_ROLE_NONE));
    guest_bench_write(world, ben, BEN, 0, "spam");
    guest_bench_write(world, ben, BEN, 1, "more spam");
    guest_bench_run(world, 5);
    assert_true(guest_bench_shows(world, anna, BEN, 0, "spam"));
    guest_world_set_side(world, anna, 0);
    guest_bench_run(world, 10);
    assert_true(guest_bench_shows(world, anna, BEN, 0, "uploaded"));
    assert_true(guest_bench_shows(world, anna, BEN, 1, ""));
}

TEST_IN_WORLD(test_guest_sync__a_channel_of_many_batches_is_copied_in_both_directions)
{
    enum { NOTES = 200, NOTE_BYTES = 4000 };
    static char text[NOTE_BYTES + 1];
    struct guest_world *world = *state;
    struct guest_machine *anna = guest_bench_invite(world, ANNA, CHANNEL_ROLE_WRITE);
    memset(text, 'x', NOTE_BYTES);
    guest_world_set_side(world, anna, 1);
    for (unsigned note = 0; note < NOTES; note++)
        guest_bench_write(world, anna, ANNA, (uint8_t)note, text);
    guest_world_set_side(world, anna, 0);
    guest_bench_run(world, 5);
    struct guest_machine *ben = guest_bench_invite(world, BEN, CHANNEL_ROLE_READ);
    assert_int_equal(guest_world_space(ben)->digests.total.count, NOTES);
    assert_in_range(world->links.bytes, 0, 3 * NOTES * NOTE_BYTES);
}

TEST_IN_WORLD(test_guest_sync__an_idle_guest_is_quiet_and_still_gets_a_note_at_once)
{
    enum { IDLE_S = 600, BYTES_PER_DAY_MAX = 500 * 1000 };
    struct guest_world *world = *state;
    struct guest_machine *anna = guest_bench_invite(world, ANNA, CHANNEL_ROLE_WRITE);
    guest_bench_run(world, 60);
    uint64_t bytes = world->links.bytes;
    uint64_t batches = store_sim_committed(anna->data);
    guest_bench_run(world, IDLE_S);
    assert_in_range((world->links.bytes - bytes) * (86400 / IDLE_S), 1, BYTES_PER_DAY_MAX);
    assert_int_equal(store_sim_committed(anna->data), batches);
    guest_bench_write(world, world->machines, BEN, 0, "news");
    guest_bench_run(world, 1);
    assert_true(guest_bench_shows(world, anna, BEN, 0, "news"));
}

// Anna and Ben meet without the cluster, and Anna goes offline. Her note is then only on Ben's
// peer.
static struct guest_machine *carry_note_of_anna(struct guest_world *world,
                                                struct guest_machine *anna)
{
    struct guest_machine *ben = guest_bench_invite(world, BEN, CHANNEL_ROLE_READ);
    guest_world_set_side(world, anna, 1);
    guest_world_set_side(world, ben, 1);
    guest_bench_write(world, anna, ANNA, 0, "draft");
    guest_bench_write(world, anna, ANNA, 0, "carried");
    guest_bench_run(world, 10);
    guest_machine_crash(anna);
    assert_true(guest_bench_shows(world, ben, ANNA, 0, "carried"));
    return ben;
}

TEST_IN_WORLD(test_guest_sync__a_note_travels_through_two_guests_to_the_members)
{
    struct guest_world *world = *state;
    struct guest_machine *anna = guest_bench_invite(world, ANNA, CHANNEL_ROLE_WRITE);
    struct guest_machine *cleo = guest_bench_invite(world, CLEO, CHANNEL_ROLE_WRITE);
    struct guest_machine *ben = carry_note_of_anna(world, anna);
    guest_world_set_side(world, cleo, 1);
    guest_bench_run(world, 10);
    guest_machine_crash(ben);
    guest_world_set_side(world, cleo, 0);
    guest_bench_run(world, 20);
    for (uint32_t i = 0; i < GUEST_WORLD_MEMBERS; i++)
        assert_true(guest_bench_shows(world, &world->machines[i], ANNA, 0, "carried"));
}

TEST_IN_WORLD(test_guest_sync__the_note_of_a_revoked_device_is_not_relayed_and_costs_no_traffic)
{
    struct guest_world *world = *state;
    struct guest_machine *anna = guest_bench_invite(world, ANNA, CHANNEL_ROLE_WRITE);
    struct guest_machine *ben = carry_note_of_anna(world, anna);
    assert_true(guest_world_set_device(world, GUEST_WORLD_CHANNEL, anna, false));
    guest_bench_run(world, 3);
    guest_world_set_side(world, ben, 0);
    guest_bench_run(world, 120);
    assert_true(guest_bench_shows(world, world->machines, ANNA, 0, ""));
    uint64_t bytes = world->links.bytes;
    guest_bench_run(world, 300);
    assert_in_range(world->links.bytes - bytes, 1, 1500);
}

TEST_IN_WORLD(test_guest_sync__a_note_that_no_member_takes_is_undone_when_its_author_loses_access)
{
    struct guest_world *world = *state;
    struct guest_machine *anna = guest_bench_invite(world, ANNA, CHANNEL_ROLE_WRITE);
    struct guest_machine *ben = carry_note_of_anna(world, anna);
    assert_true(guest_world_set_device(world, GUEST_WORLD_CHANNEL, anna, false));
    guest_bench_run(world, 3);
    guest_world_set_side(world, ben, 0);
    guest_bench_run(world, 60);
    assert_true(guest_bench_shows(world, ben, ANNA, 0, "carried"));
    assert_true(guest_world_grant(world, GUEST_WORLD_CHANNEL, ANNA, CHANNEL_ROLE_NONE));
    guest_bench_run(world, 10);
    assert_true(guest_bench_shows(world, ben, ANNA, 0, ""));
}

// Sends one put with the identity of the guest `author`, bypassing that guest's replica.
static void push_put(struct guest_world *world, const struct guest_machine *author,
                     const struct guest_machine *server, struct operation put, const char *text)
{
    struct guest_probe probe;
    struct guest_message reply;
    struct buf operations;
    buf_init(&operations, GUEST_MESSAGE_BYTES_MAX);
    put.space = guest_world_space(server)->id;
    guest_probe_append_operation(&operations, put, slice_of_text(text),
                                 &world->persons[author->guest_config.person].secret);
    struct guest_message push = {
        .kind = GUEST_PUSH, .push = {.space = put.space, .operations = buf_slice(&operations)}};
    guest_probe_open(&probe, world, &author->guest_config.self, server);
    assert_true(guest_probe_ask(&probe, &push, &reply) && reply.done.outcome == GUEST_ACCEPTED);
    guest_probe_close(&probe);
    buf_release(&operations);
}

TEST_IN_WORLD(test_guest_sync__an_edit_whose_dot_the_members_know_as_another_operation_is_undone)
{
    struct guest_world *world = *state;
    struct guest_machine *anna = guest_bench_invite(world, ANNA, CHANNEL_ROLE_WRITE);
    struct guest_machine *ben = guest_bench_invite(world, BEN, CHANNEL_ROLE_WRITE);
    uint8_t keys[2][GUEST_WORLD_KEY_BYTES];
    // The gap before this dot keeps the edit's header from being garbage-collected.
    struct operation note = {.dot = {origin_of_person(BEN, 1), 2},
                             .key = guest_world_key(world, BEN, 0, keys[0])};
    struct operation edit = {.dot = {origin_of_person(BEN, 2), 1}, .key = note.key};
    struct operation twin = {.dot = edit.dot, .key = guest_world_key(world, BEN, 1, keys[1])};
    assert_int_equal(context_raise(&edit.context, note.dot), ERR_OK);
    guest_machine_crash(ben);
    guest_world_set_side(world, anna, 1);
    push_put(world, ben, world->machines, note, "note");
    push_put(world, ben, world->machines, twin, "twin");
    push_put(world, ben, anna, edit, "edit");
    guest_bench_run(world, 5);
    guest_world_set_side(world, anna, 0);
    guest_bench_run(world, 20);
    assert_true(guest_bench_shows(world, anna, BEN, 0, "note"));
    assert_true(guest_bench_shows(world, anna, BEN, 1, "twin"));
}

TEST_IN_WORLD(test_guest_sync__a_member_that_is_only_behind_is_reported_but_causes_no_recovery)
{
    struct guest_world *world = *state;
    struct guest_machine *guest = guest_bench_invite(world, 2, CHANNEL_ROLE_WRITE);
    guest_world_set_side(world, &world->machines[0], 1);
    guest_world_set_side(world, guest, 1);
    guest_bench_write(world, &world->machines[0], 2, 0, "only here");
    guest_bench_run(world, 5);
    assert_false(host_gossip(guest->host)->differs_from_cluster);
    guest_world_set_side(world, guest, 0);
    guest_bench_run(world, 20);
    assert_true(host_gossip(guest->host)->differs_from_cluster);
    guest_world_set_side(world, &world->machines[0], 0);
    guest_bench_run(world, 60);
    assert_false(host_gossip(guest->host)->differs_from_cluster);
    assert_false(guest_host_hub(guest->guests)->local.must_start_over);
}
