#include "core/gossip/session_talk.h"

#include "base/check.h"

#include <stdlib.h>

void session_send(struct session *session, struct effects *effects, struct message *message)
{
    size_t operations =
        message->kind == MESSAGE_SESSION_PORTION ? message->session_portion.operations.length : 0;
    size_t bytes = effects_send(effects, session->peer, 0, message);
    if (bytes == 0)
        return;
    session->world->allowance_bytes -= (int64_t)bytes;
    session->sent_bytes += operations;
    session->control_bytes += bytes - operations;
}

// --- ending a session

struct message session_end_message(uint64_t space, uint64_t id, enum session_verdict verdict,
                                   struct stamp stability)
{
    return (struct message){
        .kind = MESSAGE_SESSION_END,
        .session_end = {.space = space, .session = id, .verdict = verdict, .stability = stability}};
}

void session_audit_release(struct session *session)
{
    struct session_audit *audit = &session->audit;
    if (session->space->watched == &session->in.horizon)
        session->space->watched = NULL;
    free(audit->slots);
    audit->slots = NULL;
    audit->slot_count = audit->slot_first = audit->slot_next = 0;
    session_items_release(&audit->drops);
}

size_t session_disown(struct effects *effects, uint64_t peer, uint64_t space, uint64_t id)
{
    struct message message = session_end_message(space, id, SESSION_BROKEN, (struct stamp){0});
    return effects_send(effects, peer, 0, &message);
}

void session_break(struct session *session, struct effects *effects, enum session_verdict verdict,
                   bool tell)
{
    session->over = true;
    if (!session->in.ended)
        session->verdict = verdict;
    session_audit_release(session);
    if (tell)
        session_disown(effects, session->peer, session->space->id, session->id);
}

static void send_end_if_durable(struct session *session, struct effects *effects, uint64_t token)
{
    if (session->over || !session->in.ended || session->in.end_sent ||
        session->in.end_token > token)
        return;
    struct message message =
        session_end_message(session->space->id, session->id, session->verdict, session->stability);
    session->in.end_sent = true;
    session_send(session, effects, &message);
}

// The session's result is sent only after the received operations are durable, because the other
// peer then assumes that they are safely stored here.
void session_conclude(struct session *session, struct effects *effects,
                      enum session_verdict verdict)
{
    struct overlay *store = session->space->store;
    session->in.ended = true;
    session->verdict = verdict;
    session->in.end_token = overlay_token(store, effects);
    if (session->peer_may_discard && session->in.number > 0) // rule 74
        session->in.end_token = effects_barrier(effects);
    send_end_if_durable(session, effects, store->durable);
}

void session_on_durable(struct session *session, struct effects *effects, uint64_t token)
{
    struct session_in *in = &session->in;
    uint32_t left = 0;
    for (uint32_t i = 0; i < in->unanswered_count; i++) {
        if (in->unanswered[i].token > token || session->over) {
            in->unanswered[left++] = in->unanswered[i];
            continue;
        }
        struct message message = {.kind = MESSAGE_SESSION_TAKEN,
                                  .session_taken = {.space = session->space->id,
                                                    .session = session->id,
                                                    .number = in->unanswered[i].number}};
        session_send(session, effects, &message);
    }
    in->unanswered_count = left;
    send_end_if_durable(session, effects, token);
}

// --- the garbage collection horizon

struct hash128 session_horizon_hash(const struct session *session)
{
    return knowledge_quick_hash(&session->space->horizon, session->salt);
}

bool session_horizon_moved(const struct session *session, struct hash128 since)
{
    struct hash128 now = session_horizon_hash(session);
    return now.high != since.high || now.low != since.low;
}

bool session_horizon_is_known(const struct session *session)
{
    return knowledge_contains(&session->in.known, &session->space->horizon);
}

// --- items, which identify versions in an audit (full repair)

void session_item_put(struct buf *out, const struct space_item *item)
{
    buf_append_u64_be(out, item->dot.origin);
    buf_append_varint(out, item->dot.sequence);
    buf_append_u64_be(out, item->id_head);
}

bool session_item_next(struct cursor *in, struct space_item *out)
{
    if (cursor_left(in) == 0)
        return false;
    *out = (struct space_item){.dot.origin = cursor_u64_be(in)};
    out->dot.sequence = cursor_varint_max(in, KNOWLEDGE_SEQUENCE_MAX);
    out->id_head = cursor_u64_be(in);
    if (out->dot.origin == 0 || out->dot.sequence == 0)
        in->failed = true;
    return !in->failed;
}

bool session_items_add(struct session_items *items, const struct space_item *item, uint32_t most)
{
    if (items->count >= most)
        return false;
    if (items->count == items->capacity) {
        items->capacity = items->capacity > 0 ? 2 * items->capacity : 16;
        items->list = memory_resize(items->list, items->capacity * sizeof *items->list);
    }
    items->list[items->count] = *item;
    items->list[items->count++].key = slice_of(NULL, 0);
    return true;
}

void session_items_release(struct session_items *items)
{
    free(items->list);
    *items = (struct session_items){0};
}
