#include "core/guest/guest_visit.h"

#include "base/check.h"
#include "base/hash.h"
#include "core/gossip/answers.h"
#include "core/guest/guest_deletion.h"
#include "core/guest/guest_intake.h"
#include "core/guest/guest_keyspaces.h"
#include "core/guest/recovery/guest_recovery.h"
#include "core/guest/recovery/lost_copy.h"

#include <stdlib.h>

enum { OFFER_DELAY_US_MIN = 100 * 1000, OFFER_DELAY_US_MAX = 100 * 1000 * 1000 };
enum { SLOW_FIRST_US = 10 * 1000 * 1000, SLOW_AGAIN_US = 300 * 1000 * 1000 };

void guest_visit_init(struct guest_visit *visit, const struct guest_identity *server)
{
    *visit = (struct guest_visit){
        .server = *server, .asked = GUEST_MESSAGE_KIND_COUNT, .needs_greeting = true};
}

static void end_offer(struct guest_visit *visit, uint64_t outcome)
{
    if (visit->offered != NULL)
        guest_recovery_on_reply(visit->offered, outcome);
    visit->offered = NULL;
}

void guest_visit_release(struct guest_visit *visit)
{
    end_offer(visit, GUEST_REFUSED);
    buf_release(&visit->copy.list);
    for (uint32_t i = 0; i < visit->space_count; i++)
        guest_sync_free(visit->spaces[i].sync);
    free(visit->spaces);
    visit->spaces = NULL;
    visit->space_count = 0;
}

void guest_visit_poll(struct guest_visit *visit)
{
    visit->needs_greeting = true;
    visit->name_was_refused = false;
    for (uint32_t i = 0; i < visit->space_count; i++)
        if (visit->spaces[i].outcome != GUEST_ACCEPTED)
            visit->spaces[i].is_synced = false;
}

bool guest_visit_differs(const struct guest_visit *visit)
{
    for (uint32_t i = 0; i < visit->space_count; i++)
        if (!visit->spaces[i].is_equal)
            return true;
    return visit->lacks_channel;
}

static bool is_with_member(const struct guest_visit *visit)
{
    return visit->server.role == GUEST_ROLE_MEMBER;
}

// --- requests

// Appends an INTRODUCE request with the records that prove this guest's access to the next shared
// channel. The server is another guest, and lacks these records if it has been offline since before
// this guest was invited. Returns false if no channel remains.
static bool ask_introduce(struct guest_visit *visit, struct guest_local *local, struct buf *request)
{
    struct replica *next = NULL;
    struct buf records;
    for (struct replica *control = guest_access_next_control(local, NULL); control != NULL;
         control = guest_access_next_control(local, control)) {
        uint64_t id = control->space.id;
        if (id > visit->introduced && (next == NULL || id < next->space.id) &&
            guest_access_of(local, &visit->server, id).replica != NULL)
            next = control;
    }
    if (next == NULL)
        return false;
    visit->introduced = next->space.id;
    buf_init(&records, GUEST_BATCH_BYTES);
    guest_access_append_records(&records, next, &local->config.self);
    struct guest_message message = {
        .kind = GUEST_INTRODUCE,
        .introduce = {.space = next->space.id, .operations = buf_slice(&records)}};
    guest_message_encode(request, &message);
    buf_release(&records);
    return true;
}

static bool is_listed(const struct guest_visit *visit, uint64_t space)
{
    for (uint32_t i = 0; i < visit->space_count; i++)
        if (visit->spaces[i].id == space)
            return true;
    return false;
}

static bool ask_inquire(struct guest_visit *visit, struct guest_local *local, struct buf *request)
{
    struct replica *next = NULL;
    for (struct replica *control = guest_access_next_control(local, NULL); control != NULL;
         control = guest_access_next_control(local, control)) {
        uint64_t id = control->space.id;
        if (id > visit->inquired && (next == NULL || id < next->space.id) && !is_listed(visit, id))
            next = control;
    }
    if (next == NULL)
        return false;
    visit->inquired = next->space.id;
    guest_deletion_ask(local, next, request);
    return true;
}

static bool find_pending_name(struct guest_local *local, struct slice *out)
{
    if (!answers_find_setting(local->gossip, slice_of_text(SETTING_PENDING_NAME), out))
        return false;
    out->length--;
    return true;
}

static bool ask_rename(struct guest_visit *visit, struct guest_local *local, struct buf *request)
{
    struct guest_message message = {.kind = GUEST_RENAME};
    if (visit->name_was_refused || !find_pending_name(local, &message.rename.name))
        return false;
    visit->name_hash = hash64(message.rename.name, 0);
    guest_message_encode(request, &message);
    return true;
}

static bool ask_offer(struct guest_visit *visit, struct guest_local *local, struct buf *request)
{
    if (visit->member == NODE_NONE || local->effects->now_us < visit->offer_us)
        return false;
    for (uint32_t i = 0; i < visit->space_count && visit->offered == NULL; i++)
        visit->offered = guest_recovery_ask(local, visit->spaces[i].id, request);
    return visit->offered != NULL;
}

// The device uploads one copy at a time (rule R51).
static bool ask_damage(struct guest_visit *visit, struct buf *request)
{
    if (visit->member == NODE_NONE || visit->copy.list.length > 0)
        return false;
    for (uint32_t i = 0; i < visit->space_count; i++) {
        struct guest_shared_space *shared = &visit->spaces[i];
        const struct guest_message message = {
            .kind = GUEST_DAMAGE, .damage = {.space = shared->id, .id = shared->listed_damage}};
        if (!shared->has_seen_damage)
            continue;
        shared->has_seen_damage = false;
        guest_message_encode(request, &message);
        return true;
    }
    return false;
}

static bool ask_lost(struct guest_visit *visit, struct guest_local *local, struct buf *request)
{
    struct lost_upload *upload = visit->copy.list.length > 0 ? &visit->copy : NULL;
    for (uint32_t i = 0; i < visit->space_count && upload == NULL; i++)
        upload = guest_recovery_find_list(local, visit->spaces[i].id);
    if (upload == NULL || visit->member == NODE_NONE || local->effects->now_us < visit->offer_us)
        return false;
    struct slice list = lost_list_piece_at(buf_slice(&upload->list), upload->offset);
    if (upload != visit->listed || upload->offset != visit->list_offset) {
        visit->listed = upload;
        visit->list_offset = upload->offset;
        visit->list_id = hash64(list, 0) >> 1 | 1;
        visit->list_piece_bytes = list.length;
        visit->list_held_bytes = 0;
    }
    size_t left = list.length - visit->list_held_bytes;
    size_t budget = guest_pace_budget(&visit->pace, local->effects->now_us).upload_bytes;
    const struct guest_message message = {
        .kind = GUEST_LOST,
        .lost = {.space = upload->space,
                 .damage = upload->damage,
                 .id = visit->list_id,
                 .total = list.length,
                 .offset = visit->list_held_bytes,
                 .bytes =
                     slice_of(list.bytes + visit->list_held_bytes, left < budget ? left : budget)}};
    guest_message_encode(request, &message);
    return true;
}

static void ask_hello(struct guest_visit *visit, const struct guest_local *local,
                      struct buf *request)
{
    struct slice view = buf_slice(&local->view);
    struct guest_message message = {.kind = GUEST_HELLO,
                                    .hello = {.version = GUEST_PROTOCOL_VERSION,
                                              .port = local->config.port,
                                              .view_hash = guest_view_hash(view)}};
    if (is_with_member(visit))
        message.hello.about = slice_of_text(local->node.peering->release);
    if (!is_with_member(visit) && visit->introduced != 0 &&
        visit->sent_view != message.hello.view_hash) {
        message.hello.about = view;
        visit->sent_view = message.hello.view_hash;
    }
    visit->needs_greeting = false;
    guest_message_encode(request, &message);
}

// A member counts as received only what a PULL lists, so a device follows a download with another.
static void end_sync(struct guest_visit *visit, const struct replica *replica)
{
    struct guest_shared_space *shared = &visit->spaces[visit->next++];
    const struct guest_sync *sync = shared->sync;
    enum guest_outcome outcome = replica != NULL ? sync->outcome : GUEST_DENIED;
    if (outcome == GUEST_OVER_QUOTA && shared->outcome != GUEST_OVER_QUOTA)
        visit->over_quota = shared->id;
    shared->is_equal = replica != NULL && !guest_sync_differs(sync, &replica->space);
    shared->is_confirming = outcome == GUEST_ACCEPTED && replica_is_keyspace(replica) &&
                            sync->has_news && !shared->is_confirming;
    shared->is_synced = !shared->is_confirming;
    shared->synced_revision = shared->begun_revision;
    shared->synced_local_revision = sync->pushed_revision;
    shared->outcome = outcome;
    shared->has_seen_damage = sync->has_seen_damage;
    guest_sync_free(shared->sync);
    shared->sync = NULL;
}

// The access records decide whose notes are relayed and whose are undone (rules R25 and R26), so a
// channel is synchronized again whenever they change.
static uint64_t access_revision(const struct guest_local *local, const struct replica *replica)
{
    const struct replica *control = keyspace_grant_control(local->gossip, replica);
    return control != NULL && control != replica ? control->space.revision : 0;
}

static bool is_outdated(const struct guest_shared_space *shared, const struct guest_local *local)
{
    const struct replica *replica = replica_find(local->gossip, shared->id);
    if (replica == NULL)
        return false;
    bool is_resumed =
        shared->was_paused && !guest_keyspaces_is_paused(&local->node.agreement->map, replica);
    return !shared->is_synced || is_resumed || shared->synced_revision != shared->revision ||
           shared->synced_local_revision != replica->space.revision ||
           shared->synced_access_revision != access_revision(local, replica);
}

static void begin_sync(const struct guest_visit *visit, const struct guest_local *local,
                       struct guest_shared_space *shared)
{
    const struct replica *replica = replica_find(local->gossip, shared->id);
    shared->is_confirming &= shared->synced_revision == shared->revision;
    shared->begun_revision = shared->revision;
    shared->synced_access_revision = access_revision(local, replica);
    shared->sync = guest_sync_new(local, &replica->space, visit->member);
    shared->was_paused = guest_keyspaces_is_paused(&local->node.agreement->map, replica);
    shared->sync->was_paused = shared->was_paused;
}

// Appends the next synchronization request for the replicas that this guest shares with the server.
// Returns false after the last replica.
static bool ask_sync(struct guest_visit *visit, struct guest_local *local, struct buf *request)
{
    while (visit->next < visit->space_count) {
        struct guest_shared_space *shared = &visit->spaces[visit->next];
        if (shared->sync == NULL && !is_outdated(shared, local)) {
            visit->next++;
            continue;
        }
        if (shared->sync == NULL)
            begin_sync(visit, local, shared);
        struct guest_access server = guest_access_of(local, &visit->server, shared->id);
        shared->sync->budget = guest_pace_budget(&visit->pace, local->effects->now_us);
        if (server.replica != NULL && guest_sync_next(shared->sync, local, &server, request))
            return true;
        end_sync(visit, server.replica);
    }
    return false;
}

static bool ask(struct guest_visit *visit, struct guest_local *local, struct buf *request)
{
    if (visit->is_last) {
        local->must_start_over = local->must_start_over || !ask_inquire(visit, local, request);
        return !local->must_start_over;
    }
    if (!visit->is_greeted && !is_with_member(visit) && ask_introduce(visit, local, request))
        return true;
    // Inquiries precede the synchronization, which may make the guest start over.
    bool inquires = visit->is_greeted ? is_with_member(visit) : visit->inquires_first;
    if (inquires && ask_inquire(visit, local, request))
        return true;
    if (ask_sync(visit, local, request))
        return true;
    // A list gets a turn between the synchronizations of a busy keyspace.
    if (visit->may_list && (ask_damage(visit, request) || ask_lost(visit, local, request)))
        return true;
    if (visit->needs_greeting) {
        ask_hello(visit, local, request);
        return true;
    }
    // A sync that ends in the first of these passes may have to be repeated.
    for (unsigned pass = 0; pass < 2; pass++) {
        visit->next = 0;
        if (ask_sync(visit, local, request))
            return true;
    }
    return is_with_member(visit) &&
           (ask_damage(visit, request) || ask_lost(visit, local, request) ||
            ask_offer(visit, local, request) || ask_rename(visit, local, request));
}

bool guest_visit_next(struct guest_visit *visit, struct guest_local *local, struct buf *request)
{
    CHECK(request->length == 0);
    if (guest_visit_is_waiting(visit) || !ask(visit, local, request))
        return false;
    visit->asked = (enum guest_message_kind)request->bytes[0];
    visit->may_list = visit->asked != GUEST_LOST;
    guest_pace_on_request(&visit->pace, local->effects->now_us, request->length);
    return true;
}

// --- processing the server's WELCOME message

struct space_list {
    struct guest_shared_space *items;
    uint32_t count;
};

// Reads the ID and revision of one replica (a channel's notes or its access records) from the
// server's WELCOME message. Adds the replica to `list` if this guest shares it with the server.
static void take_space(struct guest_visit *visit, struct guest_local *local, struct cursor *in,
                       struct slice channel, bool is_control, struct space_list *list)
{
    const struct optimistic_keyspace *family = guest_local_family(local, is_control);
    struct guest_shared_space shared = {.id = cursor_u64_be(in)};
    uint64_t revision = cursor_varint(in);
    if (in->failed || family == NULL || shared.id == 0)
        return;
    if (is_with_member(visit) && (is_control || keyspace_grant_id(channel) == 0) &&
        peering_keep_channel(local->node.peering, family, channel, shared.id) != ERR_OK)
        visit->lacks_channel = true;
    const struct replica *replica = guest_access_of(local, &visit->server, shared.id).replica;
    bool must_wait = visit->is_behind &&
                     subscription_is_incomplete(guest_request_copy_state(local->gossip, replica));
    visit->lacks_channel |= must_wait;
    if (replica == NULL || must_wait)
        return;
    for (uint32_t i = 0; i < visit->space_count; i++)
        if (visit->spaces[i].id == shared.id) {
            shared = visit->spaces[i];
            visit->spaces[i].sync = NULL;
        }
    shared.revision = revision;
    list->items = memory_resize(list->items, (list->count + 1) * sizeof *list->items);
    list->items[list->count++] = shared;
}

static void take_keyspace(struct guest_visit *visit, struct guest_local *local, struct cursor *in)
{
    struct optimistic_keyspace keyspace;
    optimistic_keyspace_decode(in, &keyspace);
    in->failed |= !is_with_member(visit) || !keyspace_grant_is_possible(&keyspace);
    if (!in->failed && !guest_keyspaces_adopt(&local->node, &keyspace))
        visit->lacks_channel = true;
}

static bool take_channels(struct guest_visit *visit, struct guest_local *local,
                          struct slice channels)
{
    struct cursor in = cursor_of(channels);
    struct space_list list = {.items = NULL};
    visit->lacks_channel = false;
    for (uint32_t count = 0; cursor_left(&in) > 0; count++) {
        struct slice name = cursor_counted(&in);
        if (count == GOSSIP_CHANNELS_MAX || !keyspace_name_is_valid(name))
            in.failed = true;
        if (keyspace_grant_id(name) != 0)
            take_keyspace(visit, local, &in);
        take_space(visit, local, &in, name, true, &list);
        take_space(visit, local, &in, name, false, &list);
    }
    struct space_list previous = {.items = visit->spaces, .count = visit->space_count};
    visit->spaces = list.items;
    visit->space_count = list.count;
    for (uint32_t i = 0; i < previous.count; i++) {
        guest_sync_free(previous.items[i].sync);
        if (!is_listed(visit, previous.items[i].id))
            visit->inquired = 0;
    }
    free(previous.items);
    visit->next = 0;
    return !in.failed;
}

static bool take_notices(struct guest_local *local, struct slice notices)
{
    struct cursor in = cursor_of(notices);
    for (uint32_t count = 0; count < GOSSIP_CHANNELS_MAX && cursor_left(&in) > 0; count++) {
        struct guest_access signer = {.replica = replica_find(local->gossip, cursor_u64_be(&in)),
                                      .is_control = true};
        struct slice records = cursor_counted(&in);
        if (signer.replica != NULL && signer.replica->space.setting.has_owner &&
            guest_intake_operations(local, &signer, records, GUEST_PUSH_OPERATIONS_MAX) ==
                GUEST_MALFORMED)
            return false;
    }
    return cursor_finish(&in) == ERR_OK;
}

static bool on_welcome(struct guest_visit *visit, struct guest_local *local,
                       const struct guest_message_welcome *welcome)
{
    struct cursor contacts = cursor_of(welcome->contacts);
    struct guest_contact contact;
    if (!guest_local_adopt_view(local, welcome->view, visit->server.role) ||
        local->must_start_over || !take_notices(local, welcome->notices))
        return false;
    visit->is_last = local->has_seen_restore && is_with_member(visit);
    if (visit->is_last) {
        visit->inquired = 0;
        return true;
    }
    while (is_with_member(visit) && guest_contact_next(&contacts, &contact))
        guest_contacts_note(&local->contacts, &contact);
    visit->is_greeted = true;
    visit->member = is_with_member(visit) && welcome->member <= NODES_MAX ? (node_id)welcome->member
                                                                          : NODE_NONE;
    visit->may_stay = welcome->may_stay;
    visit->is_behind = welcome->is_behind != 0;
    return take_channels(visit, local, welcome->channels);
}

// --- other replies

static void on_inquired(struct guest_visit *visit, struct guest_local *local, uint64_t outcome)
{
    const struct replica *control = replica_find(local->gossip, visit->inquired);
    if (outcome != GUEST_ACCEPTED || control == NULL)
        return;
    const struct replica *copy = guest_keyspaces_granted_by(local->gossip, control);
    if (guest_request_copy_state(local->gossip, copy) == SUBSCRIPTION_DELETED)
        return;
    memcpy(visit->deleted, guest_keyspaces_name(&local->node.agreement->map, control),
           sizeof visit->deleted);
    visit->keeps_deleted = guest_keyspaces_keep_deleted(&local->node, copy);
    if (!visit->keeps_deleted)
        guest_deletion_apply(local, control);
    else if (local->loss.space == copy->space.id || local->loss.space == control->space.id)
        local->loss.space = 0;
}

// The delay after a refusal doubles, because a member may be busy for a moment or full for days.
static void on_offered(struct guest_visit *visit, const struct guest_local *local, uint64_t outcome)
{
    end_offer(visit, outcome);
    if (outcome != GUEST_REFUSED)
        visit->offer_delay_us = 0;
    else if (visit->offer_delay_us < OFFER_DELAY_US_MAX)
        visit->offer_delay_us = 2 * visit->offer_delay_us + OFFER_DELAY_US_MIN;
    visit->offer_us = local->effects->now_us + visit->offer_delay_us;
}

static bool on_listed(struct guest_visit *visit, const struct guest_local *local,
                      const struct guest_message *reply)
{
    bool has_advanced = reply->kind == GUEST_HELD && reply->held.bytes > visit->list_held_bytes &&
                        reply->held.bytes < visit->list_piece_bytes;
    bool is_answered = reply->kind == GUEST_DONE && reply->done.outcome != GUEST_REFUSED;
    visit->list_held_bytes = has_advanced ? reply->held.bytes : 0;
    on_offered(visit, local, has_advanced || is_answered ? GUEST_ACCEPTED : GUEST_REFUSED);
    if (is_answered)
        lost_upload_on_piece(visit->listed, visit->list_offset + visit->list_piece_bytes,
                             reply->done.outcome == GUEST_ACCEPTED);
    return reply->kind == GUEST_HELD || reply->kind == GUEST_DONE;
}

// If the device cannot build its list, the operator sees that the list is missing.
static bool on_damage(struct guest_visit *visit, struct guest_local *local,
                      const struct guest_message_damage *damage)
{
    struct replica *replica = guest_access_of(local, &visit->server, damage->space).replica;
    if (replica == NULL || !replica->space.setting.is_first_wins || damage->id == 0)
        return false;
    for (uint32_t i = 0; i < visit->space_count; i++)
        if (visit->spaces[i].id == damage->space)
            visit->spaces[i].listed_damage = damage->id;
    visit->copy = (struct lost_upload){.space = damage->space, .damage = damage->id};
    visit->listed = NULL;
    bool names_lost_keys = damage->keys.length > 0;
    enum err error = names_lost_keys
                         ? lost_copy_list(&replica->space, damage->keys, &visit->copy.list)
                         : lost_copy_list_all(&replica->space, &visit->copy.list);
    return error != ERR_INVALID;
}

// Handles a member's reply to a request to change the user's display name. The locally saved name
// is removed only if it is the one that was sent, because the user may have chosen another name in
// the meantime.
static void on_renamed(struct guest_visit *visit, struct guest_local *local, uint64_t outcome)
{
    struct slice name;
    visit->name_was_refused = outcome != GUEST_ACCEPTED;
    if (outcome == GUEST_ACCEPTED && find_pending_name(local, &name) &&
        hash64(name, 0) == visit->name_hash)
        answers_remove_setting(local->gossip, local->effects, slice_of_text(SETTING_PENDING_NAME));
}

static void watch_transfer(struct guest_visit *visit, struct guest_sync *sync, uint64_t now_us)
{
    if (sync->transfer.space == 0)
        return;
    if (visit->slow_us == 0)
        visit->slow_us = now_us + SLOW_FIRST_US;
    if (now_us >= visit->slow_us) {
        visit->slow = sync->transfer;
        visit->slow_us = now_us + SLOW_AGAIN_US;
    }
    if (sync->transfer.bytes == sync->transfer.total_bytes)
        visit->slow_us = 0;
    sync->transfer.space = 0;
}

static bool on_sync_reply(struct guest_visit *visit, struct guest_local *local,
                          const struct guest_message *message)
{
    struct guest_sync *sync = visit->spaces[visit->next].sync;
    struct guest_access server = guest_access_of(local, &visit->server, sync->space);
    // If the server, another guest, has lost its access to the channel in the meantime, ignore its
    // reply. The next call of guest_visit_next then ends the synchronization.
    if (server.replica == NULL)
        return true;
    if (!server.is_control && guest_sync_is_long(sync, local))
        visit->next++;
    bool is_valid = guest_sync_on_reply(sync, local, &server, message);
    watch_transfer(visit, sync, local->effects->now_us);
    return is_valid;
}

bool guest_visit_on_message(struct guest_visit *visit, struct guest_local *local,
                            const struct guest_message *message, size_t bytes)
{
    enum guest_message_kind asked = visit->asked;
    if (message->kind == GUEST_CHANGED) {
        visit->needs_greeting = true;
        return true;
    }
    visit->asked = GUEST_MESSAGE_KIND_COUNT;
    if (asked == GUEST_MESSAGE_KIND_COUNT)
        return false;
    guest_pace_on_reply(&visit->pace, local->effects->now_us, bytes);
    if (asked == GUEST_HELLO)
        return message->kind == GUEST_WELCOME && on_welcome(visit, local, &message->welcome);
    if (asked == GUEST_LOST)
        return on_listed(visit, local, message);
    if (asked == GUEST_DAMAGE && message->kind == GUEST_DAMAGE)
        return on_damage(visit, local, &message->damage);
    if (asked == GUEST_INQUIRE && message->kind == GUEST_DONE)
        on_inquired(visit, local, message->done.outcome);
    if (asked == GUEST_RENAME && message->kind == GUEST_DONE)
        on_renamed(visit, local, message->done.outcome);
    if (asked == GUEST_OFFER && message->kind == GUEST_DONE)
        on_offered(visit, local, message->done.outcome);
    if (asked == GUEST_INTRODUCE || asked == GUEST_OFFER || asked == GUEST_INQUIRE ||
        asked == GUEST_RENAME || asked == GUEST_DAMAGE)
        return message->kind == GUEST_DONE;
    return on_sync_reply(visit, local, message);
}
