#include "core/optimistic/gossip.h"

#include "base/check.h"
#include "core/first_wins/decision_acceptor.h"
#include "core/first_wins/decisions.h"
#include "core/first_wins/transactions.h"
#include "core/gossip/answers.h"
#include "core/gossip/bundles.h"
#include "core/gossip/control_record.h"
#include "core/gossip/deferred.h"
#include "core/gossip/hello.h"
#include "core/gossip/origin_growth.h"
#include "core/gossip/pace.h"
#include "core/gossip/publishing.h"
#include "core/gossip/rumors.h"
#include "core/gossip/sessions.h"
#include "core/gossip/sync_table.h"
#include "core/gossip/upkeep.h"
#include "core/gossip/write_copies.h"
#include "core/gossip/write_replies.h"
#include "core/space/outcome.h"

#include <stdlib.h>

enum {
    FORGOTTEN_PAIRS = 1024,
    FORGET_MS = 10,
    IDLE_US = 1000 * 1000, // polling interval for idle anti-entropy sessions
    PACED_US = 50 * 1000,  // polling interval for sessions that are rate-limited
};

// --- adding replicas (rule R17)

static void on_change(void *context, struct space *space, struct slice key)
{
    struct gossip *gossip = context;
    space->change_count++;
    feed_add(&gossip->feed, space->id, key);
    gossip->has_new_deletions |=
        space->setting.has_owner && control_key_kind(key) == CONTROL_DELETION;
    struct replica *replica = space->setting.is_first_wins && outcome_key_is_reserved(key)
                                  ? replica_find(gossip, space->id)
                                  : NULL;
    if (replica != NULL)
        write_replies_on_decision(gossip, replica);
}

static void set_clocks(struct gossip *gossip, struct replica *replica)
{
    const struct replica_setting *setting = &replica->setting;
    uint64_t now_us = gossip->now_us;
    replica->next_rumor_us = now_us;
    replica->next_session_us = now_us + rng_below(&gossip->rng, setting->anti_entropy_ms * 1000);
    replica->next_audit_us = pace_jittered_us(gossip, setting->audit_ms);
    replica->next_sweep_us = now_us;
    replica->next_check_us = now_us;
    replica->next_label_us = now_us;
    // The background check of slot digests starts at a random slot, so that a peer that restarts
    // often still checks every slot eventually.
    replica->next_checked = (uint16_t)rng_below(&gossip->rng, SLOTS);
}

static enum err check_join(const struct gossip *gossip, uint64_t id, struct slice channel)
{
    const struct replica *there = replica_find_any(gossip, id);
    if (there != NULL)
        return there->leaving ? ERR_BUSY : ERR_EXISTS;
    if (gossip->replica_count >= GOSSIP_REPLICAS_MAX)
        return ERR_FULL;
    return channel.length > KEYSPACE_NAME_BYTES_MAX ? ERR_INVALID : ERR_OK;
}

enum err gossip_join(struct gossip *gossip, uint64_t id, uint32_t keyspace, struct slice channel,
                     const struct replica_setting *setting, uint64_t now_us)
{
    enum err error = check_join(gossip, id, channel);
    if (error != ERR_OK)
        return error;
    struct replica *replica = memory_zeroed(1, sizeof *replica);
    error =
        space_open(&replica->space, id, &setting->space, &gossip->overlay, rng_u64(&gossip->rng));
    if (error != ERR_OK) {
        free(replica);
        return error;
    }
    gossip->now_us = now_us;
    replica->space.on_change = on_change;
    replica->space.change_context = gossip;
    replica->space.on_expiring = upkeep_on_expiring;
    replica->space.room_low = gossip->room_low_told;
    struct rumor_setting rumor = {.k = setting->rumor_k, .items_max = RUMOR_ITEMS_MAX};
    rumor_init(&replica->rumor, &rumor, rng_u64(&gossip->rng));
    replica->setting = *setting;
    replica->keyspace = keyspace;
    if (setting->space.has_owner)
        gossip->control_family = keyspace;
    if (channel.length > 0)
        memcpy(replica->channel, channel.bytes, channel.length);
    buf_init(&replica->expiring, REPLICA_EXPIRING_BYTES_MAX);
    set_clocks(gossip, replica);
    replica_add(gossip, replica);
    publishing_load(gossip, replica);
    decisions_open(gossip, replica);
    replica_wake_for(gossip, replica);
    hello_tell_anew(gossip);
    return ERR_OK;
}

static void free_replica(struct gossip *gossip, struct replica *replica)
{
    sessions_leave(gossip, &replica->space);
    publishing_release(replica);
    replica_friends_release(replica);
    decisions_close(replica);
    buf_release(&replica->expiring);
    rumor_release(&replica->rumor);
    space_release(&replica->space);
    replica_remove(gossip, replica);
    free(replica);
}

// --- removing replicas

void gossip_leave_on(struct gossip *gossip, uint64_t id)
{
    struct replica *replica = replica_find(gossip, id);
    if (replica == NULL)
        return;
    replica->leaving = true;
    decisions_close(replica);
    hello_tell_anew(gossip);
    replica->next_sweep_us = gossip->now_us;
    sessions_leave(gossip, &replica->space);
    publishing_release(replica);
    replica_wake_for(gossip, replica);
}

void gossip_drop(struct gossip *gossip, uint64_t id)
{
    struct replica *replica = replica_find_any(gossip, id);
    if (replica == NULL)
        return;
    replica->is_deleted = true;
    gossip_leave_on(gossip, id);
}

enum err gossip_leave(struct gossip *gossip, uint64_t id)
{
    const struct replica *replica = replica_find(gossip, id);
    if (replica == NULL)
        return ERR_NOT_FOUND;
    if (!replica_gift_is_whole(replica, &replica->entrusted))
        return ERR_RETRY;
    gossip_leave_on(gossip, id);
    return ERR_OK;
}

static void forget_some(struct gossip *gossip, struct effects *effects, struct replica *replica)
{
    bool has_room = overlay_bytes(&gossip->overlay) <= OVERLAY_BYTES_MAX / 2;
    if (!has_room || !space_forget(&replica->space, effects, FORGOTTEN_PAIRS)) {
        replica->next_sweep_us = pace_jittered_us(gossip, FORGET_MS);
        replica_wake_for(gossip, replica);
        return;
    }
    if (replica->is_deleted)
        space_end(&replica->space, effects);
    origin_growth_forget(&replica->space, effects);
    publishing_forget(gossip, effects, replica);
    decision_acceptor_forget(gossip, effects, replica);
    if (gossip->on_left != NULL)
        gossip->on_left(gossip->context, replica->keyspace, slice_of_text(replica->channel));
    free_replica(gossip, replica);
}

void gossip_set_rate(struct gossip *gossip, uint64_t bytes_per_s)
{
    gossip->config.bytes_per_s =
        bytes_per_s < GOSSIP_BYTES_PER_S_MAX ? bytes_per_s : GOSSIP_BYTES_PER_S_MAX;
}

void gossip_init(struct gossip *gossip, const struct gossip_config *config,
                 const struct store *store)
{
    CHECK(config->self != 0 && config->peers_max >= 1 && config->peers_max <= PEERS_MAX);
    memset(gossip, 0, sizeof *gossip);
    gossip->config = *config;
    gossip_set_rate(gossip, config->bytes_per_s);
    if (gossip->config.step_bytes == 0)
        gossip->config.step_bytes = GOSSIP_STEP_BYTES;
    gossip->store = store;
    overlay_init(&gossip->overlay, store);
    list_init(&gossip->replicas);
    table_init(&gossip->replicas_by_id);
    table_init(&gossip->replicas_by_name);
    list_init(&gossip->sessions);
    list_init(&gossip->replies);
    write_replies_init(gossip);
    list_init(&gossip->carried);
    rng_init(&gossip->rng, config->seed);
    peers_init(&gossip->peers, config->self, config->peers_max, rng_u64(&gossip->rng));
    gossip->world = (struct session_world){
        .context = gossip, .on_news = replica_on_news, .allowance_bytes = INT64_MAX};
    gossip->wake_us = UINT64_MAX;
    buf_init(&gossip->scratch, MESSAGE_BYTES_MAX);
    buf_init(&gossip->nearby, NEARBY_BYTES_MAX);
}

void gossip_release(struct gossip *gossip)
{
    bundles_release(gossip);
    while (!list_empty(&gossip->replicas))
        free_replica(gossip, LIST_ITEM(gossip->replicas.next, struct replica, link));
    table_release(&gossip->replicas_by_id);
    table_release(&gossip->replicas_by_name);
    deferred_release(gossip);
    write_replies_release(gossip);
    peers_release(&gossip->peers);
    sync_table_release(gossip);
    recent_release(&gossip->feed);
    overlay_release(&gossip->overlay);
    buf_release(&gossip->scratch);
    buf_release(&gossip->nearby);
    free(gossip->asked);
}

// --- the time of day

void gossip_tell_utc(struct gossip *gossip, uint64_t now_us, uint64_t utc_ms)
{
    clocks_tell(&gossip->clocks, now_us, utc_ms);
}

// --- steps

// Schedules a tick strictly in the future. An overdue task that cannot run yet would otherwise
// cause an endless loop at the same timestamp.
static void wake_at(const struct gossip *gossip, struct effects *effects, uint64_t at_us)
{
    uint64_t now_us = gossip->now_us;
    effects_wake(effects, at_us > now_us ? at_us : now_us + 1);
}

static void end_step(struct gossip *gossip, struct effects *effects)
{
    (void)overlay_token(&gossip->overlay, effects);
    wake_at(gossip, effects, gossip->next_hello_us);
    if (gossip->replica_count > 0)
        wake_at(gossip, effects, gossip->wake_us);
    if (gossip->session_count > 0)
        wake_at(gossip, effects,
                gossip->now_us + (gossip->world.allowance_bytes > 0 ? IDLE_US : PACED_US));
    if (gossip->write_replies.count > 0)
        wake_at(gossip, effects, gossip->write_replies.wake_us);
    if (bundles_are_due(gossip))
        wake_at(gossip, effects, gossip->now_us);
    gossip->effects = NULL;
}

static void tell_room(struct gossip *gossip)
{
    if (gossip->room_low == gossip->room_low_told)
        return;
    gossip->room_low_told = gossip->room_low;
    gossip->room_changed_us = gossip->now_us;
    for (struct list *at = gossip->replicas.next; at != &gossip->replicas; at = at->next) {
        struct replica *replica = LIST_ITEM(at, struct replica, link);
        replica->space.room_low = gossip->room_low;
        replica->sync_retry_us = 0;
    }
}

static void tick_replica(struct gossip *gossip, struct effects *effects, struct replica *replica)
{
    if (replica->leaving) {
        forget_some(gossip, effects, replica);
        return;
    }
    decisions_tick(gossip, effects, replica);
    rumors_tick(gossip, effects, replica);
    sessions_tick(gossip, effects, replica);
    publishing_tick(gossip, effects, replica);
    upkeep_tick(gossip, effects, replica);
    replica_wake_for(gossip, replica);
}

static void tick_replicas(struct gossip *gossip, struct effects *effects)
{
    if (gossip->now_us < gossip->wake_us)
        return;
    gossip->wake_us = UINT64_MAX;
    for (struct list *at = gossip->replicas.next, *next; at != &gossip->replicas; at = next) {
        struct replica *replica = LIST_ITEM(at, struct replica, link);
        next = at->next;
        if (replica_wake_us(replica) <= gossip->now_us)
            tick_replica(gossip, effects, replica);
        else
            replica_wake_for(gossip, replica);
    }
}

void gossip_tick(struct gossip *gossip, struct effects *effects)
{
    pace_begin_step(gossip, effects);
    // Advance the open anti-entropy sessions first. They then use the bandwidth budget before new
    // work does, and finish even at a low rate limit.
    sessions_pump(gossip, effects);
    hello_tick(gossip, effects);
    bundles_tick(gossip, effects);
    tell_room(gossip);
    tick_replicas(gossip, effects);
    write_replies_tick(gossip, effects);
    handover_tick(gossip, effects);
    end_step(gossip, effects);
}

void gossip_part(struct gossip *gossip, struct effects *effects, bool for_good)
{
    gossip->now_us = effects->now_us;
    handover_begin(gossip, for_good);
    gossip_tick(gossip, effects);
}

void gossip_on_durable(struct gossip *gossip, struct effects *effects, uint64_t token)
{
    pace_begin_step(gossip, effects);
    overlay_on_durable(&gossip->overlay, token);
    deferred_on_durable(gossip, effects, token);
    write_replies_on_durable(gossip, effects);
    for (struct list *at = gossip->sessions.next; at != &gossip->sessions; at = at->next)
        session_on_durable(LIST_ITEM(at, struct session, link), effects, token);
    for (struct list *at = gossip->replicas.next; at != &gossip->replicas; at = at->next) {
        publishing_on_durable(gossip, effects, LIST_ITEM(at, struct replica, link), token);
        decisions_on_durable(gossip, effects, LIST_ITEM(at, struct replica, link));
    }
    sessions_pump(gossip, effects);
    end_step(gossip, effects);
}

// --- messages and requests

bool gossip_takes(enum message_kind kind)
{
    return message_is_optimistic(kind);
}

// Returns the id of the keyspace that a message refers to, or 0 if the message needs no replica.
static uint64_t space_of(const struct message *message)
{
    switch (message->kind) {
#define OF_SPACE(NAME, name)                                                                       \
    case MESSAGE_##NAME:                                                                           \
        return message->name.space;
        OF_SPACE(RUMOR, rumor)
        OF_SPACE(RUMOR_ANSWER, rumor_answer)
        OF_SPACE(RUMOR_OPERATIONS, rumor_operations)
        OF_SPACE(SESSION_OPEN, session_open)
        OF_SPACE(SESSION_KNOWN, session_known)
        OF_SPACE(SESSION_PORTION, session_portion)
        OF_SPACE(SESSION_TAKEN, session_taken)
        OF_SPACE(SESSION_LEARNED, session_learned)
        OF_SPACE(SESSION_CLOSE, session_close)
        OF_SPACE(SESSION_END, session_end)
        OF_SPACE(AUDIT_GROUPS, audit_groups)
        OF_SPACE(AUDIT_SLOTS, audit_slots)
        OF_SPACE(AUDIT_LIST, audit_list)
        OF_SPACE(AUDIT_VERDICT, audit_verdict)
        OF_SPACE(STABILITY, stability)
        OF_SPACE(BASELINE_FETCH, baseline_fetch)
        OF_SPACE(DECISION_REQUEST, decision_request)
        OF_SPACE(DECISION_VOTE, decision_vote)
        OF_SPACE(DECISION_OUTLINE, decision_outline)
        OF_SPACE(DECISION_FETCH, decision_fetch)
#undef OF_SPACE
    default:
        return 0;
    }
}

static void on_replica_message(struct gossip *gossip, struct effects *effects,
                               struct replica *replica, uint64_t peer,
                               const struct message *message)
{
    if (message->kind == MESSAGE_SESSION_OPEN || message->kind == MESSAGE_SESSION_END)
        publishing_countersign(gossip, effects, replica, peer, message);
    switch (message->kind) {
    case MESSAGE_RUMOR:
        rumors_on_offer(gossip, effects, replica, peer, &message->rumor);
        if (message->rumor.dots.length == 0)
            sessions_offer_changes(gossip, effects, peer);
        break;
    case MESSAGE_RUMOR_ANSWER:
        rumors_on_answer(gossip, effects, replica, peer, &message->rumor_answer);
        if (message->rumor_answer.wanted.length == 0 && message->rumor_answer.known.length == 0 &&
            rumor_count(&replica->rumor) == 0)
            sessions_offer_changes(gossip, effects, peer);
        break;
    case MESSAGE_RUMOR_OPERATIONS:
        (void)rumors_apply(gossip, effects, replica, message->rumor_operations.operations);
        // Rumors omit superseded operations, so they may never complete a checkpoint (rule R42).
        if (checkpoint_is_awaited(&replica->space))
            (void)sessions_exchange(gossip, effects, replica->space.id, peer, false);
        break;
    case MESSAGE_SESSION_OPEN:
        sessions_on_open(gossip, effects, replica, peer, &message->session_open);
        break;
    case MESSAGE_DECISION_REQUEST:
    case MESSAGE_DECISION_VOTE:
    case MESSAGE_DECISION_OUTLINE:
    case MESSAGE_DECISION_FETCH:
        decisions_on_message(gossip, effects, replica, peer, message);
        break;
    case MESSAGE_STABILITY:
        if (!publishing_on_record(gossip, effects, replica, &message->stability))
            publishing_fetch(gossip, effects, replica, peer);
        break;
    case MESSAGE_BASELINE_FETCH:
        publishing_on_fetch(gossip, effects, replica, peer, message);
        break;
    default:
        sessions_on_message(gossip, effects, replica, peer, session_of_message(message), message);
        break;
    }
}

void gossip_on_message(struct gossip *gossip, struct effects *effects, uint64_t from,
                       const struct message *message)
{
    if (!gossip_takes(message->kind))
        return;
    pace_begin_step(gossip, effects);
    struct peer *peer = peers_find(&gossip->peers, from);
    if (peer != NULL && message->kind != MESSAGE_PEER_HELLO)
        peer_hear(peer, effects->now_us);
    struct replica *replica = replica_find(gossip, space_of(message));
    if (message->kind == MESSAGE_PEER_HELLO)
        hello_on_message(gossip, effects, from, &message->peer_hello);
    else if (message->kind == MESSAGE_WRITE_COPY)
        write_copies_on_message(gossip, effects, from, &message->write_copy);
    else if (message->kind == MESSAGE_WRITE_COPY_ACK)
        write_replies_on_ack(gossip, effects, from, &message->write_copy_ack);
    else if (replica != NULL)
        on_replica_message(gossip, effects, replica, from, message);
    if (replica != NULL && gossip->is_catching_up)
        checkpoint_require_first(&replica->space, effects);
    end_step(gossip, effects);
}

static void answer(struct effects *effects, uint64_t handle, enum err error)
{
    struct reply reply = {.error = error};
    effects_reply(effects, handle, &reply);
}

static void answer_exchange(struct gossip *gossip, struct effects *effects, struct replica *replica,
                            uint64_t handle, const struct request *request)
{
    enum err error = sessions_open(gossip, effects, replica, request->bundle.since, false);
    answer(effects, handle, error == ERR_EXISTS ? ERR_OK : error);
}

void gossip_request(struct gossip *gossip, struct effects *effects, uint64_t handle, uint64_t id,
                    const struct request *request)
{
    struct replica *replica = replica_find(gossip, id);
    enum err error = request_check(request);
    gossip->now_us = effects->now_us;
    if (replica != NULL)
        replica->space.utc_ms = pace_utc_ms(gossip);
    bool writes = request->kind == REQUEST_PUT || request->kind == REQUEST_DELETE ||
                  request->kind == REQUEST_IMPORT ||
                  (request->kind == REQUEST_CONDITIONAL && request->run.for_primary);
    bool continues_import = request->kind == REQUEST_IMPORT && request->bundle.piece.offset > 0;
    if (request_kinds[request->kind].member == MEMBER_ITEM && !key_is_valid(request->key))
        error = ERR_INVALID;
    if (error != ERR_OK)
        answer(effects, handle, error);
    else if (replica == NULL)
        answer(effects, handle, ERR_NOT_FOUND);
    else if (writes && gossip->parts_for_good)
        answer(effects, handle, ERR_RETRY);
    else if (writes && !continues_import && deferred_is_busy(gossip))
        answer(effects, handle, ERR_BUSY);
    else if (request->kind == REQUEST_READ)
        answers_read(gossip, effects, replica, handle, request);
    else if (request->kind == REQUEST_LIST)
        answers_list(gossip, effects, replica, handle, request);
    else if (request->kind == REQUEST_SCAN)
        answers_scan(gossip, effects, replica, handle, request);
    else if (request->kind == REQUEST_EXPORT || request->kind == REQUEST_IMPORT)
        bundles_answer(gossip, effects, replica, handle, request);
    else if (request->kind == REQUEST_EXCHANGE)
        answer_exchange(gossip, effects, replica, handle, request);
    else if (request->kind == REQUEST_PUT || request->kind == REQUEST_DELETE)
        answers_write(gossip, effects, replica, handle, request);
    else if (request->kind == REQUEST_CONDITIONAL && replica->space.setting.is_first_wins)
        transactions_answer(gossip, effects, replica, handle, request);
    else
        answer(effects, handle, ERR_INVALID);
}

size_t gossip_rumors(const struct gossip *gossip)
{
    size_t count = 0;
    for (const struct list *at = gossip->replicas.next; at != &gossip->replicas; at = at->next)
        count += rumor_count(&LIST_ITEM(at, struct replica, link)->rumor);
    return count;
}

void gossip_invariants(const struct gossip *gossip)
{
    uint32_t replicas = 0, sessions = 0, replies = 0;
    overlay_invariants(&gossip->overlay);
    peers_invariants(&gossip->peers);
    for (struct list *at = gossip->replicas.next; at != &gossip->replicas; at = at->next) {
        const struct replica *replica = LIST_ITEM(at, struct replica, link);
        CHECK(replica->leaving || replica_find(gossip, replica->space.id) == replica);
        CHECK(gossip->wake_us <= replica_wake_us(replica));
        space_invariants(&replica->space);
        rumor_invariants(&replica->rumor);
        replicas++;
    }
    for (struct list *at = gossip->sessions.next; at != &gossip->sessions; at = at->next) {
        const struct session *session = LIST_ITEM(at, struct session, link);
        CHECK(replica_find(gossip, session->space->id) != NULL);
        session_invariants(session);
        sessions++;
    }
    for (struct list *at = gossip->replies.next; at != &gossip->replies; at = at->next)
        replies++;
    CHECK(replicas == gossip->replica_count && sessions == gossip->session_count);
    CHECK(gossip->carried_count <= GOSSIP_CARRIED_MAX);
    CHECK(replicas == gossip->replicas_by_id.count && replies == gossip->reply_count);
}
