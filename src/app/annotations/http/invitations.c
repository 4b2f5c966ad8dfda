// /v1/invitations, where an administrator creates, lists and cancels invitations, and
// /v1/invitation, where the holder of a link looks at an invitation and accepts it in a browser.
#include "app/annotations/http/annotation_handlers.h"
#include "app/annotations/http/annotation_target.h"
#include "app/annotations/http/channel_maker.h"
#include "app/annotations/http/person_json.h"
#include "front/http/server/registry_call.h"
#include "base/check.h"
#include "base/log.h"
#include "base/mac.h"
#include "base/text.h"
#include "core/gossip/keyspace_grant.h"
#include "front/http/server/bearer.h"
#include "front/http/server/browser_session.h"
#include "front/http/server/forwarded.h"
#include "front/http/server/target.h"
#include "json/members.h"

#include <inttypes.h>
#include <stdlib.h>

enum {
    DAY_S = 24 * 3600,
    LIFETIME_S_DEFAULT = 7 * DAY_S,
    LIFETIME_S_MAX = 366 * DAY_S,
    DEVICE_LIFETIME_MS = 10 * 60 * 1000,
    LINK_TEXT_BYTES_MAX = 8192,
    LOOPBACK_NET = 127,
};

struct invitations_work {
    struct channel_maker maker;
    struct invitation invitation;
    struct redemption redemption;
    char name[PERSON_NAME_BYTES_MAX + 1];        // holds the bytes of `redemption.name`
    uint8_t token_secret[PERSONAL_SECRET_BYTES]; // the secret of the token that accepting creates
    struct access existing; // the identity of an invited person who is already signed in
    uint64_t id;            // the ID of the invitation to cancel
    struct registry_page page;
    json_t *invitations;
};

static void end_invitations_work(void *context)
{
    struct invitations_work *work = context;
    buf_release(&work->page.entries);
    json_decref(work->invitations);
    free(work);
}

static struct invitations_work *begin_invitations_work(struct exchange *exchange)
{
    exchange->work = memory_zeroed(1, sizeof(struct invitations_work));
    exchange->end_work = end_invitations_work;
    return exchange->work;
}

static struct sha256 hash_of_secret(const struct invitations_work *work)
{
    return sha256_of(slice_of(work->redemption.secret, INVITATION_SECRET_BYTES));
}

typedef enum err field_reader(struct exchange *exchange, const json_t *fields,
                              struct errmsg *problem);

// Allocates the request's state and parses its JSON body with `read`. Returns NULL if it has sent
// an error response.
static struct invitations_work *take_body(struct exchange *exchange, field_reader *read)
{
    struct invitations_work *work = begin_invitations_work(exchange);
    struct errmsg problem;
    json_t *fields =
        annotation_arguments_only(exchange, NULL, 0) ? annotation_body(exchange) : NULL;
    if (fields == NULL)
        return NULL;
    enum err error = read(exchange, fields, &problem);
    json_decref(fields);
    if (error != ERR_OK)
        annotation_fail(exchange, error, &problem);
    return error == ERR_OK ? work : NULL;
}

// --- links

// Returns the "host:port" at which other people reach this node's web page. Behind a trusted proxy,
// that is the address to which the administrator sent this request.
static struct slice public_address(const struct exchange *exchange)
{
    const struct host *host = exchange->front->host;
    const struct map_node *self = cluster_map_node(host_map(host), host_status(host).self);
    struct slice requested = exchange_proxy_header(exchange, "X-Forwarded-Host");
    size_t at;
    const char *reason;
    if (requested.length == 0 && exchange_proxy_header(exchange, "X-Forwarded-For").length > 0)
        requested = exchange_header(exchange, "Host");
    if (requested.length > 0 && requested.length <= ADDRESS_BYTES_MAX &&
        text_is_clean(requested, "", &at, &reason))
        return requested;
    return slice_of_text(self != NULL ? self->http_address : "");
}

static bool is_loopback(struct slice address)
{
    const uint8_t *colon = memrchr(address.bytes, ':', address.length);
    bool has_port = colon != NULL && address.bytes[address.length - 1] != ']';
    struct slice host =
        has_port ? slice_of(address.bytes, (size_t)(colon - address.bytes)) : address;
    union ip_address ip;
    if (!ip_address_parse(host, &ip))
        return slice_equal(host, slice_of_text("localhost"));
    return ip.any.sa_family == AF_INET ? ip_address_bytes(&ip).bytes[0] == LOOPBACK_NET
                                       : IN6_IS_ADDR_LOOPBACK(&ip.six.sin6_addr);
}

static bool is_first_loopback(const struct buf *addresses)
{
    size_t length = 0;
    while (length < addresses->length && addresses->bytes[length] != ',')
        length++;
    return length > 0 && is_loopback(slice_of(addresses->bytes, length));
}

// `brusio join` waits for these keyspaces. A name could also be that of a deleted keyspace, of
// which the device still has a copy.
static void append_keyspace_ids(struct buf *out, const struct invitation *invitation)
{
    const char *separator = "&keyspaces=";
    for (unsigned i = 0; i < invitation->channel_count; i++) {
        uint32_t id = keyspace_grant_id(slice_of_text(invitation->channels[i].name));
        if (id == 0)
            continue;
        buf_append_format(out, "%s%" PRIu32, separator, id);
        separator = ",";
    }
}

// Appends the part of an invitation link after '#'. The secret goes there because browsers do not
// send that part to servers.
static void append_fragment(struct buf *out, const struct invitations_work *work,
                            const struct registry_root *root, struct slice guest_addresses)
{
    struct signing_key authority = signing_key_of(&root->authority);
    buf_append_slice(out, slice_of_text("invite="));
    text_append_hex(out, slice_of(work->redemption.secret, INVITATION_SECRET_BYTES));
    buf_append_slice(out, slice_of_text("&ca="));
    text_append_hex(out, slice_of(authority.bytes, sizeof authority.bytes));
    append_keyspace_ids(out, &work->invitation);
    if (guest_addresses.length > 0)
        buf_append_slice(out, slice_of_text("&at="));
    buf_append_slice(out, guest_addresses);
}

static void append_link(struct buf *out, const struct exchange *exchange, struct slice fragment)
{
    struct slice prefix = forwarded_prefix(exchange_proxy_header(exchange, "X-Forwarded-Prefix"));
    bool is_https = exchange->front->is_secret ||
                    forwarded_is_https(exchange_proxy_header(exchange, "X-Forwarded-Proto"));
    buf_append_slice(out, slice_of_text(is_https ? "https://" : "http://"));
    buf_append_slice(out, public_address(exchange));
    if (prefix.length > 1)
        buf_append_slice(out, prefix);
    buf_append_slice(out, slice_of_text("/#"));
    buf_append_slice(out, fragment);
}

// --- creating

static void answer_created(struct exchange *exchange)
{
    const struct invitations_work *work = exchange->work;
    struct registry_root root;
    struct buf fragment;
    struct buf link;
    struct buf guests;
    if (registry_root(exchange->front->registry, &root) != ERR_OK) {
        exchange_poll(exchange, answer_created); // the local copy of the registry lags
        return;
    }
    log_line(LOG_INFO, "invitation %016" PRIx64 " was created by \"%s\"",
             invitation_id(&work->invitation), access_name(&exchange->access));
    buf_init(&fragment, LINK_TEXT_BYTES_MAX);
    buf_init(&link, LINK_TEXT_BYTES_MAX);
    buf_init(&guests, LINK_TEXT_BYTES_MAX);
    if (exchange->front->guest_addresses != NULL)
        exchange->front->guest_addresses(exchange->front->measure_context, &guests);
    append_fragment(&fragment, work, &root, buf_slice(&guests));
    append_link(&link, exchange, buf_slice(&fragment));
    json_t *answer = exchange_success();
    members_put(answer, "invitation",
                invitation_to_json(host_map(exchange->front->host), &work->invitation));
    members_put(answer, "link", members_new_string("", buf_slice(&link)));
    members_put(answer, "fragment", members_new_string("", buf_slice(&fragment)));
    members_put(answer, "loopback", json_boolean(is_loopback(public_address(exchange))));
    members_put(answer, "guest_loopback", json_boolean(is_first_loopback(&guests)));
    exchange_answer(exchange, 201, answer);
    buf_release(&fragment);
    buf_release(&link);
    buf_release(&guests);
}

static void submit_invitation(struct exchange *exchange)
{
    struct invitations_work *work = exchange->work;
    registry_call_change(exchange, change_invite, &work->invitation, answer_created);
}

static enum err read_invitee(const json_t *fields, struct invitation *out, struct errmsg *problem)
{
    out->has_person = members_have(fields, "person");
    if (out->has_person &&
        !text_read_hex(members_slice(fields, "person"), out->person, PERSON_ID_BYTES))
        return errmsg_set(problem, ERR_INVALID,
                          "the field \"person\" must be a person's id from /v1/people");
    if (!out->has_person && out->channel_count == 0)
        return errmsg_set(problem, ERR_INVALID,
                          "an invitation for a new person needs at least one channel or keyspace");
    return person_json_read_name(fields, out->name, problem);
}

static enum err add_keyspace(const struct cluster_map *map, struct slice name,
                             struct invitation *out, struct errmsg *problem)
{
    if (!keyspace_name_is_valid(name))
        return errmsg_set(problem, ERR_INVALID, "the field \"keyspaces\" has an invalid name");
    const struct optimistic_keyspace *keyspace = cluster_map_optimistic_named(map, name);
    if (keyspace == NULL || !keyspace_grant_is_possible(keyspace))
        return errmsg_set(problem, ERR_INVALID,
                          "cannot invite a device to \"%.*s\": name an existing optimistic "
                          "keyspace that is neither signed nor a family",
                          (int)name.length, (const char *)name.bytes);
    if (out->role == CHANNEL_ROLE_MODERATE)
        return errmsg_set(problem, ERR_INVALID, "the role in a keyspace must be read or write");
    struct keyspace_grant grant = keyspace_grant_of(keyspace->id, keyspace->secret);
    memcpy(out->channels[out->channel_count++].name, grant.channel, sizeof grant.channel);
    return ERR_OK;
}

static enum err read_keyspaces(const struct cluster_map *map, const json_t *names,
                               struct invitation *out, struct errmsg *problem)
{
    enum err error = ERR_OK;
    if (names != NULL && (!json_is_array(names) ||
                          out->channel_count + json_array_size(names) > INVITATION_CHANNELS_MAX))
        return errmsg_set(problem, ERR_INVALID,
                          "the field \"keyspaces\" must be an array; the limit is %u channels and "
                          "keyspaces together",
                          INVITATION_CHANNELS_MAX);
    for (size_t i = 0; i < json_array_size(names) && error == ERR_OK; i++)
        error = add_keyspace(map, slice_of_json(json_array_get(names, i)), out, problem);
    return error;
}

static enum err read_invitation(struct exchange *exchange, const json_t *fields,
                                struct errmsg *problem)
{
    static const char *const names[] = {"channels",  "keyspaces", "role",
                                        "expires_s", "name",      "person"};
    struct invitation *out = &((struct invitations_work *)exchange->work)->invitation;
    int64_t lifetime_s = LIFETIME_S_DEFAULT;
    enum err error = members_only(fields, names, sizeof names / sizeof *names, problem);
    if (error == ERR_OK)
        error = person_json_read_channels(fields, INVITATION_CHANNELS_MAX, out->channels,
                                          &out->channel_count, problem);
    if (error == ERR_OK)
        error = person_json_read_role(fields, &out->role, problem);
    if (error == ERR_OK)
        error = read_keyspaces(host_map(exchange->front->host),
                               json_object_get(fields, "keyspaces"), out, problem);
    if (error == ERR_OK && members_have(fields, "expires_s"))
        error = members_integer(fields, "expires_s", 1, LIFETIME_S_MAX, &lifetime_s, problem);
    if (error != ERR_OK)
        return error;
    out->created_ms = annotation_wall_ms(exchange);
    out->expires_ms = out->created_ms + (uint64_t)lifetime_s * 1000;
    return read_invitee(fields, out, problem);
}

void handle_invitation_create(struct exchange *exchange)
{
    struct invitations_work *work =
        target_map(exchange) != NULL ? take_body(exchange, read_invitation) : NULL;
    if (work == NULL)
        return;
    registry_random(work->redemption.secret, INVITATION_SECRET_BYTES);
    work->invitation.hash = hash_of_secret(work);
    for (unsigned i = 0; i < work->invitation.channel_count; i++)
        if (!keyspace_grant_is(work->invitation.channels[i].name))
            work->maker.names[work->maker.count++] = work->invitation.channels[i].name;
    channel_maker_run(exchange, submit_invitation);
}

// Derives the secret of a person's own invitation from the person's signing key. It changes only
// with the period and with the person's credentials, so repeated requests rewrite one invitation
// and cannot fill the registry.
static void derive_device_secret(const struct person *person, uint64_t period,
                                 uint8_t out[INVITATION_SECRET_BYTES])
{
    struct buf message;
    buf_init(&message, PERSON_BYTES_MAX);
    buf_append_format(&message, "device invitation %" PRIu64, period);
    for (unsigned i = 0; i < person->credential_count; i++)
        buf_append_u64_be(&message, person->credentials[i].id);
    struct mac mac = mac_of(slice_of(&person->secret, sizeof person->secret), buf_slice(&message));
    _Static_assert(sizeof mac.bytes == INVITATION_SECRET_BYTES, "the MAC is the secret");
    memcpy(out, mac.bytes, sizeof mac.bytes);
    buf_release(&message);
}

void handle_device_invitation_create(struct exchange *exchange)
{
    const struct person *person = exchange->person;
    if (!annotation_arguments_only(exchange, NULL, 0))
        return;
    if (!exchange->access.is_personal) {
        exchange_fail(exchange, 403, "denied",
                      "only a personal token can invite its own device: an administrator uses "
                      "`brusio invite --person`");
        return;
    }
    struct invitations_work *work = begin_invitations_work(exchange);
    uint64_t now_ms = annotation_wall_ms(exchange);
    derive_device_secret(person, now_ms / DEVICE_LIFETIME_MS, work->redemption.secret);
    work->invitation = (struct invitation){.hash = hash_of_secret(work),
                                           .created_ms = now_ms,
                                           .expires_ms = now_ms + DEVICE_LIFETIME_MS,
                                           .role = CHANNEL_ROLE_WRITE,
                                           .has_person = true};
    memcpy(work->invitation.person, person->id, PERSON_ID_BYTES);
    submit_invitation(exchange);
}

// --- listing and cancelling

static void add_invitation_page(struct exchange *exchange)
{
    struct invitations_work *work = exchange->work;
    struct cursor in = cursor_of(buf_slice(&work->page.entries));
    while (cursor_left(&in) > 0) {
        cursor_counted(&in);
        if (invitation_decode(cursor_counted(&in), &work->invitation) == ERR_OK &&
            invitation_is_open(&work->invitation, annotation_wall_ms(exchange)))
            members_append(work->invitations,
                           invitation_to_json(host_map(exchange->front->host), &work->invitation));
    }
    if (work->page.slot < SLOTS) {
        registry_call_list(exchange, &work->page, add_invitation_page);
        return;
    }
    json_t *answer = exchange_success();
    members_put(answer, "invitations", json_incref(work->invitations));
    exchange_answer(exchange, 200, answer);
}

void handle_invitations(struct exchange *exchange)
{
    struct invitations_work *work = begin_invitations_work(exchange);
    work->invitations = json_array();
    work->page.kind = ENTRY_INVITATION;
    if (annotation_arguments_only(exchange, NULL, 0))
        registry_call_list(exchange, &work->page, add_invitation_page);
}

static void answer_cancelled(struct exchange *exchange)
{
    log_line(LOG_INFO, "invitation %016" PRIx64 " was cancelled by \"%s\"",
             ((const struct invitations_work *)exchange->work)->id, access_name(&exchange->access));
    exchange_empty(exchange, 204);
}

void handle_invitation_cancel(struct exchange *exchange)
{
    struct invitations_work *work = begin_invitations_work(exchange);
    if (text_read_hex_u64(exchange->rest, &work->id))
        registry_call_change(exchange, change_cancel_invitation, &work->id, answer_cancelled);
    else
        exchange_fail(exchange, 404, "not_found",
                      "an invitation's id has 16 hexadecimal digits: see /v1/invitations");
}

// --- accepting
//
// These routes need no token. They are not rate-limited, because a secret has 256 random bits.

static enum err read_acceptance(struct exchange *exchange, const json_t *fields,
                                struct errmsg *problem)
{
    static const char *const names[] = {"secret", "name"};
    struct invitations_work *work = exchange->work;
    enum err error = members_only(fields, names, sizeof names / sizeof *names, problem);
    if (error == ERR_OK && !text_read_hex(members_slice(fields, "secret"), work->redemption.secret,
                                          INVITATION_SECRET_BYTES))
        error = errmsg_set(problem, ERR_INVALID,
                           "the invitation link is incomplete: its secret must have %u hexadecimal "
                           "digits; copy the whole link",
                           2 * INVITATION_SECRET_BYTES);
    return error == ERR_OK ? person_json_read_name(fields, work->name, problem) : error;
}

static void answer_found_invitations(struct exchange *exchange)
{
    json_t *answer = exchange_success();
    members_put(answer, "invitation",
                invitation_to_json(host_map(exchange->front->host),
                                   &((const struct invitations_work *)exchange->work)->invitation));
    exchange_answer(exchange, 200, answer);
}

void handle_invitation(struct exchange *exchange)
{
    struct invitations_work *work = take_body(exchange, read_acceptance);
    if (work == NULL)
        return;
    work->invitation.hash = hash_of_secret(work);
    registry_call_change(exchange, change_find_invitation, &work->invitation,
                         answer_found_invitations);
}

static void answer_accepted(struct exchange *exchange)
{
    const struct invitations_work *work = exchange->work;
    const struct redemption *redemption = &work->redemption;
    const struct sha256 hash = hash_of_secret(work);
    bool is_new = redemption->existing == NULL;
    struct access access =
        personal_access_of(exchange->front, redemption->person.id, &redemption->credential);
    log_line(LOG_INFO, "invitation %016" PRIx64 " was accepted by %s", sha256_head(&hash),
             access_name(&access));
    person_json_answer(exchange, is_new ? 201 : 200, &redemption->person,
                       is_new ? work->token_secret : NULL);
    browser_session_begin(exchange, host_map(exchange->front->host), &access);
}

// Returns whether the request comes from a person who is signed in.
static bool find_existing(const struct exchange *exchange, struct access *out)
{
    struct slice token = bearer_token(exchange_header(exchange, "Authorization"));
    return (personal_find_token(exchange->front, token, out) == ERR_OK ||
            (browser_session_is_of_page(exchange) && browser_session_is_valid(exchange, out))) &&
           out->is_personal;
}

void handle_invitation_accept(struct exchange *exchange)
{
    struct invitations_work *work = take_body(exchange, read_acceptance);
    if (work == NULL)
        return;
    struct redemption *redemption = &work->redemption;
    redemption->name = slice_of_text(work->name);
    registry_random(&redemption->author, sizeof redemption->author);
    registry_random(work->token_secret, sizeof work->token_secret);
    redemption->credential = personal_credential_of(work->token_secret);
    if (find_existing(exchange, &work->existing)) {
        redemption->existing = work->existing.person;
        redemption->credential.hash = work->existing.permit.sum;
        redemption->credential.id = sha256_head(&work->existing.permit.sum);
    }
    registry_call_change(exchange, change_redeem, redemption, answer_accepted);
}
