#include "front/http/server/personal.h"

#include "base/check.h"
#include "base/hash.h"
#include "base/text.h"
#include "core/gossip/control.h"
#include "front/entry/token.h"
#include "people/registry.h"

#include <inttypes.h>
#include <stdio.h>

#define TOKEN_START ACCESS_TOKEN_START "person_"
// The prefix that marks a personal token's identifier in cookies and feed URLs. It cannot be
// confused with a named token, because no token name starts with this character.
#define HANDLE_START "_"

enum { ID_DIGITS = 2 * PERSON_ID_BYTES, CREDENTIAL_DIGITS = 16, SETTINGS_PREFIX_BYTES_MAX = 64 };

_Static_assert(PERSON_ID_BYTES == ACCESS_PERSON_BYTES, "an access holds a person's id");
_Static_assert(sizeof HANDLE_START + ID_DIGITS + CREDENTIAL_DIGITS <= PERSONAL_HANDLE_BYTES_MAX &&
                   PERMIT_RANDOM_NAME_BYTES_MAX < PERSONAL_HANDLE_BYTES_MAX,
               "every handle fits");

// --- tokens and handles

bool personal_looks_like_token(struct slice token)
{
    return text_begins(token, TOKEN_START);
}

struct credential personal_credential_of(const uint8_t secret[PERSONAL_SECRET_BYTES])
{
    struct sha256 hash = sha256_of(slice_of(secret, PERSONAL_SECRET_BYTES));
    return (struct credential){.kind = CREDENTIAL_TOKEN, .id = sha256_head(&hash), .hash = hash};
}

void personal_append_token(struct buf *out, const uint8_t person[PERSON_ID_BYTES],
                           const uint8_t secret[PERSONAL_SECRET_BYTES])
{
    buf_append_slice(out, slice_of_text(TOKEN_START));
    text_append_hex(out, slice_of(person, PERSON_ID_BYTES));
    buf_append_u8(out, '_');
    text_append_hex(out, slice_of(secret, PERSONAL_SECRET_BYTES));
}

static const struct optimistic_keyspace *annotations_of(const struct front *front)
{
    const struct cluster_map *map = host_map(front->host);
    return map == NULL ? NULL
                       : cluster_map_optimistic_named(map, slice_of_text(KEYSPACE_ANNOTATIONS));
}

struct access personal_access_of(const struct front *front, const uint8_t person[PERSON_ID_BYTES],
                                 const struct credential *credential)
{
    const struct optimistic_keyspace *family = annotations_of(front);
    struct access access = {.is_personal = true,
                            .permit = {.role = ROLE_WRITE,
                                       .sum = credential->hash,
                                       .keyspace_count = 1,
                                       .keyspaces = {family != NULL ? family->id : UINT32_MAX}}};
    memcpy(access.person, person, PERSON_ID_BYTES);
    snprintf(access.permit.name, sizeof access.permit.name, "person %02x%02x%02x%02x", person[0],
             person[1], person[2], person[3]);
    return access;
}

// Loads a person from the user registry, and sets `*token` to that person's token with the ID
// `credential`.
static enum err read_token(const struct front *front, const uint8_t id[PERSON_ID_BYTES],
                           uint64_t credential, struct person *person,
                           const struct credential **token)
{
    enum err error = registry_person(front->registry, id, person);
    *token = error == ERR_OK ? person_credential(person, credential) : NULL;
    if (*token != NULL && (*token)->kind == CREDENTIAL_TOKEN)
        return ERR_OK;
    return error == ERR_UNAVAILABLE || host_status(front->host).is_catching_up ? ERR_UNAVAILABLE
                                                                               : ERR_DENIED;
}

static enum err find_access(const struct front *front, const uint8_t id[PERSON_ID_BYTES],
                            uint64_t credential, struct access *out)
{
    struct person person;
    const struct credential *token;
    enum err error = read_token(front, id, credential, &person, &token);
    if (error == ERR_OK)
        *out = personal_access_of(front, id, token);
    return error;
}

enum err personal_find_token(const struct front *front, struct slice token, struct access *out)
{
    uint8_t id[PERSON_ID_BYTES];
    uint8_t secret[PERSONAL_SECRET_BYTES];
    struct access found;
    struct cursor in = cursor_of(token);
    if (!slice_equal(cursor_bytes(&in, strlen(TOKEN_START)), slice_of_text(TOKEN_START)) ||
        !text_read_hex(cursor_bytes(&in, ID_DIGITS), id, sizeof id) || cursor_u8(&in) != '_' ||
        !text_read_hex(cursor_bytes(&in, cursor_left(&in)), secret, sizeof secret))
        return access_find(token, front->token, host_map(front->host), out);
    struct credential given = personal_credential_of(secret);
    enum err error = find_access(front, id, given.id, &found);
    if (error != ERR_OK)
        return error;
    if (!token_is(slice_of(given.hash.bytes, SHA256_BYTES),
                  slice_of(found.permit.sum.bytes, SHA256_BYTES)))
        return ERR_DENIED;
    *out = found;
    return ERR_OK;
}

void personal_append_handle(struct buf *out, const struct access *access)
{
    if (!access->is_personal) {
        buf_append_slice(out, slice_of_text(access->permit.name));
        return;
    }
    buf_append_slice(out, slice_of_text(HANDLE_START));
    text_append_hex(out, slice_of(access->person, PERSON_ID_BYTES));
    buf_append_format(out, "%016" PRIx64, sha256_head(&access->permit.sum));
}

// A token that a restored registry lacks is unknown, but has not been revoked.
static enum err check_revoked(const struct front *front, uint64_t credential)
{
    struct buf value;
    enum err error =
        registry_entry(front->registry, entry_key_of_id(ENTRY_REVOKED, credential), &value);
    buf_release(&value);
    return error == ERR_OK ? ERR_DENIED : error;
}

enum err personal_find_handle(const struct front *front, struct slice handle, struct access *out)
{
    const struct cluster_map *map = host_map(front->host);
    uint8_t id[PERSON_ID_BYTES];
    uint64_t credential;
    struct cursor in = cursor_of(handle);
    if (map == NULL)
        return ERR_UNAVAILABLE;
    if (cursor_u8(&in) == HANDLE_START[0] &&
        text_read_hex(cursor_bytes(&in, ID_DIGITS), id, sizeof id) &&
        text_read_hex_u64(cursor_bytes(&in, cursor_left(&in)), &credential)) {
        enum err error = find_access(front, id, credential, out);
        return error == ERR_DENIED ? check_revoked(front, credential) : error;
    }
    const struct permit *permit = cluster_map_permit_named(map, handle);
    if (permit == NULL || permit->has_password)
        return ERR_DENIED;
    return access_grant(map, permit, out);
}

enum err personal_load(struct exchange *exchange)
{
    const struct access *access = &exchange->access;
    const struct credential *token;
    struct person person;
    enum err error = read_token(exchange->front, access->person, sha256_head(&access->permit.sum),
                                &person, &token);
    if (error != ERR_OK)
        return error == ERR_UNAVAILABLE && exchange->person != NULL ? ERR_OK : error;
    if (exchange->person == NULL)
        exchange->person = memory_new(sizeof person);
    *exchange->person = person;
    return ERR_OK;
}

// --- permissions

static enum channel_role role_of_person(const struct gossip *gossip, const struct person *person,
                                        struct slice channel)
{
    const struct grant *grant = person == NULL ? NULL : person_grant(person, channel);
    if (grant == NULL || grant->channel.generation != control_generation(gossip, channel) ||
        control_is_active(control_find(gossip, channel), CONTROL_BAN,
                          slice_of(person->id, PERSON_ID_BYTES)))
        return CHANNEL_ROLE_NONE;
    return grant->role;
}

// Returns this node's role in a channel when the node is not a cluster member. Such a node can
// write, unless its signing key belongs to a registered person (as on a guest's device) who has no
// write permission for the channel. It can moderate if `may_moderate` is set and that person can.
static enum channel_role role_of_roaming_peer(const struct gossip *gossip, struct slice channel,
                                              bool may_moderate)
{
    struct replica *control = control_find(gossip, channel);
    uint8_t author[PERSON_ID_BYTES];
    if (control == NULL || gossip->author == NULL)
        return CHANNEL_ROLE_WRITE;
    struct signing_key key = signing_key_of(gossip->author);
    space_fingerprint(&key, author);
    struct control_access access = control_access_of_author(control, author);
    if (may_moderate && access.role == CHANNEL_ROLE_MODERATE)
        return CHANNEL_ROLE_MODERATE;
    return access.number > 0 && access.role < CHANNEL_ROLE_WRITE ? CHANNEL_ROLE_READ
                                                                 : CHANNEL_ROLE_WRITE;
}

enum channel_role personal_role(const struct exchange *exchange, struct slice channel)
{
    const struct host *host = exchange->front->host;
    const struct gossip *gossip = host_gossip(host);
    enum role role = exchange->access.permit.role;
    if (gossip == NULL || host_map(host) == NULL)
        return CHANNEL_ROLE_NONE;
    if (exchange->access.is_personal)
        return role_of_person(gossip, exchange->person, channel);
    if (!role_includes(role, ROLE_WRITE))
        return CHANNEL_ROLE_READ;
    if (cluster_map_node_of_store(host_map(host), gossip->config.self) == NULL)
        return role_of_roaming_peer(gossip, channel,
                                    exchange->front->is_guest && role == ROLE_ADMIN);
    return role == ROLE_ADMIN ? CHANNEL_ROLE_MODERATE : CHANNEL_ROLE_WRITE;
}

uint64_t personal_hash_roles(const struct exchange *exchange)
{
    const struct person *person = exchange->person;
    uint64_t hash = 0;
    for (unsigned i = 0; person != NULL && i < person->grant_count; i++) {
        struct slice channel = slice_of_text(person->grants[i].channel.name);
        hash = hash64(channel, hash + personal_role(exchange, channel));
    }
    return hash;
}

void personal_append_settings_prefix(struct buf *out, const struct exchange *exchange)
{
    if (!exchange->access.is_personal)
        return;
    buf_append_slice(out, slice_of_text("person/"));
    text_append_hex(out, slice_of(exchange->access.person, PERSON_ID_BYTES));
    buf_append_u8(out, '/');
}

static bool is_own_setting(const struct exchange *exchange, struct slice key)
{
    struct buf prefix;
    buf_init(&prefix, SETTINGS_PREFIX_BYTES_MAX);
    personal_append_settings_prefix(&prefix, exchange);
    bool is_own = slice_begins(key, buf_slice(&prefix));
    buf_release(&prefix);
    return is_own;
}

static bool has_role(const struct exchange *exchange, const struct request *request,
                     enum channel_role needed)
{
    const struct optimistic_keyspace *family = annotations_of(exchange->front);
    return family != NULL && request->keyspace == family->id &&
           personal_role(exchange, request->channel) >= needed;
}

const struct request *personal_narrow(const struct exchange *exchange,
                                      const struct request *request, struct request *copy)
{
    switch (request->kind) {
    case REQUEST_KEEP:
        return is_own_setting(exchange, request->key) ? request : NULL;
    case REQUEST_KEPT:
        return is_own_setting(exchange, request->list.prefix) ? request : NULL;
    case REQUEST_READ:
    case REQUEST_SCAN:
        return has_role(exchange, request, CHANNEL_ROLE_READ) ? request : NULL;
    case REQUEST_PUT:
    case REQUEST_DELETE:
        if (!has_role(exchange, request, CHANNEL_ROLE_WRITE))
            return NULL;
        *copy = *request;
        copy->item.author = &exchange->person->secret;
        return copy;
    default:
        return NULL;
    }
}
