#include "people/changes.h"

#include "core/gossip/control.h"

// A used or expired invitation is kept this long, so that a redemption can be retried.
#define INVITATION_GRACE_MS (UINT64_C(24) * 3600 * 1000)
// A revoked token is remembered for longer than a browser session lasts.
#define REVOCATION_MS (UINT64_C(31) * 24 * 3600 * 1000)

static enum err fail_to_decode(enum err error, struct errmsg *detail)
{
    return error == ERR_OK ? ERR_OK
                           : errmsg_set(detail, error, "cannot read an entry of the registry: %s",
                                        err_sentence(error));
}

// Reads a counter. An absent one is 0.
static enum err get_number(struct draft *draft, const struct entry_key *key, uint64_t *out,
                           struct errmsg *detail)
{
    struct slice value;
    *out = 0;
    return draft_get(draft, key, &value) ? fail_to_decode(entry_decode_number(value, out), detail)
                                         : ERR_OK;
}

// After a restore, only the control channels know of earlier deletions.
static enum err get_generation(struct draft *draft, struct channel_name *channel,
                               struct errmsg *detail)
{
    struct entry_key key = entry_key_of(ENTRY_CHANNEL, slice_of_text(channel->name));
    enum err error = get_number(draft, &key, &channel->generation, detail);
    uint64_t published =
        draft->gossip != NULL ? control_generation(draft->gossip, slice_of_text(channel->name)) : 0;
    if (published > channel->generation)
        channel->generation = published;
    return error;
}

// Sequence numbers follow the clock, so that a change after a restore wins over the lost changes
// that guests bring back later (rule R28).
static uint64_t next_sequence(const struct draft *draft, uint64_t previous)
{
    return draft->now_ms > previous ? draft->now_ms : previous + 1;
}

// --- people

static enum err get_person(struct draft *draft, const uint8_t id[PERSON_ID_BYTES],
                           struct person *out, struct errmsg *detail)
{
    struct entry_key key = entry_key_of(ENTRY_PERSON, slice_of(id, PERSON_ID_BYTES));
    struct slice value;
    if (!draft_get(draft, &key, &value))
        return errmsg_set(detail, ERR_NOT_FOUND, "no person has this id: see /v1/people");
    return fail_to_decode(person_decode(id, value, out), detail);
}

static void put_person(struct draft *draft, struct person *person)
{
    struct entry_key key = entry_key_of(ENTRY_PERSON, slice_of(person->id, PERSON_ID_BYTES));
    person->revision = next_sequence(draft, person->revision);
    person_encode(draft_put(draft, &key, 0), person);
}

// Reads the person who has this author key. If there is none, initializes `out` as a new person
// with the next serial number.
static enum err get_or_start_person(struct draft *draft, const struct signing_secret *secret,
                                    struct person *out, struct errmsg *detail)
{
    struct signing_key author = signing_key_of(secret);
    struct entry_key count_key = entry_key_of(ENTRY_COUNT, slice_of(NULL, 0));
    uint64_t count;
    *out = (struct person){.secret = *secret, .created_ms = draft->now_ms};
    space_fingerprint(&author, out->id);
    enum err error = get_person(draft, out->id, out, detail);
    if (error != ERR_NOT_FOUND)
        return error;
    error = get_number(draft, &count_key, &count, detail);
    if (error != ERR_OK)
        return error;
    if (count >= CONTROL_NUMBER_MAX)
        return errmsg_set(detail, ERR_TOO_LARGE,
                          "cannot add a person: the limit is %u people per cluster",
                          CONTROL_NUMBER_MAX);
    out->number = (uint32_t)count + 1;
    buf_append_varint(draft_put(draft, &count_key, 0), out->number);
    return ERR_OK;
}

// Marks the person's grants for deleted channels as revoked, so that their entries in the
// fixed-size array can be reused.
static enum err end_outdated_grants(struct draft *draft, struct person *person,
                                    struct errmsg *detail)
{
    enum err error = ERR_OK;
    for (unsigned i = 0; i < person->grant_count && error == ERR_OK; i++) {
        struct channel_name current = person->grants[i].channel;
        error = get_generation(draft, &current, detail);
        if (current.generation != person->grants[i].channel.generation)
            person->grants[i].role = CHANNEL_ROLE_NONE;
    }
    return error;
}

static enum err set_grant(struct person *person, const struct grant *grant, struct errmsg *detail)
{
    bool is_known = person_grant(person, slice_of_text(grant->channel.name)) != NULL;
    if ((grant->role == CHANNEL_ROLE_NONE && !is_known) ||
        person_set_grant(person, grant) == ERR_OK)
        return ERR_OK;
    return errmsg_set(detail, ERR_TOO_LARGE,
                      "cannot grant access to \"%s\": the limit is %u channels per person",
                      grant->channel.name, PERSON_GRANTS_MAX);
}

static enum err add_credential(struct draft *draft, struct person *person,
                               const struct credential *credential, struct errmsg *detail)
{
    static const struct sha256 unknown;
    const struct credential *known = person_credential(person, credential->id);
    // The registry has only the ID of a device that it has adopted.
    if (known != NULL && known->kind == credential->kind &&
        sha256_compare(&known->hash, &unknown) == 0)
        person->credentials[known - person->credentials].hash = credential->hash;
    if (known != NULL &&
        (known->is_revoked || sha256_compare(&known->hash, &credential->hash) != 0))
        return errmsg_set(detail, ERR_DENIED,
                          "this device has been revoked: join again with a new data directory");
    if (known != NULL)
        return ERR_OK;
    if (person->credential_count == PERSON_CREDENTIALS_MAX)
        return errmsg_set(
            detail, ERR_TOO_LARGE,
            "cannot add a token or device: the limit is %u per person; revoke a token "
            "first (revoked devices still count toward the limit)",
            PERSON_CREDENTIALS_MAX);
    struct credential *added = &person->credentials[person->credential_count++];
    *added = *credential;
    added->created_ms = draft->now_ms;
    added->is_revoked = false;
    if (credential->kind == CREDENTIAL_DEVICE) {
        struct entry_key key = entry_key_of_id(ENTRY_DEVICE, credential->id);
        buf_append(draft_put(draft, &key, 0), person->id, PERSON_ID_BYTES);
    }
    return ERR_OK;
}

static void end_credential(struct draft *draft, struct person *person, uint64_t id)
{
    struct entry_key key = entry_key_of_id(ENTRY_REVOKED, id);
    buf_append_u8(draft_put(draft, &key, draft->now_ms + REVOCATION_MS), 0);
    person_revoke_credential(person, id);
}

static void revoke_all(struct draft *draft, struct person *person)
{
    person->revocations++;
    for (unsigned i = 0; i < person->grant_count; i++)
        person->grants[i].role = CHANNEL_ROLE_NONE;
    for (unsigned i = person->credential_count; i-- > 0;)
        end_credential(draft, person, person->credentials[i].id);
}

static enum err revoke_credential(struct draft *draft, struct person *person, uint64_t id,
                                  struct errmsg *detail)
{
    if (person_credential(person, id) == NULL)
        return errmsg_set(detail, ERR_NOT_FOUND, "the person has no token or device with this id");
    end_credential(draft, person, id);
    return ERR_OK;
}

enum err change_person(struct draft *draft, void *argument, struct errmsg *detail)
{
    struct person_edit *edit = argument;
    struct person *person = &edit->person;
    enum err error = edit->creates ? get_or_start_person(draft, &edit->secret, person, detail)
                                   : get_person(draft, edit->id, person, detail);
    if (error == ERR_OK)
        error = end_outdated_grants(draft, person, detail);
    if (error != ERR_OK)
        return error;
    if (edit->revokes_all)
        revoke_all(draft, person);
    if (edit->renames)
        memcpy(person->name, edit->name, sizeof person->name);
    for (unsigned i = 0; i < edit->grant_count && error == ERR_OK; i++) {
        error = get_generation(draft, &edit->grants[i].channel, detail);
        if (error == ERR_OK)
            error = set_grant(person, &edit->grants[i], detail);
    }
    if (error == ERR_OK && edit->adds_credential)
        error = add_credential(draft, person, &edit->credential, detail);
    if (error == ERR_OK && edit->revokes_credential)
        error = revoke_credential(draft, person, edit->credential.id, detail);
    put_person(draft, person);
    return error;
}

enum err change_find_person(struct draft *draft, void *argument, struct errmsg *detail)
{
    struct person *person = argument;
    return get_person(draft, person->id, person, detail);
}

enum err change_sign_out(struct draft *draft, void *argument, struct errmsg *detail)
{
    const struct person_sign_out *sign_out = argument;
    struct entry_key key =
        entry_key_of(ENTRY_SIGN_OUTS, slice_of(sign_out->person, PERSON_ID_BYTES));
    struct sign_outs list = {0};
    struct slice value;
    if (draft_get(draft, &key, &value) && entry_decode_sign_outs(value, &list) != ERR_OK)
        return errmsg_set(detail, ERR_CORRUPT, "the person's list of sign-outs is damaged");
    sign_outs_add(&list, sign_out->session);
    sign_outs_encode(draft_put(draft, &key, 0), &list);
    return ERR_OK;
}

// --- invitations

// Returns one error for unknown, used and expired invitations, so that a client cannot tell them
// apart.
static enum err refuse_invitation(struct errmsg *detail)
{
    return errmsg_set(detail, ERR_NOT_FOUND,
                      "the invitation is unknown, has expired or has already been used: ask for a "
                      "new one");
}

static enum err get_invitation(struct draft *draft, uint64_t id, struct invitation *out,
                               struct errmsg *detail)
{
    struct entry_key key = entry_key_of_id(ENTRY_INVITATION, id);
    struct slice value;
    return draft_get(draft, &key, &value) ? fail_to_decode(invitation_decode(value, out), detail)
                                          : refuse_invitation(detail);
}

static enum err get_invitation_by_hash(struct draft *draft, struct sha256 hash,
                                       struct invitation *out, struct errmsg *detail)
{
    struct invitation found = {.created_ms = 0};
    enum err error = get_invitation(draft, sha256_head(&hash), &found, detail);
    if (error != ERR_OK)
        return error;
    if (sha256_compare(&found.hash, &hash) != 0)
        return refuse_invitation(detail);
    *out = found;
    return ERR_OK;
}

static void put_invitation(struct draft *draft, const struct invitation *invitation)
{
    struct entry_key key = entry_key_of_id(ENTRY_INVITATION, invitation_id(invitation));
    invitation_encode(draft_put(draft, &key, invitation->expires_ms + INVITATION_GRACE_MS),
                      invitation);
}

enum err change_invite(struct draft *draft, void *argument, struct errmsg *detail)
{
    struct invitation *invitation = argument;
    struct person person = {.number = 0};
    enum err error = ERR_OK;
    for (unsigned i = 0; i < invitation->channel_count && error == ERR_OK; i++)
        error = get_generation(draft, &invitation->channels[i], detail);
    if (error == ERR_OK && invitation->has_person)
        error = get_person(draft, invitation->person, &person, detail);
    if (error != ERR_OK)
        return error;
    if (invitation->has_person) {
        invitation->revocations = person.revocations;
        memcpy(invitation->name, person.name, sizeof invitation->name);
    }
    put_invitation(draft, invitation);
    return ERR_OK;
}

enum err change_find_invitation(struct draft *draft, void *argument, struct errmsg *detail)
{
    struct invitation *invitation = argument;
    enum err error = get_invitation_by_hash(draft, invitation->hash, invitation, detail);
    return error != ERR_OK || invitation_is_open(invitation, draft->now_ms)
               ? error
               : refuse_invitation(detail);
}

enum err change_cancel_invitation(struct draft *draft, void *argument, struct errmsg *detail)
{
    uint64_t id = *(const uint64_t *)argument;
    struct entry_key key = entry_key_of_id(ENTRY_INVITATION, id);
    struct invitation invitation = {.created_ms = 0};
    enum err error = get_invitation(draft, id, &invitation, detail);
    if (error == ERR_NOT_FOUND ||
        (error == ERR_OK && !invitation_is_open(&invitation, draft->now_ms)))
        return errmsg_set(detail, ERR_NOT_FOUND,
                          "no open invitation has this id; if it has been used, revoke the person "
                          "instead");
    draft_delete(draft, &key);
    return error;
}

// Returns the id of the person who owns the redeeming credential, or NULL if the credential is new.
static const uint8_t *owner_of_credential(struct draft *draft, const struct redemption *redemption)
{
    struct entry_key key = entry_key_of_id(ENTRY_DEVICE, redemption->credential.id);
    struct slice value;
    if (redemption->credential.kind == CREDENTIAL_DEVICE && draft_get(draft, &key, &value) &&
        value.length == PERSON_ID_BYTES)
        return value.bytes;
    return redemption->existing;
}

static enum err start_invited_person(struct draft *draft, struct redemption *redemption,
                                     const struct invitation *invitation, struct errmsg *detail)
{
    struct person *person = &redemption->person;
    struct slice name =
        redemption->name.length > 0 ? redemption->name : slice_of_text(invitation->name);
    enum err error = get_or_start_person(draft, &redemption->author, person, detail);
    if (error == ERR_OK && !person_name_copy(name, person->name))
        return errmsg_set(detail, ERR_INVALID,
                          "the name must have at most %u bytes, no control characters and no space "
                          "at either end",
                          PERSON_NAME_BYTES_MAX);
    return error;
}

// Loads the person who receives the invitation's channels into `redemption->person`, or initializes
// a new person there.
static enum err get_invited_person(struct draft *draft, struct redemption *redemption,
                                   const struct invitation *invitation, struct errmsg *detail)
{
    struct person *person = &redemption->person;
    const uint8_t *owner = owner_of_credential(draft, redemption);
    if (owner == NULL && !invitation->has_person)
        return start_invited_person(draft, redemption, invitation, detail);
    if (owner != NULL && invitation->has_person &&
        memcmp(owner, invitation->person, PERSON_ID_BYTES) != 0)
        return errmsg_set(
            detail, ERR_DENIED,
            "the invitation is for someone other than the owner of this token or device: "
            "sign out, or use a new device");
    enum err error = get_person(draft, owner != NULL ? owner : invitation->person, person, detail);
    if (error != ERR_OK)
        return error;
    if (invitation->has_person && invitation->revocations != person->revocations)
        return refuse_invitation(detail);
    if (owner != NULL && person_credential(person, redemption->credential.id) == NULL)
        return errmsg_set(detail, ERR_DENIED,
                          "the token that you are signed in with has been revoked: sign out, then "
                          "accept the invitation");
    return end_outdated_grants(draft, person, detail);
}

// Grants the person the invitation's role in each of its channels that still exists. If the person
// already has a higher role in a channel, that role is kept.
static enum err grant_channels(struct draft *draft, const struct invitation *invitation,
                               struct person *person, struct errmsg *detail)
{
    unsigned deleted = 0;
    enum err error = ERR_OK;
    for (unsigned i = 0; i < invitation->channel_count && error == ERR_OK; i++) {
        struct grant grant = {.channel = invitation->channels[i], .role = invitation->role};
        const struct grant *held = person_grant(person, slice_of_text(grant.channel.name));
        error = get_generation(draft, &grant.channel, detail);
        if (grant.channel.generation != invitation->channels[i].generation)
            deleted++;
        else if (error == ERR_OK && (held == NULL || held->role < grant.role))
            error = set_grant(person, &grant, detail);
    }
    if (error == ERR_OK && deleted > 0 && deleted == invitation->channel_count)
        return errmsg_set(detail, ERR_NOT_FOUND, "the invitation's channel has been deleted");
    return error;
}

// Handles an invitation that has already been redeemed. It succeeds only for the credential that
// redeemed the invitation, so that a client can retry after a lost reply.
static enum err redeem_again(struct draft *draft, struct redemption *redemption,
                             const struct invitation *invitation, struct errmsg *detail)
{
    if (sha256_compare(&invitation->redeemer, &redemption->credential.hash) != 0)
        return refuse_invitation(detail);
    enum err error = get_person(draft, invitation->person, &redemption->person, detail);
    if (error != ERR_OK)
        return error;
    const struct credential *credential =
        person_credential(&redemption->person, redemption->credential.id);
    return credential != NULL && !credential->is_revoked ? ERR_OK : refuse_invitation(detail);
}

// A person's devices share their origins, so they could write as each other (rule R44).
static enum err check_single_device(const struct person *person, struct errmsg *detail)
{
    unsigned devices = 0;
    for (unsigned i = 0; i < person->credential_count; i++)
        devices +=
            person->credentials[i].kind == CREDENTIAL_DEVICE && !person->credentials[i].is_revoked;
    if (devices == 1)
        return ERR_OK;
    return errmsg_set(detail, ERR_DENIED,
                      "a keyspace is granted to a single device: pass an invitation that was "
                      "created without --person to `brusio join`, with a new --dir");
}

enum err change_redeem(struct draft *draft, void *argument, struct errmsg *detail)
{
    struct redemption *redemption = argument;
    struct person *person = &redemption->person;
    struct invitation invitation = {.created_ms = 0};
    struct sha256 hash = sha256_of(slice_of(redemption->secret, sizeof redemption->secret));
    enum err error = get_invitation_by_hash(draft, hash, &invitation, detail);
    if (error != ERR_OK)
        return error;
    if (invitation.is_redeemed)
        return redeem_again(draft, redemption, &invitation, detail);
    if (!invitation_is_open(&invitation, draft->now_ms))
        return refuse_invitation(detail);
    error = get_invited_person(draft, redemption, &invitation, detail);
    if (error == ERR_OK)
        error = grant_channels(draft, &invitation, person, detail);
    if (error == ERR_OK)
        error = add_credential(draft, person, &redemption->credential, detail);
    if (error == ERR_OK && person_has_keyspace(person))
        error = check_single_device(person, detail);
    if (error != ERR_OK)
        return error;
    put_person(draft, person);
    invitation.has_person = invitation.is_redeemed = true;
    invitation.redeemer = redemption->credential.hash;
    memcpy(invitation.person, person->id, PERSON_ID_BYTES);
    put_invitation(draft, &invitation);
    return ERR_OK;
}

// --- channels

enum err change_moderate(struct draft *draft, void *argument, struct errmsg *detail)
{
    struct moderation *moderation = argument;
    struct moderation stored = {.record = {.sequence = 0}};
    struct entry_key key = entry_key_of_moderation(moderation);
    struct slice rest;
    struct slice value;
    enum err error = get_generation(draft, &moderation->channel, detail);
    entry_kind_of(entry_key_slice(&key), &rest);
    if (error == ERR_OK && draft_get(draft, &key, &value))
        error = fail_to_decode(moderation_decode(rest, value, &stored), detail);
    bool is_active =
        stored.record.active && stored.channel.generation == moderation->channel.generation;
    if (error != ERR_OK || (is_active == moderation->record.active && !moderation->is_contradicted))
        return error;
    moderation->record.sequence = next_sequence(draft, stored.record.sequence);
    moderation_encode(draft_put(draft, &key, 0), moderation);
    return ERR_OK;
}

enum err change_decide(struct draft *draft, void *argument, struct errmsg *detail)
{
    struct decision *decision = argument;
    struct moderation original = decision->moderation;
    enum err error = change_moderate(draft, &decision->moderation, detail);
    if (error != ERR_OK || !decision->has_original)
        return error;
    memcpy(original.record.subject, decision->original, sizeof decision->original);
    return change_moderate(draft, &original, detail);
}

enum err change_delete_channel(struct draft *draft, void *argument, struct errmsg *detail)
{
    struct channel_name *channel = argument;
    struct entry_key key = entry_key_of(ENTRY_CHANNEL, slice_of_text(channel->name));
    enum err error = get_generation(draft, channel, detail);
    buf_append_varint(draft_put(draft, &key, 0), ++channel->generation);
    return error;
}

// --- records that guests have recovered

static enum err adopt_moderation(struct draft *draft, const struct moderation *moderation,
                                 struct errmsg *detail)
{
    struct moderation stored = {.record = {.sequence = 0}};
    struct entry_key key = entry_key_of_moderation(moderation);
    struct slice rest, value;
    enum err error = ERR_OK;
    entry_kind_of(entry_key_slice(&key), &rest);
    if (draft_get(draft, &key, &value))
        error = fail_to_decode(moderation_decode(rest, value, &stored), detail);
    if (stored.record.sequence < moderation->record.sequence)
        moderation_encode(draft_put(draft, &key, 0), moderation);
    return error;
}

// Keeps the number of a lost person from being given to another.
static enum err reserve_number(struct draft *draft, uint32_t number, struct errmsg *detail)
{
    struct entry_key key = entry_key_of(ENTRY_COUNT, slice_of(NULL, 0));
    uint64_t count;
    enum err error = get_number(draft, &key, &count, detail);
    if (count < number)
        buf_append_varint(draft_put(draft, &key, 0), number);
    return error;
}

bool change_is_unknown_to(const struct person *person, const struct moderation *published)
{
    const struct control_record *record = &published->record;
    return record->sequence > person->revision ||
           (record->kind == CONTROL_GRANT && record->role != CHANNEL_ROLE_NONE &&
            person_grant(person, slice_of_text(published->channel.name)) == NULL);
}

static enum err adopt_device(struct draft *draft, struct person *person,
                             const struct control_record *record, struct errmsg *detail)
{
    struct cursor subject = cursor_of(control_record_subject(record));
    const struct credential device = {.kind = CREDENTIAL_DEVICE, .id = cursor_u64_be(&subject)};
    enum err error = person_credential(person, device.id) == NULL
                         ? add_credential(draft, person, &device, detail)
                         : ERR_OK;
    if (!record->active)
        person_revoke_credential(person, device.id);
    return error;
}

// The person keeps its revision. A higher one would publish its other, possibly stale, records over
// those that guests have yet to bring back.
static enum err adopt_access(struct draft *draft, const struct moderation *published,
                             struct errmsg *detail)
{
    const struct control_record *record = &published->record;
    const uint8_t *id = record->kind == CONTROL_DEVICE ? record->author : record->subject;
    struct entry_key key = entry_key_of(ENTRY_PERSON, slice_of(id, PERSON_ID_BYTES));
    struct person person = {.number = 0};
    enum err error = get_person(draft, id, &person, detail);
    if (error != ERR_OK)
        return error == ERR_NOT_FOUND ? reserve_number(draft, record->number, detail) : error;
    if (record->kind == CONTROL_DEVICE)
        error = adopt_device(draft, &person, record, detail);
    else if (!change_is_unknown_to(&person, published))
        return ERR_OK;
    else if (record->kind == CONTROL_GRANT)
        error = set_grant(&person, &(struct grant){published->channel, record->role}, detail);
    else
        (void)person_name_copy(slice_of_text(record->name), person.name);
    person_encode(draft_put(draft, &key, 0), &person);
    return error;
}

enum err change_adopt(struct draft *draft, void *argument, struct errmsg *detail)
{
    const struct moderation *published = argument;
    struct channel_name current = published->channel;
    enum control_kind kind = published->record.kind;
    enum err error = get_generation(draft, &current, detail);
    if (error != ERR_OK || current.generation != published->channel.generation)
        return error;
    return kind == CONTROL_BAN || kind == CONTROL_HIDE ? adopt_moderation(draft, published, detail)
                                                       : adopt_access(draft, published, detail);
}
