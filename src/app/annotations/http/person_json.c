#include "app/annotations/http/person_json.h"

#include "app/annotations/annotation.h"
#include "app/annotations/author_name.h"
#include "base/text.h"
#include "core/gossip/keyspace_grant.h"
#include "core/gossip/presence.h"
#include "json/members.h"

#include <inttypes.h>

_Static_assert(PERSON_NAME_BYTES_MAX == AUTHOR_NAME_BYTES_MAX, "a person's name is a display name");

enum err person_json_read_name(const json_t *fields, char out[PERSON_NAME_BYTES_MAX + 1],
                               struct errmsg *problem)
{
    struct slice name = slice_of(NULL, 0);
    enum err error =
        members_have(fields, "name") ? members_string(fields, "name", &name, problem) : ERR_OK;
    if (error != ERR_OK)
        return error;
    while (name.length > 0 && name.bytes[0] == ' ')
        name = slice_of(name.bytes + 1, name.length - 1);
    while (name.length > 0 && name.bytes[name.length - 1] == ' ')
        name.length--;
    return person_name_copy(name, out) ? ERR_OK : author_name_check(name, problem);
}

enum err person_json_read_role(const json_t *fields, enum channel_role *out, struct errmsg *problem)
{
    *out = CHANNEL_ROLE_WRITE;
    if (!members_have(fields, "role") ||
        channel_role_parse(members_slice(fields, "role"), out) == ERR_OK)
        return ERR_OK;
    return errmsg_set(problem, ERR_INVALID, "the role must be read, write or moderate");
}

enum err person_json_read_channel(struct slice name, struct channel_name *out,
                                  struct errmsg *problem)
{
    enum err error = annotation_check_channel(name, problem);
    *out = (struct channel_name){.generation = 0};
    if (error == ERR_OK)
        memcpy(out->name, name.bytes, name.length);
    return error;
}

static bool contains(const struct channel_name *channels, unsigned count, const char *name)
{
    for (unsigned i = 0; i < count; i++)
        if (strcmp(channels[i].name, name) == 0)
            return true;
    return false;
}

enum err person_json_read_channels(const json_t *fields, unsigned most, struct channel_name *out,
                                   unsigned *count, struct errmsg *problem)
{
    const json_t *names = json_object_get(fields, "channels");
    *count = 0;
    if (names != NULL && (!json_is_array(names) || json_array_size(names) > most))
        return errmsg_set(problem, ERR_INVALID,
                          "the field \"channels\" must be an array of at most %u channel names",
                          most);
    for (size_t i = 0; i < json_array_size(names); i++) {
        enum err error = person_json_read_channel(slice_of_json(json_array_get(names, i)),
                                                  &out[*count], problem);
        if (error != ERR_OK)
            return error;
        *count += !contains(out, *count, out[*count].name);
    }
    return ERR_OK;
}

json_t *person_json_hex(struct slice bytes)
{
    struct buf text;
    buf_init(&text, 2 * bytes.length);
    text_append_hex(&text, bytes);
    json_t *json = members_new_string("", buf_slice(&text));
    buf_release(&text);
    return json;
}

static json_t *grants_to_json(const struct gossip *gossip, const struct person *person)
{
    json_t *channels = json_array();
    for (unsigned i = 0; i < person->grant_count; i++) {
        const struct grant *grant = &person->grants[i];
        struct slice name = slice_of_text(grant->channel.name);
        if (grant->role == CHANNEL_ROLE_NONE || keyspace_grant_is(grant->channel.name) ||
            grant->channel.generation < control_generation(gossip, name))
            continue;
        bool is_banned = control_is_active(control_find(gossip, name), CONTROL_BAN,
                                           slice_of(person->id, PERSON_ID_BYTES));
        members_append(channels, json_pack("{ss,ss,sb}", "name", grant->channel.name, "role",
                                           channel_role_name(grant->role), "banned", is_banned));
    }
    return channels;
}

static json_t *credentials_to_json(const struct gossip *gossip, const struct person *person)
{
    json_t *credentials = json_array();
    for (unsigned i = 0; i < person->credential_count; i++) {
        const struct credential *credential = &person->credentials[i];
        bool is_token = credential->kind == CREDENTIAL_TOKEN;
        if (credential->is_revoked)
            continue;
        json_t *json = json_pack("{so,ss,so}", "id", json_sprintf("%016" PRIx64, credential->id),
                                 "kind", is_token ? "token" : "device", "created",
                                 members_new_time(credential->created_ms));
        uint64_t synced_ms = is_token ? 0 : presence_ms(gossip, credential->id);
        if (synced_ms != 0)
            members_put(json, "last_synced", members_new_time(synced_ms));
        members_append(credentials, json);
    }
    return credentials;
}

json_t *person_to_json(const struct gossip *gossip, const struct person *person)
{
    json_t *json = json_object();
    members_put(json, "id", person_json_hex(slice_of(person->id, PERSON_ID_BYTES)));
    members_put(json, "name", json_string(person->name));
    members_put(json, "created", members_new_time(person->created_ms));
    members_put(json, "revoked", json_boolean(!person_can_sign_in(person)));
    members_put(json, "channels", grants_to_json(gossip, person));
    members_put(json, "credentials", credentials_to_json(gossip, person));
    return json;
}

json_t *invitation_to_json(const struct cluster_map *map, const struct invitation *invitation)
{
    json_t *json = json_object();
    json_t *channels = json_array();
    json_t *keyspaces = json_array();
    for (unsigned i = 0; i < invitation->channel_count; i++) {
        const char *name = invitation->channels[i].name;
        const struct optimistic_keyspace *keyspace = keyspace_grant_find(map, slice_of_text(name));
        if (keyspace != NULL)
            members_append(keyspaces, json_string(keyspace->name));
        else if (!keyspace_grant_is(name))
            members_append(channels, json_string(name));
    }
    members_put(json, "id", json_sprintf("%016" PRIx64, invitation_id(invitation)));
    members_put(json, "channels", channels);
    members_put(json, "keyspaces", keyspaces);
    members_put(json, "role", json_string(channel_role_name(invitation->role)));
    members_put(json, "name", json_string(invitation->name));
    members_put(json, "person",
                invitation->has_person
                    ? person_json_hex(slice_of(invitation->person, PERSON_ID_BYTES))
                    : json_null());
    members_put(json, "created", members_new_time(invitation->created_ms));
    members_put(json, "expires", members_new_time(invitation->expires_ms));
    return json;
}

void person_json_answer(struct exchange *exchange, unsigned status, const struct person *person,
                        const uint8_t *secret)
{
    json_t *answer = exchange_success();
    members_put(answer, "person", person_to_json(host_gossip(exchange->front->host), person));
    if (secret != NULL) {
        struct buf token;
        buf_init(&token, PERSONAL_TOKEN_BYTES_MAX);
        personal_append_token(&token, person->id, secret);
        members_put(answer, "token", members_new_string("", buf_slice(&token)));
        buf_release(&token);
    }
    exchange_answer(exchange, status, answer);
}
