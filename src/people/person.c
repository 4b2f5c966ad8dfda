#include "people/person.h"

#include "base/text.h"
#include "core/gossip/keyspace_grant.h"
#include "people/copy.h"

enum { FORMAT = 1 };

bool person_name_is_valid(struct slice name)
{
    size_t at;
    const char *reason;
    return name.length == 0 ||
           (name.length <= PERSON_NAME_BYTES_MAX && text_is_clean(name, "", &at, &reason) &&
            name.bytes[0] != ' ' && name.bytes[name.length - 1] != ' ');
}

bool person_name_copy(struct slice name, char out[PERSON_NAME_BYTES_MAX + 1])
{
    if (!person_name_is_valid(name))
        return false;
    if (name.length > 0)
        memcpy(out, name.bytes, name.length);
    out[name.length] = '\0';
    return true;
}

const struct grant *person_grant(const struct person *person, struct slice channel)
{
    for (unsigned i = 0; i < person->grant_count; i++)
        if (slice_equal(slice_of_text(person->grants[i].channel.name), channel))
            return &person->grants[i];
    return NULL;
}

const struct credential *person_credential(const struct person *person, uint64_t id)
{
    for (unsigned i = 0; i < person->credential_count; i++)
        if (person->credentials[i].id == id)
            return &person->credentials[i];
    return NULL;
}

bool person_has_keyspace(const struct person *person)
{
    for (unsigned i = 0; i < person->grant_count; i++)
        if (person->grants[i].role != CHANNEL_ROLE_NONE &&
            keyspace_grant_is(person->grants[i].channel.name))
            return true;
    return false;
}

bool person_can_sign_in(const struct person *person)
{
    for (unsigned i = 0; i < person->credential_count; i++)
        if (!person->credentials[i].is_revoked)
            return true;
    return false;
}

// Returns the index in `person->grants` at which to store a grant for the channel, or
// PERSON_GRANTS_MAX if there is no room. A revoked grant is overwritten only if the array is full,
// because the record that announces the revocation to other peers is derived from it.
static unsigned index_for(const struct person *person, const char *channel)
{
    const struct grant *existing = person_grant(person, slice_of_text(channel));
    if (existing != NULL)
        return (unsigned)(existing - person->grants);
    if (person->grant_count < PERSON_GRANTS_MAX)
        return person->grant_count;
    unsigned index = 0;
    while (index < PERSON_GRANTS_MAX && person->grants[index].role != CHANNEL_ROLE_NONE)
        index++;
    return index;
}

enum err person_set_grant(struct person *person, const struct grant *grant)
{
    unsigned index = index_for(person, grant->channel.name);
    if (index == PERSON_GRANTS_MAX)
        return ERR_TOO_LARGE;
    person->grants[index] = *grant;
    person->grant_count += index == person->grant_count;
    return ERR_OK;
}

void person_revoke_credential(struct person *person, uint64_t id)
{
    unsigned kept = 0;
    for (unsigned i = 0; i < person->credential_count; i++) {
        struct credential credential = person->credentials[i];
        credential.is_revoked |= credential.id == id;
        if (!credential.is_revoked || credential.kind == CREDENTIAL_DEVICE)
            person->credentials[kept++] = credential;
    }
    person->credential_count = kept;
}

// --- encoding

void channel_name_encode(struct buf *out, const struct channel_name *channel)
{
    buf_append_counted(out, slice_of_text(channel->name));
    buf_append_varint(out, channel->generation);
}

void channel_name_decode(struct cursor *in, struct channel_name *out)
{
    struct slice name = cursor_counted(in);
    *out = (struct channel_name){.generation = cursor_varint_max(in, INT64_MAX)};
    in->failed |= !keyspace_name_is_valid(name) ||
                  (memchr(name.bytes, '/', name.length) != NULL && keyspace_grant_id(name) == 0);
    if (!in->failed)
        memcpy(out->name, name.bytes, name.length);
}

void person_encode(struct buf *out, const struct person *person)
{
    buf_append_u8(out, FORMAT);
    buf_append(out, person->secret.bytes, sizeof person->secret.bytes);
    buf_append_varint(out, person->number);
    buf_append_varint(out, person->revision);
    buf_append_varint(out, person->revocations);
    buf_append_varint(out, person->created_ms);
    buf_append_counted(out, slice_of_text(person->name));
    buf_append_varint(out, person->grant_count);
    for (unsigned i = 0; i < person->grant_count; i++) {
        channel_name_encode(out, &person->grants[i].channel);
        buf_append_varint(out, person->grants[i].role);
    }
    buf_append_varint(out, person->credential_count);
    for (unsigned i = 0; i < person->credential_count; i++) {
        const struct credential *credential = &person->credentials[i];
        buf_append_varint(out, credential->kind);
        buf_append_u64_be(out, credential->id);
        buf_append(out, credential->hash.bytes, SHA256_BYTES);
        buf_append_varint(out, credential->created_ms);
        buf_append_varint(out, credential->is_revoked);
    }
}

static void decode_grants(struct cursor *in, struct person *out)
{
    uint64_t count = cursor_varint_max(in, PERSON_GRANTS_MAX);
    for (out->grant_count = 0; !in->failed && out->grant_count < count; out->grant_count++) {
        struct grant *grant = &out->grants[out->grant_count];
        channel_name_decode(in, &grant->channel);
        grant->role = (enum channel_role)cursor_varint_max(in, CHANNEL_ROLE_COUNT - 1);
        in->failed |= person_grant(out, slice_of_text(grant->channel.name)) != NULL;
    }
}

static void decode_credentials(struct cursor *in, struct person *out)
{
    uint64_t count = cursor_varint_max(in, PERSON_CREDENTIALS_MAX);
    for (out->credential_count = 0; !in->failed && out->credential_count < count;
         out->credential_count++) {
        struct credential *credential = &out->credentials[out->credential_count];
        credential->kind = (enum credential_kind)cursor_varint_max(in, CREDENTIAL_KIND_COUNT - 1);
        credential->id = cursor_u64_be(in);
        cursor_copy(in, credential->hash.bytes, SHA256_BYTES);
        credential->created_ms = cursor_varint_max(in, REQUEST_EXPIRY_MS_MAX);
        credential->is_revoked = cursor_varint_max(in, credential->kind == CREDENTIAL_DEVICE) == 1;
        in->failed |= person_credential(out, credential->id) != NULL;
    }
}

enum err person_decode(const uint8_t id[PERSON_ID_BYTES], struct slice value, struct person *out)
{
    struct cursor in = cursor_of(value);
    uint8_t format = cursor_u8(&in);
    if (format != FORMAT)
        return format > FORMAT ? ERR_VERSION : ERR_CORRUPT;
    memmove(out->id, id, PERSON_ID_BYTES);
    cursor_copy(&in, out->secret.bytes, sizeof out->secret.bytes);
    out->number = (uint32_t)cursor_varint_max(&in, CONTROL_NUMBER_MAX);
    out->revision = cursor_varint_max(&in, INT64_MAX);
    out->revocations = cursor_varint(&in);
    out->created_ms = cursor_varint_max(&in, REQUEST_EXPIRY_MS_MAX);
    struct slice name = cursor_counted(&in);
    in.failed |= !person_name_copy(name, out->name);
    decode_grants(&in, out);
    decode_credentials(&in, out);
    return cursor_finish(&in) == ERR_OK && out->number > 0 && out->revision > 0 ? ERR_OK
                                                                                : ERR_CORRUPT;
}
