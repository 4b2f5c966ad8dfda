// The registry on several members, with crashes.

#include "registry_rig.h"
#include "testing.h"

enum {
    MEMBERS = RIG_MEMBERS_MAX,
    SEEDS = 10,
    HOUR_MS = 3600 * 1000,
    SETTLE_STEPS = 25 * RIG_SECOND_STEPS
};

static unsigned count_devices(struct rig *rig, unsigned member)
{
    unsigned count = 0;
    for (uint64_t device = 1; device <= MEMBERS; device++)
        count +=
            control_access_of_device(rig_control(rig, member), device).role != CHANNEL_ROLE_NONE;
    return count;
}

// Each member redeems the invitation for another device while one of them crashes. Afterwards,
// every device retries, because it may have lost the reply.
TEST(test_registry__concurrent_redemptions_register_one_device)
{
    for (unsigned seed = 0; seed < SEEDS; seed++) {
        static struct redemption redemptions[MEMBERS];
        struct rig_job jobs[MEMBERS];
        struct rig *rig = rig_new(MEMBERS, seed);
        unsigned victim = seed % MEMBERS;
        unsigned accepted = 0;
        rig_invite(rig, 1, HOUR_MS, NULL);
        for (unsigned i = 0; i < MEMBERS; i++) {
            redemptions[i] = rig_redemption(1, (uint8_t)(i + 1));
            rig_submit(rig, i, change_redeem, &redemptions[i], &jobs[i]);
        }
        rig_run(rig, 1 + seed / 2);
        rig_crash(rig, victim);
        rig_run(rig, 5 * RIG_SECOND_STEPS);
        rig_start(rig, victim);
        rig_run(rig, SETTLE_STEPS);
        for (unsigned i = 0; i < MEMBERS; i++) {
            enum err retried = rig_change(rig, (i + 1) % MEMBERS, change_redeem, &redemptions[i]);
            assert_true(retried == ERR_OK || (retried == ERR_NOT_FOUND && jobs[i].error != ERR_OK));
            assert_true(retried != ERR_OK || redemptions[i].person.number == 1);
            accepted += retried == ERR_OK;
        }
        assert_int_equal(accepted, 1);
        rig_run(rig, SETTLE_STEPS);
        for (unsigned i = 0; i < MEMBERS; i++)
            assert_int_equal(count_devices(rig, i), 1);
        rig_free(rig);
    }
}

TEST(test_registry__the_repair_publishes_what_a_crashed_member_has_committed)
{
    static struct redemption redemption;
    struct rig *rig = rig_new(MEMBERS, 1);
    struct rig_job job;
    struct stamp before;
    struct stamp revision;
    rig_invite(rig, 1, HOUR_MS, NULL);
    rig_run(rig, 5 * RIG_SECOND_STEPS);
    assert_int_equal(registry_revision(rig->registries[1], &before), ERR_OK);
    redemption = rig_redemption(1, 1);
    rig_submit(rig, 2, change_redeem, &redemption, &job);
    rig_run(rig, 1);
    do {
        rig_pass(rig);
        assert_int_equal(registry_revision(rig->registries[1], &revision), ERR_OK);
        assert_true(timeline_now_us(rig->cluster.timeline) < UINT64_C(100000000));
    } while (stamp_compare(revision, before) == 0);
    rig_crash(rig, 2);
    assert_int_equal(job.error, ERR_UNKNOWN);
    assert_int_equal(count_devices(rig, 0) + count_devices(rig, 1), 0);
    rig_run(rig, SETTLE_STEPS);
    assert_int_equal(count_devices(rig, 0) + count_devices(rig, 1), 2);
    rig_free(rig);
}

TEST(test_registry__members_that_start_it_at_the_same_time_agree_on_its_keys)
{
    static struct person_edit edits[MEMBERS];
    struct rig_job jobs[MEMBERS];
    struct rig *rig = rig_new(MEMBERS, 2);
    unsigned numbers = 0;
    for (unsigned i = 0; i < MEMBERS; i++) {
        edits[i] = (struct person_edit){
            .creates = true,
            .secret = {{(uint8_t)(i + 1)}},
            .grant_count = 1,
            .grants = {{.channel = {.name = "films"}, .role = CHANNEL_ROLE_READ}}};
        rig_submit(rig, i, change_person, &edits[i], &jobs[i]);
    }
    rig_run(rig, SETTLE_STEPS);
    for (unsigned i = 0; i < MEMBERS; i++) {
        assert_int_equal(jobs[i].error, ERR_OK);
        numbers |= 1u << edits[i].person.number;
        assert_int_equal(control_access_of_author(rig_control(rig, 0), edits[i].person.id).role,
                         CHANNEL_ROLE_READ);
    }
    assert_int_equal(numbers, 2 | 4 | 8);
    rig_free(rig);
}

TEST(test_registry__a_failed_change_creates_no_keyspace)
{
    static struct redemption redemption;
    struct rig *rig = rig_new(1, 3);
    redemption = rig_redemption(1, 1);
    assert_int_equal(rig_change(rig, 0, change_redeem, &redemption), ERR_NOT_FOUND);
    assert_int_equal(cluster_sim_map(&rig->cluster)->keyspace_count, 1);
    rig_free(rig);
}

static void block(struct rig *rig, unsigned from, unsigned to)
{
    net_sim_block(rig->cluster.net, host_store_id(rig->cluster.nodes[from].host),
                  host_store_id(rig->cluster.nodes[to].host), true);
}

// Submits a change at a member that is not the primary. The primary commits it, but the member
// receives nothing until it is too late to learn the outcome.
static enum err change_with_lost_reply(struct rig *rig, registry_change *change, void *argument)
{
    const struct map_keyspace *keyspace = cluster_map_keyspace_named(
        cluster_sim_map(&rig->cluster), slice_of_text(KEYSPACE_REGISTRY));
    unsigned primary = 0;
    while (sim_node_status(&rig->cluster.nodes[primary]).self != keyspace->sets[0].primary)
        primary++;
    unsigned member = (primary + 1) % MEMBERS;
    unsigned third = (primary + 2) % MEMBERS;
    struct rig_job job;
    block(rig, third, primary); // delays the commit
    rig_submit(rig, member, change, argument, &job);
    rig_run(rig, RIG_SECOND_STEPS / 10);
    net_sim_unblock_all(rig->cluster.net);
    block(rig, primary, member);
    block(rig, third, member);
    rig_run(rig, 9 * RIG_SECOND_STEPS / 2);
    assert_int_equal(job.error, ERR_COUNT);
    net_sim_unblock_all(rig->cluster.net);
    rig_run(rig, 10 * RIG_SECOND_STEPS);
    return job.error;
}

TEST(test_registry__a_change_with_a_lost_reply_takes_effect_once)
{
    static struct person_edit edit;
    struct channel_name films = {.name = "films"};
    struct rig *rig = rig_new(MEMBERS, 4);
    edit = (struct person_edit){.creates = true,
                                .secret = {{1}},
                                .adds_credential = true,
                                .credential = {.kind = CREDENTIAL_TOKEN, .id = 7}};
    assert_int_equal(rig_change(rig, 0, change_person, &edit), ERR_OK);
    rig_run(rig, 5 * RIG_SECOND_STEPS);
    assert_int_equal(change_with_lost_reply(rig, change_delete_channel, &films), ERR_OK);
    assert_int_equal(films.generation, 1);
    edit.adds_credential = false;
    edit.revokes_credential = true;
    assert_int_equal(change_with_lost_reply(rig, change_person, &edit), ERR_OK);
    assert_int_equal(edit.person.credential_count, 0);
    rig_free(rig);
}
