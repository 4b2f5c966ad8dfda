#include "core/gossip/session.h"

#include "base/check.h"
#include "base/rule.h"
#include "core/causal/baseline_codec.h"
#include "core/gossip/session_audit.h"
#include "core/gossip/session_send.h"
#include "core/gossip/session_take.h"
#include "core/gossip/session_talk.h"

#include <stdlib.h>

enum { SUMMARY_BYTES = 40 };

static struct session *session_new(struct space *space, struct session_world *world, uint64_t peer,
                                   uint64_t id, uint64_t salt, uint64_t now_us)
{
    struct session *session = memory_zeroed(1, sizeof *session);
    list_init(&session->link);
    session->space = space;
    session->world = world;
    session->peer = peer;
    session->id = id;
    session->salt = salt;
    session->began_us = now_us;
    session->touched_us = now_us;
    session->restored = world->restored;
    session->verdict = SESSION_BROKEN;
    session->out_verdict = SESSION_BROKEN;
    buf_init(&session->scratch, MESSAGE_BYTES_MAX);
    return session;
}

void session_free(struct session *session)
{
    if (session == NULL)
        return;
    session_audit_release(session);
    knowledge_release(&session->told_known);
    knowledge_release(&session->out.given);
    knowledge_release(&session->out.given_strays);
    knowledge_release(&session->out.round.known);
    knowledge_release(&session->out.round.strays);
    knowledge_release(&session->in.known);
    knowledge_release(&session->in.horizon);
    session_items_release(&session->out.wanted);
    buf_release(&session->scratch);
    free(session);
}

// Without a locator, the hashes must not depend on baselines.
static void summary_put(struct buf *out, const struct space *space, uint64_t salt, bool has_locator)
{
    struct space_summary summary;
    space_summarise(space, salt, &summary);
    if (!has_locator && space->baseline != NULL) {
        summary.known = knowledge_hash(&space->known, salt);
        summary.horizon = knowledge_hash(&space->horizon, salt);
    }
    buf_append_u64_be(out, summary.known.high);
    buf_append_u64_be(out, summary.known.low);
    buf_append_u64_be(out, summary.horizon.high);
    buf_append_u64_be(out, summary.horizon.low);
    buf_append_u64_be(out, summary.live);
}

// --- openings

struct session *session_open(struct space *space, struct session_world *world, uint64_t peer,
                             uint64_t id, uint64_t salt, bool audit, struct stamp stability,
                             struct effects *effects)
{
    struct session *session = session_new(space, world, peer, id, salt, effects->now_us);
    session->opener = true;
    session->offered = space->issued;
    session->wants_audit = audit;
    session->stability = stability;
    session->has_sent_locator = space->baseline != NULL;
    summary_put(&session->scratch, space, salt, session->has_sent_locator);
    if (session->has_sent_locator)
        baseline_locator_encode(&session->scratch, space->baseline);
    struct message message = {.kind = MESSAGE_SESSION_OPEN,
                              .session_open = {.space = space->id,
                                               .session = id,
                                               .salt = salt,
                                               .audit = audit || space->damaged,
                                               .stability = stability,
                                               .summary = buf_slice(&session->scratch)}};
    session_send(session, effects, &message);
    return session;
}

// Says what is known here, which is what the other half will send by. The peer has the chain
// `shared`. A responder answers a locator with its own.
static void tell_known(struct session *session, struct effects *effects, struct baseline *shared)
{
    struct space *space = session->space;
    knowledge_copy(&session->told_known, &space->known);
    session->told_horizon = session_horizon_hash(session);
    buf_clear(&session->scratch);
    baseline_encode_set(&session->scratch, &space->known, shared);
    size_t known_bytes = session->scratch.length;
    baseline_encode_set(&session->scratch, &space->horizon, shared);
    if (!session->opener && session->has_locator)
        baseline_locator_encode(&session->scratch, space->baseline);
    if (session->scratch.overflown) {
        session_break(session, effects, SESSION_BROKEN, true);
        return;
    }
    struct slice both = buf_slice(&session->scratch);
    struct message message = {
        .kind = MESSAGE_SESSION_KNOWN,
        .session_known = {.space = space->id,
                          .session = session->id,
                          .reconcile = session->reconciles,
                          .stability = session->stability,
                          .live = digest_fold(&space->digests.total, session->salt),
                          .known = slice_of(both.bytes, known_bytes),
                          .horizon =
                              slice_of(both.bytes + known_bytes, both.length - known_bytes)}};
    session_send(session, effects, &message);
}

static bool is_equal(const struct session *session, struct slice summary)
{
    uint8_t bytes[SUMMARY_BYTES];
    struct buf own = {.bytes = bytes, .capacity = sizeof bytes, .max = sizeof bytes};
    summary_put(&own, session->space, session->salt, session->has_locator);
    return slice_equal(buf_slice(&own), summary);
}

struct session *session_accept(struct space *space, struct session_world *world, uint64_t peer,
                               const struct message_session_open *open, struct stamp stability,
                               bool busy, struct effects *effects, size_t *control_bytes)
{
    bool audit = open->audit || space->damaged;
    *control_bytes = 0;
    if (busy || space->forgetting) {
        struct message message =
            session_end_message(space->id, open->session, SESSION_AGAIN, stability);
        *control_bytes = effects_send(effects, peer, 0, &message);
        return NULL;
    }
    struct session *session =
        session_new(space, world, peer, open->session, open->salt, effects->now_us);
    session->stability = stability;
    session->has_locator = open->summary.length > SUMMARY_BYTES;
    struct cursor summary = cursor_of(open->summary);
    if (is_equal(session, cursor_bytes(&summary, SUMMARY_BYTES)) && !audit) {
        session->out.state = OUT_ENDED;
        session_conclude(session, effects, SESSION_EQUAL);
        if (!session->in.end_sent)
            return session;
        *control_bytes = session->control_bytes;
        session_free(session);
        return NULL;
    }
    session->wants_audit = audit;
    session->reconciles = audit;
    tell_known(session, effects, baseline_locator_decode(&summary, space->baseline));
    return session;
}

// --- messages

uint64_t session_of_message(const struct message *message)
{
    switch (message->kind) {
#define OF_SESSION(NAME, name)                                                                     \
    case MESSAGE_##NAME:                                                                           \
        return message->name.session;
        OF_SESSION(SESSION_OPEN, session_open)
        OF_SESSION(SESSION_KNOWN, session_known)
        OF_SESSION(SESSION_PORTION, session_portion)
        OF_SESSION(SESSION_TAKEN, session_taken)
        OF_SESSION(SESSION_LEARNED, session_learned)
        OF_SESSION(SESSION_CLOSE, session_close)
        OF_SESSION(SESSION_END, session_end)
        OF_SESSION(AUDIT_GROUPS, audit_groups)
        OF_SESSION(AUDIT_SLOTS, audit_slots)
        OF_SESSION(AUDIT_LIST, audit_list)
        OF_SESSION(AUDIT_VERDICT, audit_verdict)
#undef OF_SESSION
    default:
        return 0;
    }
}

// Whether one of the two missed what the other has dropped since (R12), or they know the same and
// have not the same.
static bool must_reconcile(const struct session *session, uint64_t other_live)
{
    const struct space *space = session->space;
    bool behind = !knowledge_contains(&space->known, &session->in.horizon) ||
                  !session_horizon_is_known(session);
    bool differ = knowledge_equal(&space->known, &session->in.known) &&
                  digest_fold(&space->digests.total, session->salt) != other_live;
    return session->wants_audit || space->damaged || (RULE(BEHIND) && behind) || differ;
}

static void on_known(struct session *session, struct effects *effects,
                     const struct message_session_known *message)
{
    struct session_in *in = &session->in;
    struct cursor known = cursor_of(message->known);
    struct cursor horizon = cursor_of(message->horizon);
    if (session->known_seen || in->ended) {
        session_break(session, effects, SESSION_BROKEN, true);
        return;
    }
    struct baseline *chain = session->space->baseline;
    struct baseline *shared = NULL;
    (void)baseline_decode_set(&known, chain, &in->known);
    (void)baseline_decode_set(&horizon, chain, &in->horizon);
    if (session->has_sent_locator && cursor_left(&horizon) > 0)
        shared = baseline_locator_decode(&horizon, chain);
    if (cursor_finish(&known) != ERR_OK || cursor_finish(&horizon) != ERR_OK ||
        !knowledge_contains(&in->known, &in->horizon)) {
        session_break(session, effects, SESSION_BROKEN, true);
        return;
    }
    session->known_seen = true;
    knowledge_rebase(&in->known, chain);
    space_hear(session->space, effects, &in->known);
    session->reconciles |= message->reconcile;
    if (session->opener) {
        session->reconciles |= must_reconcile(session, message->live);
        tell_known(session, effects, shared);
    }
    session_send_begin(session);
}

// The verdict of an END that ends the whole session.
static enum session_verdict verdict_of_all(const struct session *session, uint64_t verdict)
{
    if (verdict == SESSION_AGAIN)
        return SESSION_AGAIN;
    bool is_answer = session->opener && !session->known_seen; // to the summary
    return is_answer && verdict == SESSION_EQUAL ? SESSION_EQUAL : SESSION_BROKEN;
}

// What the other made of our close; or the end of the whole session.
static void on_end(struct session *session, struct effects *effects,
                   const struct message_session_end *message)
{
    if (message->verdict >= SESSION_BROKEN || !session->known_seen) {
        session_break(session, effects, verdict_of_all(session, message->verdict), false);
        return;
    }
    if (session->out.state != OUT_CLOSED) {
        session_break(session, effects, SESSION_BROKEN, true);
        return;
    }
    session->out.state = OUT_ENDED;
    session->out_verdict = (enum session_verdict)message->verdict;
}

static void dispatch(struct session *session, struct effects *effects,
                     const struct message *message)
{
    switch (message->kind) {
    case MESSAGE_SESSION_KNOWN:
        on_known(session, effects, &message->session_known);
        break;
    case MESSAGE_SESSION_PORTION:
        session_take_portion(session, effects, &message->session_portion);
        break;
    case MESSAGE_SESSION_TAKEN:
        session_send_on_taken(session, effects, message->session_taken.number);
        break;
    case MESSAGE_SESSION_LEARNED:
        session_send_on_learned(session, effects, message->session_learned.learned);
        break;
    case MESSAGE_SESSION_CLOSE:
        session_take_close(session, effects, &message->session_close);
        break;
    case MESSAGE_SESSION_END:
        on_end(session, effects, &message->session_end);
        break;
    case MESSAGE_AUDIT_GROUPS:
        session_audit_on_groups(session, effects, &message->audit_groups);
        break;
    case MESSAGE_AUDIT_SLOTS:
        session_audit_on_slots(session, effects, &message->audit_slots);
        break;
    case MESSAGE_AUDIT_LIST:
        session_audit_on_list(session, effects, &message->audit_list);
        break;
    case MESSAGE_AUDIT_VERDICT:
        session_audit_on_verdict(session, effects, &message->audit_verdict);
        break;
    default:
        session_break(session, effects, SESSION_BROKEN, true);
        break;
    }
}

void session_on_message(struct session *session, struct effects *effects,
                        const struct message *message, struct stamp stability)
{
    bool first = message->kind == MESSAGE_SESSION_KNOWN || message->kind == MESSAGE_SESSION_END;
    if (session->over)
        return;
    session->touched_us = effects->now_us;
    session->touched_bytes = parcels_moved_bytes(effects->parcels, session->peer);
    session->stability = stability;
    if (session->space->forgetting)
        session_break(session, effects, SESSION_AGAIN, true);
    else if (!session->known_seen && !first)
        session_break(session, effects, SESSION_BROKEN, true);
    else
        dispatch(session, effects, message);
    session_pump(session, effects);
}

// The next message may be slow to cross the link, or may wait behind one that is.
static bool has_timed_out(const struct session *session, const struct effects *effects)
{
    uint64_t now_us = effects->now_us;
    if (now_us < session->touched_us + SESSION_IDLE_US)
        return false;
    return !parcels_had_backlog(effects->parcels, session->peer, now_us, SESSION_IDLE_US) ||
           (now_us >= session->touched_us + SESSION_BACKLOG_US &&
            parcels_moved_bytes(effects->parcels, session->peer) >=
                session->touched_bytes + SESSION_BACKLOG_BYTES);
}

void session_pump(struct session *session, struct effects *effects)
{
    if (session->over)
        return;
    if (session->space->forgetting || has_timed_out(session, effects)) {
        session_break(session, effects, SESSION_BROKEN, true);
        return;
    }
    session_audit_pump(session, effects);
    session_send_pump(session, effects);
    if (!session->over && session->out.state == OUT_ENDED && session->in.end_sent) {
        session->over = true;
        session_audit_release(session);
    }
}

void session_invariants(const struct session *session)
{
    const struct session_out *out = &session->out;
    CHECK(out->answered <= out->number && out->number - out->answered <= SESSION_WINDOW);
    CHECK(session->in.unanswered_count <= SESSION_WINDOW);
    CHECK(out->wanted_next <= out->wanted.count && out->wanted.count <= SESSION_WANTED_MAX);
    CHECK(session->audit.drops.count <= SESSION_DROPS_MAX);
    CHECK(session->over || session->known_seen || out->state == OUT_WAITS ||
          session->verdict == SESSION_EQUAL);
    CHECK(session->over || session->audit.stage == AUDIT_WAITS ||
          session->space->watched == &session->in.horizon);
    knowledge_invariants(&out->given);
    knowledge_invariants(&out->given_strays);
}
