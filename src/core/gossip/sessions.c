#include "core/gossip/sessions.h"

#include "core/gossip/idle.h"
#include "core/gossip/pace.h"
#include "core/gossip/publishing.h"
#include "core/gossip/sync_table.h"

enum {
    // An anti-entropy session that the other peer has not answered can be evicted after this time.
    UNANSWERED_US = 3 * 1000 * 1000,
    PAUSE_MS = 500, // delay before the next attempt when the rate limit is exhausted
    // An unfinished audit (full repair) is retried after the audit interval divided by this number.
    AUDIT_TRIES = 16,
    AGAIN_SOONER = 8,
};

static struct session *session_at(struct list *link)
{
    return LIST_ITEM(link, struct session, link);
}

static struct session *find_session(const struct gossip *gossip, uint64_t peer,
                                    const struct space *space, uint64_t id)
{
    for (struct list *at = gossip->sessions.next; at != &gossip->sessions; at = at->next) {
        struct session *session = session_at(at);
        if (session->id == id && session->peer == peer && session->space == space)
            return session;
    }
    return NULL;
}

static void add_session(struct gossip *gossip, struct session *session)
{
    const struct peer *peer = peers_find(&gossip->peers, session->peer);
    session->peer_may_discard = peer == NULL || !peer->is_member;
    list_append(&gossip->sessions, &session->link);
    gossip->session_count++;
}

static void remove_session(struct gossip *gossip, struct session *session)
{
    idle_on_session(gossip, session);
    gossip->counts.sessions++;
    gossip->counts.verdicts[session->verdict]++;
    gossip->counts.payload_bytes += session->sent_bytes;
    gossip->counts.control_bytes += session->control_bytes;
    gossip->counts.payloads += session->operations_sent;
    list_remove(&session->link);
    gossip->session_count--;
    session_free(session);
}

void sessions_leave(struct gossip *gossip, const struct space *space)
{
    for (struct list *at = gossip->sessions.next, *next; at != &gossip->sessions; at = next) {
        next = at->next;
        if (session_at(at)->space == space)
            remove_session(gossip, session_at(at));
    }
}

static bool is_unanswered(const struct session *session)
{
    return session->opener && !session->known_seen;
}

static bool makes_room(const struct gossip *gossip, const struct session *session)
{
    return is_unanswered(session) && gossip->now_us >= session->began_us + UNANSWERED_US;
}

// Returns whether another anti-entropy session can start. If the session table is full, evicts the
// oldest unanswered session, so that unreachable peers cannot block the others.
static bool make_room(struct gossip *gossip)
{
    if (gossip->session_count < GOSSIP_SESSIONS_MAX)
        return true;
    for (struct list *at = gossip->sessions.next; at != &gossip->sessions; at = at->next) {
        if (makes_room(gossip, session_at(at))) {
            remove_session(gossip, session_at(at));
            return true;
        }
    }
    return false;
}

// An unanswered session is replaced, unless its reply may still be on a slow link.
static bool talks_with(struct gossip *gossip, const struct effects *effects,
                       const struct peer *peer, const struct space *space)
{
    bool has_backlog = parcels_had_backlog(effects->parcels, peer->store_id, gossip->now_us, 0);
    bool talks = false;
    for (struct list *at = gossip->sessions.next, *next; at != &gossip->sessions; at = next) {
        struct session *session = session_at(at);
        next = at->next;
        if (session->peer != peer->store_id || session->space != space)
            continue;
        if (makes_room(gossip, session) && !has_backlog &&
            gossip->now_us >= session->began_us + peer->patience_us)
            remove_session(gossip, session);
        else
            talks = true;
    }
    return talks;
}

bool sessions_are_copying(const struct gossip *gossip, uint64_t peer, const struct space *space)
{
    for (struct list *at = gossip->sessions.next; at != &gossip->sessions; at = at->next) {
        const struct session *session = session_at(at);
        if (session->peer == peer && session->space == space && session->known_seen &&
            !session->in.refused && gossip->now_us >= session->began_us + UNANSWERED_US)
            return true;
    }
    return false;
}

void sessions_give_up(struct gossip *gossip, uint64_t peer)
{
    for (struct list *at = gossip->sessions.next, *next; at != &gossip->sessions; at = next) {
        next = at->next;
        if (session_at(at)->peer == peer && is_unanswered(session_at(at)))
            remove_session(gossip, session_at(at));
    }
}

enum err sessions_open(struct gossip *gossip, struct effects *effects, struct replica *replica,
                       uint64_t to, bool audit)
{
    uint64_t now_us = gossip->now_us;
    struct peer *peer = to != 0 ? peers_find(&gossip->peers, to)
                                : peers_choose(&gossip->peers, replica->space.id, now_us);
    if (peer == NULL)
        return to != 0 ? ERR_NOT_FOUND : ERR_UNAVAILABLE;
    if (talks_with(gossip, effects, peer, &replica->space))
        return ERR_EXISTS;
    if (!make_room(gossip))
        return ERR_BUSY;
    struct session *session =
        session_open(&replica->space, &gossip->world, peer->store_id, rng_u64(&gossip->rng),
                     rng_u64(&gossip->rng), audit, replica->stability_number, effects);
    // The session's opening message carries only a summary of the local version vector. Keep the
    // full vector: if the session succeeds, the other peer has all of these operations.
    knowledge_copy(&session->told_known, &replica->space.known);
    add_session(gossip, session);
    gossip->counts.sessions_opened++;
    peer_try(peer, now_us);
    return ERR_OK;
}

bool sessions_exchange(struct gossip *gossip, struct effects *effects, uint64_t id, uint64_t to,
                       bool audit)
{
    struct replica *replica = replica_find(gossip, id);
    gossip->now_us = effects->now_us;
    return replica != NULL && sessions_open(gossip, effects, replica, to, audit) == ERR_OK;
}

// Returns whether this session has copied all local data to a cluster member. This matters when
// this node is being removed. The copy counts only once the node has stopped accepting new data.
static bool is_handed_over(const struct gossip *gossip, const struct session *session)
{
    const struct peer *peer = peers_find(&gossip->peers, session->peer);
    bool is_alike = session->opener && session->verdict == SESSION_EQUAL;
    return gossip->is_closed && peer != NULL && peer->is_member &&
           (is_alike || session->out_verdict == SESSION_APPLIED) && session->space->lost_count == 0;
}

void sessions_tick(struct gossip *gossip, struct effects *effects, struct replica *replica)
{
    if (gossip->now_us < replica->next_session_us)
        return;
    if (gossip->world.allowance_bytes <= 0) {
        replica->next_session_us = pace_jittered_us(gossip, PAUSE_MS);
        return;
    }
    bool is_audit_due = gossip->now_us >= replica->next_audit_us;
    bool audit = is_audit_due && !replica->has_audit_failed;
    bool skips = !is_audit_due && idle_skips_session(gossip, effects, replica);
    if (!skips && sessions_open(gossip, effects, replica, 0, audit) == ERR_OK && audit)
        replica->next_audit_us = pace_jittered_us(gossip, replica->setting.audit_ms / AUDIT_TRIES);
    replica->next_session_us = pace_jittered_us(gossip, replica->setting.anti_entropy_ms);
}

void sessions_offer_changes(struct gossip *gossip, struct effects *effects, uint64_t to)
{
    struct list *replicas = &gossip->replicas;
    struct peer *peer = peers_find(&gossip->peers, to);
    if (peer == NULL || !peer->greeted || gossip->world.allowance_bytes <= 0)
        return;
    for (struct list *at = replicas->next; at != replicas; at = at->next)
        (void)idle_last_change(gossip, LIST_ITEM(at, struct replica, link));
    uint64_t offered = peer->offered;
    uint64_t latest = gossip->changes;
    for (struct list *at = replicas->next; at != replicas; at = at->next) {
        struct replica *replica = LIST_ITEM(at, struct replica, link);
        if (replica->leaving || !idle_applies_to(replica) || replica->idle.change <= offered ||
            !peer_keeps(peer, replica->space.id))
            continue;
        // If the session table is full, mark the replica as changed again, so that the next probe
        // (idle.h) retries the session.
        if (sessions_open(gossip, effects, replica, to, false) == ERR_BUSY)
            replica->idle.change = ++gossip->changes;
    }
    peer->offered = latest;
}

// Records which operations the other peer is known to have after this session.
static void note_other(const struct gossip *gossip, struct replica *replica,
                       const struct session *session)
{
    const struct peer *peer = peers_find(&gossip->peers, session->peer);
    const struct knowledge *told = &session->told_known;
    bool is_alike = session->opener && session->verdict == SESSION_EQUAL;
    if (session->known_seen)
        replica_remember_known(replica, session->peer, &session->in.known);
    if (!is_alike && session->out_verdict != SESSION_APPLIED)
        return;
    replica_remember_known(replica, session->peer, told);
    // The other peer now durably has all local writes that the session offered.
    replica->given = (struct replica_gift){.is_made = true, .issued = session->offered};
    if (peer != NULL && peer->is_member)
        replica->entrusted = replica->given;
}

static void record_member_sync(const struct gossip *gossip, struct replica *replica,
                               const struct session *session)
{
    const struct cluster_map *map = replica->primary.map;
    const struct map_node *member =
        map != NULL ? cluster_map_node_of_store(map, session->peer) : NULL;
    if (member == NULL || !session->opener)
        return;
    // A node without space would refuse the same operations again, unless space was freed
    // meanwhile.
    bool would_refuse =
        session->verdict == SESSION_REFUSED && session->began_us > gossip->room_changed_us;
    uint64_t pause_ms = would_refuse ? REPLICA_ANTI_ENTROPY_MS : PAUSE_MS;
    if (session->verdict == SESSION_APPLIED || session->verdict == SESSION_EQUAL)
        replica->synced_us[member->id] = session->began_us;
    else
        replica->sync_retry_us = session->touched_us + pause_ms * 1000;
}

// Applies the results of a finished session, and frees it.
static void conclude(struct gossip *gossip, struct effects *effects, struct session *session)
{
    struct replica *replica = replica_find(gossip, session->space->id);
    bool applied = session->verdict == SESSION_APPLIED;
    if (applied && session->audit.done) {
        replica->next_audit_us = pace_jittered_us(gossip, replica->setting.audit_ms);
        if (session->audit.clean)
            replica->clean_audit_us = session->began_us;
    }
    if (applied || session->verdict == SESSION_EQUAL)
        replica->has_audit_failed = false;
    else if (session->opener && session->wants_audit && session->known_seen)
        replica->has_audit_failed = true;
    note_other(gossip, replica, session);
    if (session->known_seen || session->verdict == SESSION_EQUAL)
        sync_table_note_peer(gossip, session->peer, replica);
    record_member_sync(gossip, replica, session);
    // The data changed during the session (SESSION_AGAIN), so schedule the next session early.
    if (session->opener && session->verdict == SESSION_AGAIN) {
        uint64_t soon_ms = replica->setting.anti_entropy_ms / AGAIN_SOONER;
        uint64_t soon_us = pace_jittered_us(gossip, soon_ms);
        if (soon_us < replica->next_session_us)
            replica->next_session_us = soon_us;
        replica_wake_for(gossip, replica);
    }
    replica->is_handed_over |= is_handed_over(gossip, session);
    remove_session(gossip, session);
    if (applied)
        publishing_retry(effects, replica);
}

void sessions_pump(struct gossip *gossip, struct effects *effects)
{
    for (struct list *at = gossip->sessions.next, *next; at != &gossip->sessions; at = next) {
        struct session *session = session_at(at);
        next = at->next;
        session_pump(session, effects);
        if (session_is_over(session))
            conclude(gossip, effects, session);
    }
}

// Drops the earlier sessions that `peer` opened for this keyspace. `peer` is opening a new session,
// so it has ended the earlier ones, even if their final messages were lost.
static void drop_earlier(struct gossip *gossip, uint64_t peer, const struct space *space)
{
    for (struct list *at = gossip->sessions.next, *next; at != &gossip->sessions; at = next) {
        struct session *session = session_at(at);
        next = at->next;
        if (session->peer == peer && session->space == space && !session->opener)
            remove_session(gossip, session);
    }
}

void sessions_on_open(struct gossip *gossip, struct effects *effects, struct replica *replica,
                      uint64_t peer, const struct message_session_open *open)
{
    if (find_session(gossip, peer, &replica->space, open->session) != NULL)
        return; // duplicate message
    publishing_help(gossip, effects, replica, peer, open->stability);
    drop_earlier(gossip, peer, &replica->space);
    bool busy = gossip->parts_for_good || !make_room(gossip);
    size_t control_bytes;
    struct session *session =
        session_accept(&replica->space, &gossip->world, peer, open, replica->stability_number, busy,
                       effects, &control_bytes);
    if (session != NULL) {
        add_session(gossip, session);
        return;
    }
    pace_count_control(gossip, control_bytes);
    if (busy)
        return;
    replica_remember_known(replica, peer, &replica->space.known);
    sync_table_note_peer(gossip, peer, replica);
}

// Tells the sender that its session is unknown here, unless its message was ending that session
// anyway.
static void disown(struct gossip *gossip, struct effects *effects, const struct space *space,
                   uint64_t peer, uint64_t id, enum message_kind kind)
{
    if (kind != MESSAGE_SESSION_END)
        pace_count_control(gossip, session_disown(effects, peer, space->id, id));
}

// Adapts to the time that the peer takes to answer. `session` is NULL if the answer came too late.
static void adapt_patience(struct gossip *gossip, uint64_t store_id, const struct session *session)
{
    struct peer *peer = peers_find(&gossip->peers, store_id);
    if (peer == NULL || (session != NULL && !is_unanswered(session)))
        return;
    uint64_t waited_us =
        session != NULL ? gossip->now_us - session->began_us : peer->patience_us + UNANSWERED_US;
    peer->patience_us = 2 * waited_us < SESSION_IDLE_US ? 2 * waited_us : SESSION_IDLE_US;
}

void sessions_on_message(struct gossip *gossip, struct effects *effects, struct replica *replica,
                         uint64_t peer, uint64_t id, const struct message *message)
{
    struct session *session = find_session(gossip, peer, &replica->space, id);
    if (message->kind == MESSAGE_SESSION_KNOWN || message->kind == MESSAGE_SESSION_END)
        adapt_patience(gossip, peer, session);
    if (session == NULL) {
        disown(gossip, effects, &replica->space, peer, id, message->kind);
        return;
    }
    if (message->kind == MESSAGE_SESSION_KNOWN)
        publishing_help(gossip, effects, replica, peer, message->session_known.stability);
    else if (message->kind == MESSAGE_SESSION_END && message->session_end.verdict < SESSION_BROKEN)
        publishing_help(gossip, effects, replica, peer, message->session_end.stability);
    session_on_message(session, effects, message, replica->stability_number);
    if (session_is_over(session))
        conclude(gossip, effects, session);
}
