#include "core/guest/guest_server.h"

#include "base/check.h"
#include "core/causal/baseline_codec.h"
#include "core/gossip/presence.h"
#include "core/gossip/rumors.h"
#include "core/gossip/sync_table.h"
#include "core/guest/guest_batch.h"
#include "core/guest/guest_deletion.h"
#include "core/guest/guest_dots.h"
#include "core/guest/guest_intake.h"
#include "core/guest/recovery/guest_offer.h"
#include "core/guest/guest_pace.h"
#include "core/guest/guest_repair.h"
#include "core/guest/guest_keyspaces.h"
#include "core/guest/recovery/lost_store.h"
#include "core/space/space_damage.h"

#include <stdlib.h>

enum { NOTICE_BYTES_MAX = 64 << 10, SAMPLES_PER_TURNOVER = 8 };

void guest_server_release(struct guest_server *server)
{
    for (uint32_t i = 0; i < server->roster_count; i++)
        free(server->rosters[i].items);
    free(server->rosters);
    guest_backlogs_release(&server->backlogs);
}

void guest_client_release(struct guest_client *client)
{
    free(client->channels);
}

// --- the client's channels

// Returns the index of a channel's roster (its list of recently seen guests), and creates the
// roster if necessary. A new roster reuses the entry of a deleted channel if possible.
static uint32_t roster_of(struct guest_server *server, const struct gossip *gossip,
                          uint64_t control)
{
    uint32_t at = 0;
    for (uint32_t i = 0; i < server->roster_count; i++)
        if (server->rosters[i].control == control)
            return i;
    while (at < server->roster_count && replica_find(gossip, server->rosters[at].control) != NULL)
        at++;
    if (at == server->roster_count)
        server->rosters =
            memory_resize(server->rosters, ++server->roster_count * sizeof *server->rosters);
    else
        free(server->rosters[at].items);
    server->rosters[at] = (struct guest_roster){.control = control};
    return at;
}

// Returns the replica that holds the channel or keyspace whose access records are in `control`, or
// NULL. A shared channel that has no notes yet may have no such replica, and a member then creates
// it.
static const struct replica *notes_of(struct guest_local *local, const struct replica *control)
{
    const struct optimistic_keyspace *family = guest_local_family(local, false);
    struct slice name = slice_of_text(control->channel);
    if (keyspace_grant_is(control->channel)) {
        const struct optimistic_keyspace *keyspace =
            keyspace_grant_find(&local->node.agreement->map, name);
        return keyspace != NULL ? replica_find_named(local->gossip, keyspace->id, slice_of(NULL, 0))
                                : NULL;
    }
    if (guest_local_is_member(local) &&
        peering_keep_channel(local->node.peering, family, name, 0) != ERR_OK)
        return NULL;
    return replica_find_named(local->gossip, family->id, name);
}

void guest_server_list_channels(struct guest_server *server, struct guest_local *local,
                                struct guest_client *client)
{
    client->channel_count = 0;
    for (const struct replica *control = guest_access_next_control(local, NULL); control != NULL;
         control = guest_access_next_control(local, control)) {
        if (guest_access_of(local, &client->identity, control->space.id).replica == NULL)
            continue;
        const struct replica *notes = notes_of(local, control);
        if (notes == NULL)
            continue;
        client->channels =
            memory_resize(client->channels, (client->channel_count + 1) * sizeof *client->channels);
        client->channels[client->channel_count++] = (struct guest_channel){
            .control = control->space.id,
            .notes = notes->space.id,
            .roster = guest_local_is_member(local) && !replica_is_keyspace(notes)
                          ? roster_of(server, local->gossip, control->space.id)
                          : UINT32_MAX};
    }
}

static uint64_t revision_of(const struct guest_local *local, uint64_t space)
{
    const struct replica *replica = replica_find(local->gossip, space);
    return replica != NULL ? replica->space.revision : UINT64_MAX;
}

// Returns a number that changes when a channel's guests need a new sample of the roster. In a large
// roster, a single new address matters little, and is not worth a message to every guest.
static uint64_t roster_mark(const struct guest_server *server, const struct guest_channel *channel)
{
    if (channel->roster == UINT32_MAX)
        return 0;
    const struct guest_roster *roster = &server->rosters[channel->roster];
    uint64_t step = 1;
    while (roster->count > GUEST_CONTACTS_MAX && step * SAMPLES_PER_TURNOVER < roster->count)
        step *= 2;
    return roster->revision / step * step;
}

uint64_t guest_server_mark(const struct guest_server *server, const struct guest_local *local,
                           const struct guest_client *client)
{
    uint64_t mark = guest_view_hash(buf_slice(&local->view));
    for (uint32_t i = 0; i < client->channel_count; i++) {
        const struct guest_channel *channel = &client->channels[i];
        bool is_paused = guest_keyspaces_is_paused(&local->node.agreement->map,
                                                   replica_find(local->gossip, channel->notes));
        uint64_t words[] = {channel->control, revision_of(local, channel->control),
                            revision_of(local, channel->notes), roster_mark(server, channel),
                            is_paused};
        mark = hash64(slice_of(words, sizeof words), mark);
    }
    return mark;
}

// --- answering HELLO messages

// Records the client's address, so that other guests can reach it. The client supplies only the
// port. The host comes from the connection, so a guest cannot direct other guests to a third party
// (rule R24).
static void note_address(struct guest_server *server, struct guest_local *local,
                         const struct guest_client *client, uint64_t port)
{
    struct guest_contact contact;
    struct buf address;
    buf_init(&address, 2 * sizeof contact.address);
    buf_append_format(&address, "%s:%u", client->host, (unsigned)port);
    if (port != 0 && port <= UINT16_MAX && client->channel_count > 0 &&
        guest_contact_init(&contact, client->identity.device, buf_slice(&address))) {
        for (uint32_t i = 0; i < client->channel_count; i++)
            if (client->channels[i].roster != UINT32_MAX)
                guest_roster_note(&server->rosters[client->channels[i].roster], &contact,
                                  &local->rng);
        if (!guest_local_is_member(local))
            guest_contacts_note(&local->contacts, &contact);
    }
    buf_release(&address);
}

static void append_channel(struct buf *out, const struct guest_local *local,
                           const struct guest_channel *channel)
{
    const struct replica *control = replica_find(local->gossip, channel->control);
    CHECK(control != NULL); // the client's channels were listed in this step
    const struct optimistic_keyspace *keyspace =
        keyspace_grant_find(&local->node.agreement->map, slice_of_text(control->channel));
    buf_append_counted(out, slice_of_text(control->channel));
    if (keyspace != NULL)
        optimistic_keyspace_encode(out, keyspace);
    buf_append_u64_be(out, channel->control);
    buf_append_varint(out, revision_of(local, channel->control));
    buf_append_u64_be(out, channel->notes);
    buf_append_varint(out, revision_of(local, channel->notes));
}

// Appends a random sample of at most `wanted` addresses from a roster, and returns their number.
static uint32_t append_sample(struct buf *out, struct guest_local *local,
                              struct guest_roster *roster, uint64_t except, uint32_t wanted)
{
    struct replica *control = replica_find(local->gossip, roster->control);
    uint32_t count = 0;
    for (uint32_t i = 0; i < roster->count && count < wanted; i++) {
        struct guest_contact *drawn = &roster->items[i + rng_below(&local->rng, roster->count - i)];
        struct guest_contact contact = *drawn;
        *drawn = roster->items[i];
        roster->items[i] = contact;
        if (contact.device == except ||
            control_access_of_device(control, contact.device).role == CHANNEL_ROLE_NONE)
            continue;
        guest_contact_encode(out, &contact);
        count++;
    }
    return count;
}

// Appends addresses from each of the client's channels, unless the client already has current ones.
static void append_contacts(struct buf *out, struct guest_server *server, struct guest_local *local,
                            struct guest_client *client)
{
    uint32_t room = GUEST_CONTACTS_MAX;
    uint64_t mark = 0;
    for (uint32_t i = 0; i < client->channel_count; i++) {
        const struct guest_channel *channel = &client->channels[i];
        mark +=
            channel->control + revision_of(local, channel->control) + roster_mark(server, channel);
    }
    for (uint32_t i = 0; i < client->channel_count && mark != client->told_contacts; i++) {
        uint32_t left = client->channel_count - i;
        if (client->channels[i].roster != UINT32_MAX)
            room -= append_sample(out, local, &server->rosters[client->channels[i].roster],
                                  client->identity.device, (room + left - 1) / left);
    }
    client->told_contacts = mark;
}

// Appends the records that revoke or ban this guest, for each channel to which it has lost access.
// The guest then stops accepting local writes to those channels.
static void append_notices(struct buf *out, const struct guest_local *local,
                           const struct guest_identity *identity)
{
    struct buf records;
    buf_init(&records, NOTICE_BYTES_MAX);
    for (struct replica *control = guest_access_next_control(local, NULL); control != NULL;
         control = guest_access_next_control(local, control)) {
        struct control_access grant = control_access_of_device(control, identity->device);
        if (grant.number == 0 || grant.role != CHANNEL_ROLE_NONE)
            continue;
        buf_clear(&records);
        guest_access_append_records(&records, control, identity);
        if (records.length == 0)
            continue;
        buf_append_u64_be(out, control->space.id);
        buf_append_counted(out, buf_slice(&records));
    }
    buf_release(&records);
}

static void welcome(struct guest_server *server, struct guest_local *local,
                    struct guest_client *client, const struct guest_message_hello *hello,
                    struct buf *reply)
{
    struct slice view = buf_slice(&local->view);
    struct buf channels, contacts, notices;
    buf_init(&channels, GUEST_MESSAGE_BYTES_MAX);
    buf_init(&contacts, GUEST_MESSAGE_BYTES_MAX);
    buf_init(&notices, GUEST_MESSAGE_BYTES_MAX);
    for (uint32_t i = 0; i < client->channel_count; i++)
        append_channel(&channels, local, &client->channels[i]);
    if (guest_local_is_member(local))
        append_contacts(&contacts, server, local, client);
    append_notices(&notices, local, &client->identity);
    bool sends_view = client->channel_count > 0 && hello->view_hash != guest_view_hash(view);
    struct guest_message message = {.kind = GUEST_WELCOME,
                                    .welcome = {.may_stay = client->may_stay,
                                                .view = sends_view ? view : slice_of(NULL, 0),
                                                .channels = buf_slice(&channels),
                                                .contacts = buf_slice(&contacts),
                                                .notices = buf_slice(&notices)}};
    if (client->channel_count > 0 && guest_local_is_member(local)) {
        message.welcome.member = agreement_self(local->node.agreement);
        message.welcome.version = GUEST_PROTOCOL_VERSION;
        message.welcome.is_behind = local->node.peering->sync.finished == 0;
    }
    guest_message_encode(reply, &message);
    buf_release(&channels);
    buf_release(&contacts);
    buf_release(&notices);
}

// A device that polls while nothing has changed is as current as after its last download.
static void note_device(const struct guest_server *server, struct guest_local *local,
                        const struct guest_client *client, struct slice release)
{
    bool is_current = client->told_mark == guest_server_mark(server, local, client);
    for (uint32_t i = 0; i < client->channel_count; i++) {
        const struct replica *replica = replica_find(local->gossip, client->channels[i].notes);
        if (replica == NULL || !replica_is_keyspace(replica))
            continue;
        sync_table_note_release(local->gossip, client->identity.device, release);
        if (is_current)
            sync_table_note_idle(local->gossip, client->identity.device, replica);
    }
}

static bool on_hello(struct guest_server *server, struct guest_local *local,
                     struct guest_client *client, const struct guest_message_hello *hello,
                     struct buf *reply)
{
    if (!guest_local_is_member(local) &&
        !guest_local_adopt_view(local, hello->about, GUEST_ROLE_GUEST))
        return false;
    guest_server_list_channels(server, local, client);
    note_device(server, local, client, hello->about);
    // Record the client's address only once per connection. Each address change notifies the other
    // guests, so a client could otherwise keep them busy.
    if (!client->is_greeted)
        note_address(server, local, client, hello->port);
    if (guest_local_is_member(local) && client->channel_count > 0)
        presence_record(local->gossip, local->effects, &local->config.control_secret,
                        client->identity.device);
    welcome(server, local, client, hello, reply);
    client->is_greeted = true;
    client->told_mark = guest_server_mark(server, local, client);
    return true;
}

// --- transfers

static bool done(enum guest_outcome outcome, struct buf *reply)
{
    guest_message_encode(reply, &(struct guest_message){.kind = GUEST_DONE, .done = {outcome}});
    return outcome != GUEST_MALFORMED;
}

// Handles INTRODUCE, in which another guest presents the records that prove its access to a
// channel. The client has no access yet, so the reply must not reveal whether this node has the
// channel. The records need no access check, because only the cluster's control key can sign them.
static bool on_introduce(struct guest_local *local, const struct guest_message_introduce *request,
                         struct buf *reply)
{
    struct guest_access access = {.replica = replica_find(local->gossip, request->space),
                                  .is_control = true};
    if (!guest_local_is_member(local) && access.replica != NULL &&
        access.replica->space.setting.has_owner)
        (void)guest_intake_operations(local, &access, request->operations,
                                      GUEST_PUSH_OPERATIONS_MAX);
    return done(GUEST_ACCEPTED, reply);
}

static bool has_any_channel(const struct guest_local *local, const struct guest_identity *identity)
{
    const struct replica *control = guest_access_next_control(local, NULL);
    while (control != NULL && guest_access_of(local, identity, control->space.id).replica == NULL)
        control = guest_access_next_control(local, control);
    return control != NULL;
}

// Answers a guest that asks whether one of its channels has been deleted. Only a member can confirm
// that, because guests do not replicate the list of deletions.
static bool on_inquire(struct guest_local *local, const struct guest_client *client,
                       const struct guest_message_inquire *request, struct buf *reply)
{
    if (!keyspace_name_is_valid(request->channel))
        return false;
    bool is_deleted = guest_deletion_is_confirmed(local, &client->identity, request);
    // Without any channel, the device may have been revoked since the restore.
    if (guest_local_is_member(local) && has_any_channel(local, &client->identity))
        guest_deletion_recover_access(local, &client->identity, request);
    return done(is_deleted ? GUEST_ACCEPTED : GUEST_DENIED, reply);
}

static void encode_locator(struct baseline *chain, struct buf *reply)
{
    struct buf locator;
    buf_init(&locator, GUEST_MESSAGE_BYTES_MAX);
    baseline_locator_encode(&locator, chain);
    guest_message_encode(
        reply, &(struct guest_message){.kind = GUEST_BATCH, .batch.known = buf_slice(&locator)});
    buf_release(&locator);
}

// Returns how many bytes of the batch the client has received in parts.
static uint64_t held_bytes(const struct guest_message_pull *request,
                           const struct guest_batch *batch)
{
    return request->partial == batch->id ? request->held : 0;
}

// Returns whether a client has an operation that was written at a member, and this member lacks.
static bool lacks_member_writes(const struct guest_local *local, const struct space *space,
                                const struct knowledge *client_known)
{
    struct knowledge from_members = {0};
    guest_dots_of_person(client_known, PERSON_MEMBERS, &from_members);
    bool lacks = guest_local_is_member(local) && !knowledge_contains(&space->known, &from_members);
    knowledge_release(&from_members);
    return lacks;
}

// The version vector ends a download. It also accompanies the earlier batches if the member may
// have been rolled back, so that the client notices that before it applies them (rule R28).
static void encode_pulled_batch(const struct guest_local *local, const struct replica *replica,
                                const struct guest_batch *batch,
                                const struct knowledge *client_known,
                                const struct guest_message_pull *request, struct baseline *shared,
                                struct buf *reply)
{
    static const struct knowledge none;
    const struct space *space = &replica->space;
    bool sends_known = batch->is_last || lacks_member_writes(local, space, client_known);
    struct buf covered = guest_dots_encode(&batch->covered.known, NULL);
    struct buf strays = guest_dots_encode(batch->is_last ? &none : &batch->covered.strays, NULL);
    struct buf known = guest_dots_encode(sends_known ? &space->known : &none, shared);
    struct buf record =
        stability_with_baselines(buf_slice(&replica->stability), space->baseline, shared);
    struct buf live;
    buf_init(&live, DIGEST_BYTES_MAX);
    digest_encode(&live, &space->digests.total);
    struct guest_message message = {.kind = GUEST_BATCH,
                                    .batch = {.is_last = batch->is_last,
                                              .is_damaged = space->damaged,
                                              .restored = local->gossip->world.restored,
                                              .stability = replica->stability_number,
                                              .operations = buf_slice(&batch->operations),
                                              .covered = buf_slice(&covered),
                                              .covered_strays = buf_slice(&strays),
                                              .known = buf_slice(&known),
                                              .live = buf_slice(&live)}};
    // After a rollback, a member's new records can have lower numbers than the client's.
    int order = stamp_compare(request->stability, replica->stability_number);
    if (order < 0 || (order > 0 && guest_local_is_member(local)))
        message.batch.record = buf_slice(&record);
    if (held_bytes(request, batch) > 0) {
        message.batch.operations = slice_of(NULL, 0);
        message.batch.partial = batch->id;
    }
    guest_message_encode(reply, &message);
    buf_release(&record);
    buf_release(&covered);
    buf_release(&strays);
    buf_release(&known);
    buf_release(&live);
}

// A device starts over if the cluster loses what it has downloaded (rule R28). The reply therefore
// waits for an fsync, also with `--durability interval`.
static void sync_before_reply(struct guest_local *local)
{
    if (overlay_token(&local->gossip->overlay, local->effects) > local->barrier_token ||
        local->barrier_token == 0)
        local->barrier_token = effects_barrier(local->effects);
}

// Only what the device reports to have counts as received. It can also be ahead of this member by
// what it has downloaded from another one.
static void note_download(struct guest_local *local, uint64_t device,
                          const struct guest_access *access, const struct knowledge *known,
                          uint64_t queued)
{
    struct knowledge ahead = {0};
    struct knowledge unsent = {0};
    knowledge_missing(known, &access->replica->space.known, &ahead);
    guest_dots_of_person(&ahead, access->grant.number, &unsent);
    sync_table_note_device(local->gossip, device, access->replica, known,
                           knowledge_dots(&unsent) + queued);
    knowledge_release(&unsent);
    knowledge_release(&ahead);
}

static size_t budget_of(const struct guest_message_pull *request)
{
    if (request->budget == 0 || request->budget > GUEST_BUDGET_BYTES_MAX)
        return GUEST_BUDGET_BYTES_MAX;
    return request->budget > GUEST_BUDGET_BYTES_MIN ? request->budget : GUEST_BUDGET_BYTES_MIN;
}

// Appends the next part of a large batch. Returns false if the batch itself is due.
static bool encode_pulled_part(const struct guest_message_pull *request,
                               const struct guest_batch *batch, struct buf *reply)
{
    const struct guest_message_part part = {
        .space = request->space, .id = batch->id, .offset = held_bytes(request, batch)};
    size_t bytes = batch->operations.length;
    if (request->budget == 0 || part.offset >= bytes ||
        (part.offset == 0 && !guest_pace_needs_parts(bytes, budget_of(request))))
        return false;
    guest_parts_encode(reply, part, buf_slice(&batch->operations), budget_of(request));
    return true;
}

static bool on_pull(const struct guest_server *server, struct guest_local *local, uint64_t device,
                    const struct guest_access *access, const struct guest_message_pull *request,
                    struct buf *reply)
{
    struct guest_progress have = {0};
    struct guest_batch batch = {0};
    const struct guest_batch_request wanted = {&have, GUEST_BATCH_ALL, GUEST_PULL_OPERATIONS,
                                               budget_of(request)};
    struct baseline *chain = access->replica->space.baseline;
    struct cursor in = cursor_of(request->have);
    if (!baseline_decode_set(&in, chain, &have.known)) {
        encode_locator(chain, reply);
        return true;
    }
    struct baseline *shared = cursor_left(&in) > 0 ? baseline_locator_decode(&in, chain) : NULL;
    bool ok = cursor_finish(&in) == ERR_OK &&
              guest_dots_decode(request->have_strays, &have.strays) &&
              guest_batch_collect(local, access, &wanted, &batch) == ERR_OK;
    if (ok && batch.is_last) {
        knowledge_clear(&batch.covered.known);
        ok = guest_backlogs_find_next(&server->backlogs, device, request->space,
                                      &batch.covered.known) == ERR_OK;
    }
    if (ok && !encode_pulled_part(request, &batch, reply))
        encode_pulled_batch(local, access->replica, &batch, &have.known, request, shared, reply);
    if (ok && batch.is_last && replica_is_keyspace(access->replica))
        note_download(local, device, access, &have.known,
                      request->queue_end > 0 ? request->queue_end - 1 : 0);
    if (ok && (replica_is_keyspace(access->replica) || keyspace_grant_is(access->replica->channel)))
        sync_before_reply(local);
    guest_batch_release(&batch);
    guest_progress_release(&have);
    return ok;
}

static bool on_pushed_part(struct guest_local *local, uint64_t device,
                           const struct guest_access *access, const struct guest_message_part *part,
                           struct buf *reply)
{
    struct guest_message message = {.kind = GUEST_HELD};
    if (!guest_local_is_member(local) || access->is_control ||
        access->grant.role < CHANNEL_ROLE_WRITE)
        return done(GUEST_REFUSED, reply);
    message.held.bytes = guest_parts_add(&local->parts, device, part, local->effects->now_us);
    guest_message_encode(reply, &message);
    return true;
}

static enum guest_outcome take_push(struct guest_local *local, const struct guest_access *access,
                                    const struct guest_message_push *request,
                                    struct slice operations)
{
    guest_intake_record(local, access->replica, request->record);
    enum guest_outcome outcome =
        guest_intake_operations(local, access, operations, GUEST_PUSH_OPERATIONS_MAX);
    // The device's queue waits for their decision (rule R49).
    if (access->replica->space.setting.is_first_wins)
        rumors_offer_to_primary(local->gossip, local->effects, access->replica, operations);
    return outcome == GUEST_ACCEPTED && request->claim.length > 0
               ? guest_intake_claim(local, access, request->claim)
               : outcome;
}

static bool on_push(struct guest_local *local, uint64_t device, const struct guest_access *access,
                    const struct guest_message_push *request, struct buf *reply)
{
    const struct guest_parts_key key = {device, request->space};
    enum guest_outcome outcome = GUEST_REFUSED;
    struct buf assembled;
    // A member that was removed from the cluster refuses uploads, because its disk may be discarded
    // (rule R17).
    if (local->gossip->parts_for_good)
        return done(GUEST_REFUSED, reply);
    if (request->partial == 0)
        return done(take_push(local, access, request, request->operations), reply);
    if (guest_parts_take(&local->parts, key, request->partial, &assembled))
        outcome = take_push(local, access, request, buf_slice(&assembled));
    buf_release(&assembled);
    return done(outcome, reply);
}

static bool on_lost(struct guest_local *local, uint64_t device, const struct guest_access *access,
                    const struct guest_message_lost *request, struct buf *reply)
{
    const struct guest_message message = lost_store_take(local, device, access, request);
    sync_before_reply(local);
    guest_message_encode(reply, &message);
    return true;
}

static bool on_damage_request(const struct guest_access *access,
                              const struct guest_message_damage *request, struct buf *reply)
{
    uint64_t id = lost_store_damage(access->replica);
    if (id == 0 || id == request->id || access->grant.role < CHANNEL_ROLE_WRITE)
        return done(GUEST_ACCEPTED, reply);
    const struct guest_message message = {
        .kind = GUEST_DAMAGE,
        .damage = {request->space, id, space_damage_keys(&access->replica->space)}};
    guest_message_encode(reply, &message);
    return true;
}

// Sets `*out` to the replica ID that a request names. Returns false if the message is not a request
// about one replica.
static bool space_of(const struct guest_message *request, uint64_t *out)
{
    switch (request->kind) {
    case GUEST_PULL:
        *out = request->pull.space;
        return true;
    case GUEST_PUSH:
        *out = request->push.space;
        return true;
    case GUEST_PART:
        *out = request->part.space;
        return true;
    case GUEST_LOST:
        *out = request->lost.space;
        return true;
    case GUEST_QUEUE:
        *out = request->queue.space;
        return true;
    case GUEST_DAMAGE:
        *out = request->damage.space;
        return true;
    case GUEST_OFFER:
        *out = request->offer.space;
        return true;
    case GUEST_COMPARE:
        *out = request->compare.space;
        return true;
    case GUEST_LIST:
        *out = request->list.space;
        return true;
    case GUEST_FETCH:
        *out = request->fetch.space;
        return true;
    default:
        return false;
    }
}

bool guest_server_answer(struct guest_server *server, struct guest_local *local,
                         struct guest_client *client, const struct guest_message *request,
                         struct buf *reply)
{
    uint64_t id;
    if (lineage_is_restoring(&local->node.agreement->map.lineage))
        return false;
    if (request->kind == GUEST_HELLO)
        return on_hello(server, local, client, &request->hello, reply);
    if (request->kind == GUEST_INTRODUCE)
        return on_introduce(local, &request->introduce, reply);
    if (request->kind == GUEST_INQUIRE)
        return on_inquire(local, client, &request->inquire, reply);
    if (!space_of(request, &id))
        return false;
    struct guest_access access = guest_access_of(local, &client->identity, id);
    if (access.replica == NULL)
        return done(GUEST_DENIED, reply);
    if (request->kind == GUEST_PULL)
        return on_pull(server, local, client->identity.device, &access, &request->pull, reply);
    if (request->kind == GUEST_PUSH)
        return on_push(local, client->identity.device, &access, &request->push, reply);
    if (request->kind == GUEST_PART)
        return on_pushed_part(local, client->identity.device, &access, &request->part, reply);
    if (request->kind == GUEST_QUEUE)
        return done(guest_backlogs_append(&server->backlogs, local, &client->identity, &access,
                                          request->queue.operations),
                    reply);
    if (!guest_local_is_member(local))
        return done(GUEST_REFUSED, reply);
    if (request->kind == GUEST_DAMAGE)
        return on_damage_request(&access, &request->damage, reply);
    if (request->kind == GUEST_LOST)
        return on_lost(local, client->identity.device, &access, &request->lost, reply);
    struct space *space = &access.replica->space;
    if (space->damaged)
        return done(GUEST_REFUSED, reply);
    if (request->kind == GUEST_OFFER)
        return done(guest_offer_take(local, &access, &request->offer), reply);
    if (request->kind == GUEST_COMPARE)
        return guest_repair_serve_compare(space, &request->compare, reply);
    if (request->kind == GUEST_LIST)
        return guest_repair_serve_list(space, &request->list, reply);
    return guest_repair_serve_fetch(space, &request->fetch, reply);
}
