// The rules for devices, invitations and grants, on one member.

#include "registry_rig.h"
#include "testing.h"

#include <stdio.h>

enum { HOUR_MS = 3600 * 1000 };

static struct redemption redemption;
static struct person_edit edit;

static enum err redeem(struct rig *rig, uint8_t secret, uint8_t device)
{
    redemption = rig_redemption(secret, device);
    return rig_change(rig, 0, change_redeem, &redemption);
}

static enum channel_role role_of(struct rig *rig, uint64_t device)
{
    return control_access_of_device(rig_control(rig, 0), device).role;
}

// Returns a cluster in which the person `edit.id` has the device 1.
static struct rig *rig_with_person(void)
{
    struct rig *rig = rig_new(1, 1);
    rig_invite(rig, 1, HOUR_MS, NULL);
    assert_int_equal(redeem(rig, 1, 1), ERR_OK);
    assert_int_equal(role_of(rig, 1), CHANNEL_ROLE_WRITE);
    edit = (struct person_edit){.creates = false};
    memcpy(edit.id, redemption.person.id, PERSON_ID_BYTES);
    return rig;
}

TEST(test_changes__an_expired_invitation_registers_no_device)
{
    struct rig *rig = rig_new(1, 1);
    rig_invite(rig, 1, 3000, NULL);
    rig_run(rig, 4 * RIG_SECOND_STEPS);
    assert_int_equal(redeem(rig, 1, 1), ERR_NOT_FOUND);
    assert_int_equal(role_of(rig, 1), CHANNEL_ROLE_NONE);
    rig_free(rig);
}

TEST(test_changes__a_second_device_gets_the_same_author_key)
{
    struct rig *rig = rig_with_person();
    const struct signing_secret author = redemption.person.secret;
    rig_invite(rig, 2, HOUR_MS, edit.id);
    assert_int_equal(redeem(rig, 2, 2), ERR_OK);
    assert_memory_equal(&redemption.person.secret, &author, sizeof author);
    assert_int_equal(role_of(rig, 2), CHANNEL_ROLE_WRITE);
    rig_free(rig);
}

TEST(test_changes__a_registered_device_keeps_its_person)
{
    struct rig *rig = rig_with_person();
    rig_invite(rig, 2, HOUR_MS, NULL);
    assert_int_equal(redeem(rig, 2, 1), ERR_OK);
    assert_memory_equal(redemption.person.id, edit.id, PERSON_ID_BYTES);

    rig_invite(rig, 3, HOUR_MS, NULL);
    assert_int_equal(redeem(rig, 3, 2), ERR_OK);
    rig_invite(rig, 4, HOUR_MS, edit.id);
    assert_int_equal(redeem(rig, 4, 2), ERR_DENIED);
    rig_free(rig);
}

TEST(test_changes__another_key_with_the_same_device_id_is_refused)
{
    struct rig *rig = rig_with_person();
    rig_invite(rig, 2, HOUR_MS, NULL);
    redemption = rig_redemption(2, 1);
    redemption.credential.hash.bytes[SHA256_BYTES - 1] = 1;
    assert_int_equal(rig_change(rig, 0, change_redeem, &redemption), ERR_DENIED);
    rig_free(rig);
}

TEST(test_changes__a_revoked_device_is_never_accepted_again)
{
    struct rig *rig = rig_with_person();
    edit.revokes_credential = true;
    edit.credential.id = 1;
    assert_int_equal(rig_change(rig, 0, change_person, &edit), ERR_OK);
    assert_int_equal(redeem(rig, 1, 1), ERR_NOT_FOUND);
    rig_invite(rig, 2, HOUR_MS, NULL);
    assert_int_equal(redeem(rig, 2, 1), ERR_DENIED);
    assert_int_equal(role_of(rig, 1), CHANNEL_ROLE_NONE);
    assert_int_equal(redeem(rig, 2, 2), ERR_OK);
    rig_free(rig);
}

TEST(test_changes__revoking_a_person_voids_their_open_invitations)
{
    struct rig *rig = rig_with_person();
    rig_invite(rig, 2, HOUR_MS, edit.id);
    edit.revokes_all = true;
    assert_int_equal(rig_change(rig, 0, change_person, &edit), ERR_OK);
    assert_int_equal(redeem(rig, 2, 2), ERR_NOT_FOUND);
    rig_free(rig);
}

TEST(test_changes__deleting_a_channel_ends_its_grants_and_frees_their_places)
{
    struct rig *rig = rig_with_person();
    struct channel_name films = {.name = "films"};
    for (; edit.grant_count < PERSON_GRANTS_MAX; edit.grant_count++) {
        struct grant *grant = &edit.grants[edit.grant_count];
        snprintf(grant->channel.name, sizeof grant->channel.name, "c%u", edit.grant_count);
        grant->role = CHANNEL_ROLE_READ;
    }
    assert_int_equal(rig_change(rig, 0, change_person, &edit), ERR_TOO_LARGE);
    assert_int_equal(rig_change(rig, 0, change_delete_channel, &films), ERR_OK);
    assert_int_equal(role_of(rig, 1), CHANNEL_ROLE_NONE);
    assert_int_equal(rig_change(rig, 0, change_person, &edit), ERR_OK);
    rig_free(rig);
}
