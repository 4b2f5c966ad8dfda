#include "core/guest/guest_outbound.h"

#include "base/check.h"
#include "core/guest/guest_keyspaces.h"
#include "core/guest/guest_partners.h"

#include <inttypes.h>
#include <stdlib.h>

enum {
    SECOND_US = 1000 * 1000,
    RETRY_US_MIN = 250 * 1000,
    GRACE_US = SECOND_US,      // how long a guest tries members before it connects to other guests
    CHOICE_US = 5 * SECOND_US, // the longest time between checks for missing partners
    RETRY_US_PER_CONTACT = 15 * SECOND_US,
    // The pause after a download from a partner, so that a burst of writes travels in few batches.
    BATCHING_US = 100 * 1000,
    // A request fails after this much silence.
    GREETING_US = 20 * SECOND_US,
    REPLY_US = 60 * SECOND_US,
    SPREADING_US = 5 * SECOND_US // how long an upload may take to reach the other members
};

#define REVISIT_US (UINT64_C(3600) * SECOND_US)
// A guest replaces one partner this often, so that groups that formed separately merge.
#define ROTATION_US (UINT64_C(600) * SECOND_US)

static bool is_member(const struct guest_target *target)
{
    return target->device == 0;
}

static uint64_t now_of(const struct guest_outbound *outbound)
{
    return outbound->local->effects->now_us;
}

// Returns a time between three and five quarters of `delay_us` from now.
static uint64_t jittered_us(struct guest_outbound *outbound, uint64_t delay_us)
{
    return now_of(outbound) + delay_us - delay_us / 4 +
           rng_below(&outbound->local->rng, delay_us / 2 + 1);
}

static void emit(struct guest_outbound *outbound, enum guest_action_kind kind, uint64_t connection,
                 struct slice bytes)
{
    guest_outbox_add(outbound->outbox, outbound->local, kind, connection, bytes);
}

static void report(struct guest_outbound *outbound, enum guest_link_state state,
                   enum guest_action_kind kind, const char *text)
{
    if (outbound->state != state)
        emit(outbound, kind, 0, slice_of_text(text));
    outbound->state = state;
}

void guest_outbound_init(struct guest_outbound *outbound, struct guest_local *local,
                         struct guest_outbox *outbox)
{
    *outbound = (struct guest_outbound){.local = local, .outbox = outbox};
    list_init(&outbound->targets);
}

void guest_outbound_release(struct guest_outbound *outbound)
{
    while (!list_empty(&outbound->targets)) {
        struct guest_target *target = guest_target_at(list_take_first(&outbound->targets));
        guest_visit_release(&target->visit);
        free(target);
    }
}

// --- closing connections and scheduling retries

static void hurry(struct guest_outbound *outbound, uint64_t delay_us)
{
    outbound->choice_us = 0;
    for (struct list *at = outbound->targets.next; at != &outbound->targets; at = at->next) {
        struct guest_target *target = guest_target_at(at);
        uint64_t next_us = jittered_us(outbound, delay_us);
        if (target->connection == 0 && next_us < target->next_us) {
            target->next_us = next_us;
            target->failing_since_us = 0;
        }
    }
}

static void hang_up(struct guest_outbound *outbound, struct guest_target *target, uint64_t delay_us)
{
    if (target->connection != 0)
        emit(outbound, GUEST_ACTION_CLOSE, target->connection, slice_of(NULL, 0));
    guest_visit_release(&target->visit);
    target->connection = 0;
    target->is_open = false;
    target->resume_us = 0;
    outbound->choice_us = 0;
    target->next_us = jittered_us(outbound, delay_us);
    if (outbound->home != target)
        return;
    outbound->home = NULL;
    outbound->spread_us = 0;
    outbound->cut_off_us = now_of(outbound) + GRACE_US;
    hurry(outbound, RETRY_US_MIN);
}

// Closes the connection after a failure and schedules a retry. The delay is about a quarter of the
// time for which the target has been failing.
static void give_up(struct guest_outbound *outbound, struct guest_target *target,
                    const char *reason)
{
    uint64_t now_us = now_of(outbound);
    if (target->failing_since_us == 0)
        target->failing_since_us = now_us;
    uint64_t delay_us = RETRY_US_MIN + (now_us - target->failing_since_us) / 4;
    uint64_t limit_us = (uint64_t)outbound->local->contacts.count * RETRY_US_PER_CONTACT;
    if (is_member(target) || limit_us < GUEST_RETRY_US_MAX)
        limit_us = GUEST_RETRY_US_MAX;
    hang_up(outbound, target, delay_us < limit_us ? delay_us : limit_us);
    if (!is_member(target))
        return;
    errmsg_set(&outbound->failure, ERR_NETWORK, "%s: %.250s", target->address, reason);
    if (now_us >= outbound->cut_off_us && outbound->state != GUEST_LINK_DENIED)
        report(outbound, GUEST_LINK_DOWN, GUEST_REPORT_OFFLINE, outbound->failure.text);
}

// --- the targets: addresses of members and other guests to connect to

// Adds an address to the connection targets if it is new. Sets the target's `is_listed`, so that
// update_targets does not remove it.
static void list_target(struct guest_outbound *outbound, struct slice address, uint64_t device)
{
    uint32_t members = 0;
    for (struct list *at = outbound->targets.next; at != &outbound->targets; at = at->next) {
        struct guest_target *target = guest_target_at(at);
        if (target->device == device && slice_equal(slice_of_text(target->address), address)) {
            target->is_listed = true;
            return;
        }
        members += is_member(target) && target->is_listed;
    }
    struct guest_target *target = memory_zeroed(1, sizeof *target);
    if (address.length == 0 || (device == 0 && members >= GUEST_MEMBER_TARGETS_MAX) ||
        !address_copy(target->address, address)) {
        free(target);
        return;
    }
    target->device = device;
    target->is_listed = true;
    list_append(&outbound->targets, &target->link);
}

static void list_seeds(struct guest_outbound *outbound)
{
    struct slice seeds = outbound->local->config.seeds;
    for (size_t start = 0, end = 0; end <= seeds.length && seeds.length > 0; end++) {
        if (end < seeds.length && seeds.bytes[end] != ',')
            continue;
        list_target(outbound, slice_of(seeds.bytes + start, end - start), 0);
        start = end + 1;
    }
}

static void update_targets(struct guest_outbound *outbound)
{
    struct guest_local *local = outbound->local;
    struct list *targets = &outbound->targets;
    for (struct list *at = targets->next; at != targets; at = at->next)
        guest_target_at(at)->is_listed = false;
    list_seeds(outbound);
    for (unsigned id = 1; id <= NODES_MAX; id++)
        list_target(outbound, slice_of_text(local->addresses.of[id]), 0);
    for (uint32_t i = 0; i < local->contacts.count; i++) {
        const struct guest_contact *contact = &local->contacts.items[i];
        if (contact->device != 0 && contact->device != local->config.self.device)
            list_target(outbound, slice_of_text(contact->address), contact->device);
    }
    for (struct list *at = targets->next, *next; at != targets; at = next) {
        struct guest_target *target = guest_target_at(at);
        next = at->next;
        // A partner stays connected when newer addresses displace it from the contacts.
        if (target->is_listed || (!is_member(target) && target->connection != 0))
            continue;
        hang_up(outbound, target, 0);
        list_remove(&target->link);
        free(target);
    }
    local->addresses_changed = false;
    outbound->choice_us = 0;
    outbound->contacts_revision = local->contacts.revision;
}

static void dial(struct guest_outbound *outbound, struct guest_target *target)
{
    target->connection = GUEST_CONNECTION_OUTGOING | ++outbound->last_connection;
    target->began_us = now_of(outbound);
    target->next_us = target->began_us + REPLY_US;
    emit(outbound, is_member(target) ? GUEST_ACTION_CONNECT : GUEST_ACTION_CONNECT_GUEST,
         target->connection, slice_of_text(target->address));
}

static bool shares_channel(const struct guest_local *local, uint64_t device)
{
    for (struct replica *control = guest_access_next_control(local, NULL); control != NULL;
         control = guest_access_next_control(local, control))
        if (guest_access_is_partner(control, device))
            return true;
    return false;
}

void guest_outbound_on_beacon(struct guest_outbound *outbound, uint64_t device,
                              struct slice address)
{
    struct guest_contacts *contacts = &outbound->local->contacts;
    struct guest_contact contact;
    uint32_t partners = 0;
    if (outbound->home != NULL || !shares_channel(outbound->local, device))
        return;
    for (struct list *at = outbound->targets.next; at != &outbound->targets; at = at->next) {
        struct guest_target *target = guest_target_at(at);
        if (target->device == device && target->is_open)
            return;
        partners += target->is_open;
        // A guest that was unreachable may belong to a group that has formed separately.
        if (target->device == device && target->connection == 0 && target->failing_since_us != 0)
            dial(outbound, target);
    }
    // Each new contact costs a disk write, so a guest that needs none takes only a sample.
    bool is_wanted = partners < GUEST_PARTNERS || contacts->count < GUEST_CONTACTS_MAX ||
                     rng_one_in(&outbound->local->rng, GUEST_CONTACTS_MAX);
    if (is_wanted && guest_contact_init(&contact, device, address))
        guest_contacts_note(contacts, &contact);
}

// --- events

static struct guest_target *find_target(const struct guest_outbound *outbound, uint64_t connection)
{
    for (struct list *at = outbound->targets.next; at != &outbound->targets; at = at->next)
        if (guest_target_at(at)->connection == connection)
            return guest_target_at(at);
    return NULL;
}

void guest_outbound_on_opened(struct guest_outbound *outbound, uint64_t connection,
                              const struct guest_identity *identity)
{
    struct guest_target *target = find_target(outbound, connection);
    if (target == NULL)
        return;
    bool is_expected = is_member(target) ? identity->role == GUEST_ROLE_MEMBER
                                         : identity->role == GUEST_ROLE_GUEST &&
                                               identity->device == target->device;
    if (!is_expected) {
        give_up(outbound, target, "its certificate is not that of a member");
        return;
    }
    target->is_open = true;
    outbound->choice_us = 0;
    guest_visit_init(&target->visit, identity);
    target->visit.inquires_first = is_member(target) && outbound->state == GUEST_LINK_DENIED;
}

static void on_greeted(struct guest_outbound *outbound, struct guest_target *target)
{
    const struct guest_visit *visit = &target->visit;
    if (visit->space_count == 0 && !visit->lacks_channel) {
        if (is_member(target) && (outbound->home == NULL || outbound->home == target))
            report(outbound, GUEST_LINK_DENIED, GUEST_REPORT_NO_ACCESS, target->address);
        give_up(outbound, target, "it grants this device no channel");
        return;
    }
    target->failing_since_us = 0;
    if (!is_member(target))
        return;
    outbound->failure.text[0] = '\0';
    memcpy(outbound->member_address, target->address, sizeof target->address);
    report(outbound, GUEST_LINK_UP, GUEST_REPORT_CONNECTED, target->address);
    if (outbound->home == NULL && visit->may_stay)
        outbound->home = target;
    outbound->cut_off_us =
        outbound->home != NULL ? UINT64_MAX : now_of(outbound) + 2 * GUEST_POLL_US;
}

void guest_outbound_on_message(struct guest_outbound *outbound, uint64_t connection,
                               struct slice bytes)
{
    struct guest_target *target = find_target(outbound, connection);
    struct guest_message message;
    if (target == NULL || !target->is_open)
        return;
    enum err error = guest_message_decode(bytes, &message);
    if (error == ERR_OK && is_member(target) && message.kind == GUEST_WELCOME &&
        message.welcome.channels.length > 0 && message.welcome.version < GUEST_PROTOCOL_VERSION) {
        give_up(outbound, target, "its release is older than 0.7.0, so upgrade the cluster");
        return;
    }
    if (error != ERR_OK ||
        !guest_visit_on_message(&target->visit, outbound->local, &message, bytes.length)) {
        give_up(outbound, target, "it sent an invalid reply");
        return;
    }
    if (message.kind != GUEST_CHANGED)
        target->next_us =
            jittered_us(outbound, target->visit.lacks_channel ? SECOND_US : GUEST_POLL_US);
    if (!is_member(target) && message.kind == GUEST_BATCH && message.batch.is_last)
        target->resume_us = jittered_us(outbound, BATCHING_US);
    if (target->visit.deleted[0] != '\0')
        emit(outbound, target->visit.keeps_deleted ? GUEST_REPORT_KEPT : GUEST_REPORT_DELETED, 0,
             slice_of_text(target->visit.deleted));
    target->visit.deleted[0] = '\0';
    if (message.kind == GUEST_WELCOME && !target->visit.is_last)
        on_greeted(outbound, target);
}

static void await_reply(const struct guest_outbound *outbound, struct guest_target *target)
{
    target->next_us =
        now_of(outbound) + (target->visit.asked == GUEST_HELLO ? GREETING_US : REPLY_US);
}

void guest_outbound_on_active(struct guest_outbound *outbound, uint64_t connection)
{
    struct guest_target *target = find_target(outbound, connection);
    if (target != NULL && target->is_open && guest_visit_is_waiting(&target->visit))
        await_reply(outbound, target);
}

void guest_outbound_on_closed(struct guest_outbound *outbound, uint64_t connection,
                              const char *reason)
{
    struct guest_target *target = find_target(outbound, connection);
    if (target == NULL)
        return;
    target->connection = 0;
    give_up(outbound, target, reason);
}

// --- ticks

static bool is_any_waiting(const struct guest_outbound *outbound, bool only_members)
{
    for (struct list *at = outbound->targets.next; at != &outbound->targets; at = at->next) {
        const struct guest_target *target = guest_target_at(at);
        if (target->is_open && (guest_visit_is_waiting(&target->visit) || target->resume_us != 0) &&
            (!only_members || (is_member(target) && target->visit.is_greeted)))
            return true;
    }
    return false;
}

bool guest_outbound_is_busy(const struct guest_outbound *outbound)
{
    return is_any_waiting(outbound, false);
}

static void report_quota(struct guest_outbound *outbound, struct guest_target *target)
{
    const struct replica *replica = replica_find(outbound->local->gossip, target->visit.over_quota);
    if (replica != NULL && target == outbound->home)
        emit(outbound, GUEST_REPORT_OVER_QUOTA, 0,
             slice_of_text(guest_keyspaces_name(&outbound->local->node.agreement->map, replica)));
    target->visit.over_quota = 0;
}

static void report_slow_transfer(struct guest_outbound *outbound, struct guest_visit *visit)
{
    const struct guest_transfer *slow = &visit->slow;
    const struct replica *replica = replica_find(outbound->local->gossip, slow->space);
    struct buf text;
    if (replica == NULL)
        return;
    buf_init(&text, ERRMSG_BYTES_MAX);
    buf_append_format(
        &text, "the link is slow: %s %" PRIu64 " of %" PRIu64 " KiB of a write in \"%s\"",
        slow->is_upload ? "uploaded" : "downloaded", slow->bytes >> 10, slow->total_bytes >> 10,
        guest_keyspaces_name(&outbound->local->node.agreement->map, replica));
    emit(outbound, GUEST_REPORT_SLOW, 0, buf_slice(&text));
    buf_release(&text);
    visit->slow.space = 0;
}

static void advance_target(struct guest_outbound *outbound, struct guest_target *target)
{
    struct guest_visit *visit = &target->visit;
    bool is_due = target->next_us <= now_of(outbound);
    struct buf request;
    if (guest_visit_is_waiting(visit)) {
        if (is_due)
            give_up(outbound, target, "it has stopped replying");
        return;
    }
    if (is_due) {
        guest_visit_poll(visit);
        target->next_us = jittered_us(outbound, GUEST_POLL_US);
    }
    // Skip synchronizing with this member while a request to another member is pending, or just
    // after an upload, so that no data is sent twice. The HELLO exchange has already told this
    // member the guest's address.
    bool is_redundant = is_member(target) && target != outbound->home && visit->is_greeted &&
                        (is_any_waiting(outbound, true) || now_of(outbound) < outbound->spread_us);
    buf_init(&request, GUEST_MESSAGE_BYTES_MAX);
    bool asks = !is_redundant && guest_visit_next(visit, outbound->local, &request);
    if (is_member(target) && visit->is_greeted &&
        (outbound->home == NULL || outbound->home == target))
        outbound->differs = guest_visit_differs(visit);
    if (asks) {
        emit(outbound, GUEST_ACTION_SEND, target->connection, buf_slice(&request));
        await_reply(outbound, target);
        if (target == outbound->home && visit->asked == GUEST_PUSH)
            outbound->spread_us = now_of(outbound) + SPREADING_US;
    } else if (is_member(target) && target != outbound->home) {
        hang_up(outbound, target, outbound->home != NULL ? REVISIT_US : GUEST_POLL_US);
    }
    report_quota(outbound, target);
    report_slow_transfer(outbound, visit);
    buf_release(&request);
}

// Continues the exchange with the target, or connects to it if it is a member. Returns the time
// at which the target next needs attention.
static uint64_t tick_target(struct guest_outbound *outbound, struct guest_target *target)
{
    uint64_t now_us = now_of(outbound);
    if (!is_member(target) && now_us < outbound->cut_off_us) {
        if (target->connection != 0)
            hang_up(outbound, target, 0);
        return outbound->cut_off_us;
    }
    if (now_us < target->resume_us)
        return target->resume_us;
    target->resume_us = 0;
    if (target->is_open)
        advance_target(outbound, target);
    else if (is_member(target) && target->connection == 0 && target->next_us <= now_us)
        dial(outbound, target);
    if (target->is_open && now_us < target->visit.offer_us &&
        target->visit.offer_us < target->next_us)
        return target->visit.offer_us;
    return target->is_open || (is_member(target) && target->connection == 0) ? target->next_us
                                                                             : UINT64_MAX;
}

// Returns when a connection attempt will have taken too long, or another guest may be tried again.
static uint64_t next_choice_us(const struct guest_outbound *outbound)
{
    uint64_t next_us = now_of(outbound) + CHOICE_US;
    for (struct list *at = outbound->targets.next; at != &outbound->targets; at = at->next) {
        const struct guest_target *target = guest_target_at(at);
        uint64_t at_us =
            target->connection != 0 ? target->began_us + GUEST_ATTEMPT_US : target->next_us;
        if (at_us > now_of(outbound) && at_us < next_us)
            next_us = at_us;
    }
    return next_us;
}

// Connects to missing partners and disconnects from surplus ones. Returns the time of the next
// check.
static uint64_t keep_partners(struct guest_outbound *outbound)
{
    uint64_t now_us = now_of(outbound);
    struct guest_target *target;
    if (now_us < outbound->cut_off_us) {
        outbound->rotation_us = 0;
        return outbound->cut_off_us;
    }
    if (now_us < outbound->choice_us)
        return outbound->choice_us;
    if (outbound->rotation_us == 0)
        outbound->rotation_us = now_us + rng_below(&outbound->local->rng, ROTATION_US);
    while ((target = guest_partners_surplus(outbound->local, &outbound->targets)) != NULL) {
        hang_up(outbound, target, 0);
        outbound->rotation_us = jittered_us(outbound, ROTATION_US);
    }
    uint32_t wanted = GUEST_PARTNERS + (now_us >= outbound->rotation_us);
    while ((target = guest_partners_choose(outbound->local, &outbound->targets, wanted)) != NULL)
        dial(outbound, target);
    outbound->choice_us = next_choice_us(outbound);
    return outbound->choice_us;
}

// If there was a local write and this guest has no lasting connection to a member, schedules new
// connection attempts soon.
static void watch_writes(struct guest_outbound *outbound)
{
    const struct list *replicas = &outbound->local->gossip->replicas;
    uint64_t mark = 0;
    for (const struct list *at = replicas->next; at != replicas; at = at->next)
        mark += LIST_ITEM(at, const struct replica, link)->space.next;
    if (mark != outbound->writes_mark && outbound->home == NULL)
        hurry(outbound, SECOND_US);
    outbound->writes_mark = mark;
}

// Visits the other members while one of them lacks an operation that the cluster once had
// (guest_loss.h). Returns the time of the next check.
static uint64_t watch_loss(struct guest_outbound *outbound)
{
    if (outbound->local->loss.space == 0 || outbound->home == NULL) {
        outbound->inquiry_us = 0;
        return UINT64_MAX;
    }
    if (outbound->inquiry_us == 0)
        outbound->inquiry_us = now_of(outbound) + SPREADING_US;
    if (outbound->inquiry_us <= now_of(outbound)) {
        outbound->inquiry_us = now_of(outbound) + GUEST_POLL_US;
        hurry(outbound, SPREADING_US);
    }
    return outbound->inquiry_us;
}

// Reports a lost connection without waiting for the next attempt, which can take long to fail.
// Returns the time of the next check.
static uint64_t watch_link(struct guest_outbound *outbound)
{
    if (outbound->state == GUEST_LINK_UP && now_of(outbound) >= outbound->cut_off_us)
        report(outbound, GUEST_LINK_DOWN, GUEST_REPORT_OFFLINE,
               outbound->failure.text[0] != '\0' ? outbound->failure.text
                                                 : "the connection was lost");
    return outbound->state == GUEST_LINK_UP ? outbound->cut_off_us : UINT64_MAX;
}

uint64_t guest_outbound_tick(struct guest_outbound *outbound)
{
    const struct guest_local *local = outbound->local;
    if (!outbound->has_started)
        outbound->cut_off_us = now_of(outbound) + GRACE_US;
    if (!outbound->has_started || local->addresses_changed ||
        local->contacts.revision != outbound->contacts_revision)
        update_targets(outbound);
    outbound->has_started = true;
    watch_writes(outbound);
    // Serve the member that this guest stays connected to (`home`) first, so that data is
    // synchronized with it rather than with another member.
    if (outbound->home != NULL)
        advance_target(outbound, outbound->home);
    uint64_t wake_us = keep_partners(outbound);
    uint64_t inquiry_us = watch_loss(outbound);
    if (inquiry_us < wake_us)
        wake_us = inquiry_us;
    for (struct list *at = outbound->targets.next; at != &outbound->targets; at = at->next) {
        uint64_t next_us = tick_target(outbound, guest_target_at(at));
        if (next_us < wake_us)
            wake_us = next_us;
    }
    uint64_t check_us = watch_link(outbound);
    return check_us < wake_us ? check_us : wake_us;
}
