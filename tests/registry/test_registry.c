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
