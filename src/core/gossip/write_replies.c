#include "core/gossip/write_replies.h"

#include "base/check.h"
#include "base/rule.h"
#include "core/gossip/deferred.h"
#include "core/gossip/pace.h"
#include "core/gossip/sessions.h"
#include "core/space/outcome.h"

#include <stdlib.h>

// These delays double with each attempt.
enum {
    SILENCE_RETRY_US = 200 * 1000,
    REFUSAL_RETRY_US = 10 * 1000,
    OUTCOME_POLL_US = 10 * 1000,
    DOUBLINGS_MAX = 6
};

// After a wait has failed, no outcome is expected for this long, or until a decision arrives.
enum { OVERDUE_US = 60 * 1000 * 1000 };

struct waiting_reply {
    struct list link;
    uint64_t number; // identifies it in a WRITE_COPY_ACK
    uint64_t token;  // the write is durable with this token
    uint64_t space;
    uint64_t handle;
    struct reply reply;
    struct buf value; // of the reply
    struct buf key;
    // They are encoded at once, because a later write can remove their values from the store.
    struct buf operations;
    bool awaits_copy;
    enum outcome_wait outcome_wait;
    node_id reached_primary; // a primary that has stored the write, or NODE_NONE
    node_id recipient;       // of the last copy
    unsigned attempts;
    uint64_t durable_us;
    uint64_t retry_us;
};

static struct waiting_reply *waiting_at(struct list *link)
{
    return LIST_ITEM(link, struct waiting_reply, link);
}

static size_t waiting_bytes(const struct waiting_reply *waiting)
{
    return waiting->value.length + waiting->operations.length;
}

// --- who can be reached

static bool speaks_copies(const struct replica *replica)
{
    return replica->primary.map != NULL && cluster_map_speaks(replica->primary.map, LEVEL_0_8);
}

static bool is_on_member(const struct replica *replica)
{
    return replica->primary.map != NULL &&
           cluster_map_node(replica->primary.map, replica->primary.self) != NULL;
}

// Returns the members that could store a second copy.
static node_set copy_recipients(const struct gossip *gossip, const struct replica *replica)
{
    if (!is_on_member(replica) || !speaks_copies(replica))
        return 0;
    return cluster_map_live(replica->primary.map) & ~gossip->unavailable_members &
           ~node_bit(replica->primary.self);
}

// An idle roaming peer hears only some members, so any of them indicates a connection.
static bool hears_any_member(const struct gossip *gossip, const struct cluster_map *map)
{
    for (unsigned i = 0; i < map->node_count; i++) {
        const struct peer *peer = peers_find(&gossip->peers, map->nodes[i].store_id);
        if (peer != NULL && peer_is_heard(peer, gossip->now_us))
            return true;
    }
    return false;
}

bool write_replies_expect_outcome(const struct gossip *gossip, const struct replica *replica)
{
    const struct replica_primary *primary = &replica->primary;
    if (primary->keyspace == NULL || primary->keyspace->is_paused ||
        primary->keyspace->primary == NODE_NONE || gossip->now_us < replica->overdue_until_us)
        return false;
    // A device has no connection to the primary, and its link may take seconds per round trip.
    if (replica->space.setting.person != 0)
        return false;
    if (!is_on_member(replica))
        return hears_any_member(gossip, primary->map);
    if (primary->keyspace->primary == primary->self)
        return primary->is_self;
    return !node_set_has(gossip->unavailable_members, primary->keyspace->primary);
}

// --- sending

static uint64_t backoff_us(const struct waiting_reply *waiting, uint64_t first_us)
{
    unsigned doublings = waiting->attempts - 1;
    return first_us << (doublings < DOUBLINGS_MAX ? doublings : DOUBLINGS_MAX);
}

static void send_copy(struct gossip *gossip, struct effects *effects, const struct replica *replica,
                      const struct waiting_reply *waiting, const struct map_node *member)
{
    struct message message = {
        .kind = MESSAGE_WRITE_COPY,
        .write_copy = {.space = waiting->space,
                       .keyspace = replica->keyspace,
                       .number = waiting->number,
                       .awaits_outcome = waiting->outcome_wait != OUTCOME_WAIT_NEVER,
                       .channel = slice_of_text(replica->channel)}};
    if (member->id != waiting->reached_primary)
        message.write_copy.operations = buf_slice(&waiting->operations);
    size_t bytes = effects_send(effects, member->store_id, 0, &message);
    gossip->counts.payload_bytes += bytes;
    gossip->world.allowance_bytes -= (int64_t)bytes;
}

// The first copy goes to the member that has answered last, and further ones to each in turn.
static void ask_for_copy(struct gossip *gossip, struct effects *effects,
                         const struct replica *replica, struct waiting_reply *waiting)
{
    node_set recipients = copy_recipients(gossip, replica);
    node_id id = gossip->write_replies.last_recipient;
    if (waiting->recipient != NODE_NONE || id == NODE_NONE || !node_set_has(recipients, id))
        id = node_set_after(recipients, waiting->recipient != NODE_NONE ? waiting->recipient
                                                                        : replica->primary.self);
    waiting->recipient = id != NODE_NONE ? id : node_set_first(recipients);
    send_copy(gossip, effects, replica, waiting,
              cluster_map_node(replica->primary.map, waiting->recipient));
}

// A session brings the primary the earlier writes that this one depends on, and brings back the
// decision. A member usually needs none, because it learns decisions from the log (rule R31).
static void ask_for_outcome(struct gossip *gossip, struct effects *effects, struct replica *replica,
                            struct waiting_reply *waiting)
{
    const struct map_node *primary =
        cluster_map_node(replica->primary.map, replica->primary.keyspace->primary);
    if (primary == NULL)
        return;
    if (primary->id == replica->primary.self) {
        waiting->reached_primary = primary->id;
        replica_decide_now(gossip, replica);
        return;
    }
    if (speaks_copies(replica))
        send_copy(gossip, effects, replica, waiting, primary);
    if (waiting->attempts > 1)
        (void)sessions_exchange(gossip, effects, waiting->space, primary->store_id, false);
}

static void send_attempt(struct gossip *gossip, struct effects *effects, struct replica *replica,
                         struct waiting_reply *waiting)
{
    bool awaits_outcome = waiting->outcome_wait != OUTCOME_WAIT_NEVER;
    waiting->attempts++;
    waiting->retry_us = gossip->now_us + backoff_us(waiting, SILENCE_RETRY_US);
    if (awaits_outcome)
        ask_for_outcome(gossip, effects, replica, waiting);
    // A decision is stored by a majority, so the first attempt for it needs no other copy.
    if (waiting->awaits_copy && (!awaits_outcome || waiting->attempts > 1))
        ask_for_copy(gossip, effects, replica, waiting);
}

// --- waiting

static uint64_t copy_deadline_us(const struct replica *replica, const struct waiting_reply *waiting)
{
    uint64_t lease_us = replica->primary.map->lease_ms * UINT64_C(1000);
    return waiting->durable_us +
           (lease_us < WRITE_COPY_WAIT_US_MAX ? lease_us : WRITE_COPY_WAIT_US_MAX);
}

// A client that accepts a tentative reply gets it early if the primary does not even answer.
static uint64_t outcome_deadline_us(const struct replica *replica,
                                    const struct waiting_reply *waiting)
{
    return waiting->outcome_wait == OUTCOME_WAIT_IF_CONNECTED &&
                   waiting->reached_primary == NODE_NONE
               ? copy_deadline_us(replica, waiting)
               : waiting->durable_us + WRITE_OUTCOME_WAIT_US;
}

static bool note_winner(void *context, const struct space_version *version)
{
    *(struct stamp *)context = version->stamp;
    return false;
}

// The client of a single write is told that its condition has failed. It gets the key's current
// version instead of its own, so it could not dismiss the rejected value itself.
static void report_rejection(struct gossip *gossip, struct effects *effects,
                             struct replica *replica, struct waiting_reply *waiting)
{
    struct reply *reply = &waiting->reply;
    struct slice key = buf_slice(&waiting->key);
    struct space_written dismissal;
    bool is_transaction = waiting->value.length > 0;
    reply->error = ERR_MISMATCH;
    if (is_transaction)
        return;
    if (space_dismiss(&replica->space, effects, key, reply->stamp, &dismissal) == ERR_OK)
        deferred_written(gossip, effects, replica, &dismissal);
    if (space_read(&replica->space, key, SPACE_LATEST, note_winner, &reply->stamp) != ERR_OK)
        reply->stamp = (struct stamp){0};
}

static void check_outcome(struct gossip *gossip, struct effects *effects, struct replica *replica,
                          struct waiting_reply *waiting)
{
    struct write_id write = {buf_slice(&waiting->key), waiting->reply.stamp};
    struct write_outcome found;
    if (outcome_find(&replica->space, write, &found) != ERR_OK ||
        found.outcome == OUTCOME_TENTATIVE) {
        if (gossip->now_us < outcome_deadline_us(replica, waiting))
            return;
        replica->overdue_until_us = gossip->now_us + OVERDUE_US;
    } else if (outcome_is_rejection(found.outcome)) {
        report_rejection(gossip, effects, replica, waiting);
        waiting->awaits_copy = false;
    } else {
        waiting->reply.is_stable = true;
        waiting->awaits_copy = false;
    }
    waiting->outcome_wait = OUTCOME_WAIT_NEVER;
}

static void free_waiting(struct gossip *gossip, struct waiting_reply *waiting)
{
    gossip->write_replies.count--;
    gossip->write_replies.bytes -= waiting_bytes(waiting);
    list_remove(&waiting->link);
    buf_release(&waiting->value);
    buf_release(&waiting->key);
    buf_release(&waiting->operations);
    free(waiting);
}

static void check_again_at(struct gossip *gossip, uint64_t at_us)
{
    if (at_us < gossip->write_replies.wake_us)
        gossip->write_replies.wake_us = at_us;
}

// Sends the reply of a durable write, or else the next attempt if that is due.
static void advance_waiting(struct gossip *gossip, struct effects *effects,
                            struct waiting_reply *waiting)
{
    struct replica *replica = replica_find(gossip, waiting->space);
    if (replica != NULL && waiting->outcome_wait != OUTCOME_WAIT_NEVER)
        check_outcome(gossip, effects, replica, waiting);
    if (replica != NULL && (gossip->now_us >= copy_deadline_us(replica, waiting) ||
                            copy_recipients(gossip, replica) == 0))
        waiting->awaits_copy = false;
    if (replica == NULL || (!waiting->awaits_copy && waiting->outcome_wait == OUTCOME_WAIT_NEVER)) {
        effects_reply(effects, waiting->handle, &waiting->reply);
        free_waiting(gossip, waiting);
        return;
    }
    if (gossip->now_us >= waiting->retry_us)
        send_attempt(gossip, effects, replica, waiting);
    check_again_at(gossip, waiting->retry_us);
    check_again_at(gossip, waiting->awaits_copy ? copy_deadline_us(replica, waiting)
                                                : outcome_deadline_us(replica, waiting));
}

// --- events

static void encode_written(struct space *space, const struct space_written *written,
                           struct buf *out)
{
    struct dot dot = written->dot;
    for (dot.sequence -= written->count - 1; dot.sequence <= written->dot.sequence;
         dot.sequence++) {
        struct operation operation;
        enum operation_form form;
        if (space_find_dot(space, dot, &operation, &form) == ERR_OK)
            operation_encode(out, &operation, form);
    }
}

static enum outcome_wait choose_outcome_wait(const struct gossip *gossip,
                                             const struct replica *replica, enum outcome_wait asked)
{
    if (asked != OUTCOME_WAIT_IF_CONNECTED)
        return asked;
    return speaks_copies(replica) && write_replies_expect_outcome(gossip, replica)
               ? asked
               : OUTCOME_WAIT_NEVER;
}

void write_replies_add(struct gossip *gossip, struct effects *effects, struct replica *replica,
                       const struct stored_write *write)
{
    struct write_replies *replies = &gossip->write_replies;
    enum outcome_wait outcome_wait = choose_outcome_wait(gossip, replica, write->outcome_wait);
    bool awaits_copy = RULE(SECOND_COPY) && copy_recipients(gossip, replica) != 0;
    deferred_written(gossip, effects, replica, write->written);
    if (!awaits_copy && outcome_wait == OUTCOME_WAIT_NEVER) {
        enum err error = deferred_value(gossip, effects, write->handle, write->reply);
        CHECK(error == ERR_OK);
        return;
    }
    struct waiting_reply *waiting = memory_new(sizeof *waiting);
    *waiting = (struct waiting_reply){.number = ++replies->last_number,
                                      .token = overlay_token(&gossip->overlay, effects),
                                      .space = replica->space.id,
                                      .handle = write->handle,
                                      .reply = *write->reply,
                                      .awaits_copy = awaits_copy,
                                      .outcome_wait = outcome_wait};
    buf_init(&waiting->value, GOSSIP_LATE_BYTES_MAX);
    buf_append_slice(&waiting->value, write->reply->value);
    waiting->reply.value = buf_slice(&waiting->value);
    buf_init(&waiting->key, KEY_BYTES_MAX);
    buf_append_slice(&waiting->key, write->key);
    buf_init(&waiting->operations, MESSAGE_BYTES_MAX);
    encode_written(&replica->space, write->written, &waiting->operations);
    CHECK(!waiting->operations.overflown);
    list_append(&replies->syncing, &waiting->link);
    replies->count++;
    replies->bytes += waiting_bytes(waiting);
}

void write_replies_on_durable(struct gossip *gossip, struct effects *effects)
{
    struct write_replies *replies = &gossip->write_replies;
    while (!list_empty(&replies->syncing) &&
           waiting_at(replies->syncing.next)->token <= gossip->overlay.durable) {
        struct waiting_reply *waiting = waiting_at(list_take_first(&replies->syncing));
        waiting->durable_us = gossip->now_us;
        list_append(&replies->sent, &waiting->link);
        advance_waiting(gossip, effects, waiting);
    }
}

// Acknowledgments mostly arrive in order, so the search is short.
static struct waiting_reply *find_sent(struct write_replies *replies, uint64_t number)
{
    for (struct list *at = replies->sent.next; at != &replies->sent; at = at->next)
        if (waiting_at(at)->number >= number)
            return waiting_at(at)->number == number ? waiting_at(at) : NULL;
    return NULL;
}

void write_replies_on_ack(struct gossip *gossip, struct effects *effects, uint64_t peer,
                          const struct message_write_copy_ack *ack)
{
    struct waiting_reply *waiting = find_sent(&gossip->write_replies, ack->number);
    const struct replica *replica = waiting != NULL ? replica_find(gossip, waiting->space) : NULL;
    const struct map_node *member =
        replica != NULL ? cluster_map_node_of_store(replica->primary.map, peer) : NULL;
    if (member == NULL)
        return;
    uint64_t retry_us = waiting->retry_us;
    if (!ack->is_stored) {
        retry_us = gossip->now_us + backoff_us(waiting, REFUSAL_RETRY_US);
    } else {
        gossip->write_replies.last_recipient = member->id;
        waiting->awaits_copy = false;
        if (member->id == replica->primary.keyspace->primary)
            waiting->reached_primary = member->id;
        if (!is_on_member(replica))
            retry_us = gossip->now_us + backoff_us(waiting, OUTCOME_POLL_US);
    }
    if (retry_us < waiting->retry_us)
        waiting->retry_us = retry_us;
    advance_waiting(gossip, effects, waiting);
}

// The outcomes are read at the next tick, when the rest of the decision has been applied too.
void write_replies_on_decision(struct gossip *gossip, struct replica *replica)
{
    replica->overdue_until_us = 0;
    if (!list_empty(&gossip->write_replies.sent))
        check_again_at(gossip, gossip->now_us);
}

void write_replies_tick(struct gossip *gossip, struct effects *effects)
{
    struct write_replies *replies = &gossip->write_replies;
    if (gossip->now_us < replies->wake_us)
        return;
    replies->wake_us = UINT64_MAX;
    for (struct list *at = replies->sent.next, *next; at != &replies->sent; at = next) {
        next = at->next;
        advance_waiting(gossip, effects, waiting_at(at));
    }
}

void write_replies_init(struct gossip *gossip)
{
    struct write_replies *replies = &gossip->write_replies;
    // An acknowledgment that was meant for an earlier process must not match.
    *replies =
        (struct write_replies){.last_number = gossip->config.seed >> 1, .wake_us = UINT64_MAX};
    list_init(&replies->syncing);
    list_init(&replies->sent);
}

void write_replies_release(struct gossip *gossip)
{
    struct write_replies *replies = &gossip->write_replies;
    while (!list_empty(&replies->syncing))
        free_waiting(gossip, waiting_at(list_take_first(&replies->syncing)));
    while (!list_empty(&replies->sent))
        free_waiting(gossip, waiting_at(list_take_first(&replies->sent)));
}
