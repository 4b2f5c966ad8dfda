#include "core/node/delivery_notes.h"

#include "base/check.h"
#include "base/rule.h"

enum {
    RECIPIENTS = 2,
    // A message that is sent in pieces could be overtaken by the next one.
    NOTES_PER_MESSAGE_MAX = PARCEL_BYTES_MIN / 2 / DELIVERY_NOTE_BYTES,
    STALE_US = 10 * DELIVERY_NOTES_INTERVAL_US,
    // With a long lease, the elements would return before the map marks a silent gateway as down.
    GATEWAY_SILENCE_US = 3 * STALE_US,
    // The map that marks a gateway as down can overtake the exit notice.
    NOTICE_WAIT_US = 200 * 1000
};

void delivery_notes_init(struct delivery_notes *state, const struct agreement *agreement,
                         struct pop_cancellation *cancellation)
{
    const struct map_node *self =
        cluster_map_node_of_store(&agreement->map, agreement->identity.store_id);
    *state = (struct delivery_notes){.agreement = agreement,
                                     .cancellation = cancellation,
                                     .former_incarnation = self != NULL ? self->incarnation : 0};
    for (unsigned id = 0; id <= NODES_MAX; id++)
        buf_init(&state->kept[id].notes, DELIVERY_NOTES_BYTES_MAX);
    buf_init(&state->inherited, (size_t)(RECIPIENTS + 1) * DELIVERY_NOTES_BYTES_MAX);
}

void delivery_notes_release(struct delivery_notes *state)
{
    for (unsigned id = 0; id <= NODES_MAX; id++)
        buf_release(&state->kept[id].notes);
    buf_release(&state->inherited);
}

static void append_notes(struct buf *to, struct slice notes)
{
    if (notes.length % DELIVERY_NOTE_BYTES == 0 && notes.length <= to->max - to->length)
        buf_append_slice(to, notes);
}

// --- sending

// Only voters get exit notices.
static node_set choose_recipients(const struct agreement *agreement)
{
    node_id self = agreement_self(agreement);
    node_set others = cluster_map_live(&agreement->map) & ~node_bit(self);
    node_set candidates =
        (others & agreement->map.voters) != 0 ? others & agreement->map.voters : others;
    node_set recipients = 0;
    for (unsigned i = 0; i < RECIPIENTS && candidates != 0; i++)
        recipients |= node_bit(node_set_nth(candidates, (self + i) % node_set_count(candidates)));
    return recipients;
}

void delivery_notes_send(struct delivery_notes *state, struct effects *effects, struct slice notes,
                         bool replaces)
{
    enum { MESSAGE_NOTE_BYTES_MAX = NOTES_PER_MESSAGE_MAX * DELIVERY_NOTE_BYTES };
    CHECK(notes.length % DELIVERY_NOTE_BYTES == 0);
    bool may_send = agreement_is_named(state->agreement) && RULE(SEND_NOTES);
    node_set recipients = may_send ? choose_recipients(state->agreement) : 0;
    agreement_send_all(
        state->agreement, effects, state->recipients & ~recipients,
        &(struct message){.kind = MESSAGE_DELIVERY_NOTES, .delivery_notes.replaces = true});
    state->recipients = recipients;
    struct message message = {.kind = MESSAGE_DELIVERY_NOTES, .delivery_notes.replaces = replaces};
    struct message_delivery_notes *body = &message.delivery_notes;
    struct cursor in = cursor_of(notes);
    do {
        size_t left = cursor_left(&in);
        body->notes =
            cursor_bytes(&in, left < MESSAGE_NOTE_BYTES_MAX ? left : MESSAGE_NOTE_BYTES_MAX);
        state->total += replaces ? 0 : body->notes.length / DELIVERY_NOTE_BYTES;
        body->total = state->total;
        agreement_send_all(state->agreement, effects, recipients, &message);
        body->replaces = false;
    } while (cursor_left(&in) > 0);
}

// --- receiving

void delivery_notes_recover(struct delivery_notes *state, struct slice notes)
{
    const struct agreement *agreement = state->agreement;
    const struct map_node *self =
        cluster_map_node_of_store(&agreement->map, agreement->identity.store_id);
    append_notes(&state->inherited, notes);
    if (self != NULL)
        pop_cancellation_exempt(state->cancellation, self->id, state->former_incarnation);
}

static void forget_sender(struct delivery_notes *state, node_id id)
{
    buf_release(&state->kept[id].notes);
    state->senders &= ~node_bit(id);
    state->failed &= ~node_bit(id);
}

// The notes that a process has not acted on are the last ones that it has added.
static void inherit_notes(struct delivery_notes *state, node_id id)
{
    const struct gateway_notes *kept = &state->kept[id];
    uint64_t count = kept->notes.length / DELIVERY_NOTE_BYTES;
    if (kept->exit.incarnation == kept->incarnation && kept->exit.used_notes < kept->total) {
        uint64_t unused = kept->total - kept->exit.used_notes;
        count -= unused < count ? unused : count;
    }
    append_notes(&state->inherited, slice_of(kept->notes.bytes, count * DELIVERY_NOTE_BYTES));
    forget_sender(state, id);
}

void delivery_notes_on_message(struct delivery_notes *state, const struct map_node *from,
                               const struct message_delivery_notes *message, uint64_t now_us)
{
    struct gateway_notes *kept = &state->kept[from->id];
    if (kept->incarnation != from->incarnation)
        inherit_notes(state, from->id);
    if (message->replaces)
        buf_clear(&kept->notes);
    append_notes(&kept->notes, message->notes);
    kept->incarnation = from->incarnation;
    kept->total = message->total;
    kept->received_us = now_us;
    state->senders |= node_bit(from->id);
}

void delivery_notes_on_exit(struct delivery_notes *state, const struct message_exited *exited)
{
    const struct map_node *node =
        cluster_map_node_of_store(&state->agreement->map, exited->store_id);
    if (node == NULL)
        return;
    if (node->incarnation == exited->incarnation ||
        state->kept[node->id].incarnation == exited->incarnation)
        state->kept[node->id].exit = *exited;
    // A member that was marked as down before its exit may have been cut off.
    if (node->state != NODE_DOWN && node->incarnation == exited->incarnation)
        pop_cancellation_exempt(state->cancellation, node->id, node->incarnation);
}

enum sender_state { SENDER_RUNS, SENDER_HAS_FAILED, SENDER_HAS_NO_NOTES };

static enum sender_state judge_sender(const struct delivery_notes *state, node_id id,
                                      uint64_t now_us)
{
    const struct gateway_notes *kept = &state->kept[id];
    const struct map_node *node = cluster_map_node(&state->agreement->map, id);
    const struct contact *contact = &state->agreement->contacts.of[id];
    if (node == NULL || node->state == NODE_DOWN || node->incarnation != kept->incarnation)
        return SENDER_HAS_FAILED;
    // The message that withdrew the notes was lost.
    if (contact->heard_us > kept->received_us + STALE_US)
        return SENDER_HAS_NO_NOTES;
    bool is_silent = now_us > kept->received_us + GATEWAY_SILENCE_US &&
                     now_us > contact->no_message_since_us + GATEWAY_SILENCE_US;
    return is_silent ? SENDER_HAS_FAILED : SENDER_RUNS;
}

void delivery_notes_tick(struct delivery_notes *state, uint64_t now_us)
{
    node_set senders = state->senders;
    for (node_id id = node_set_first(senders); id != NODE_NONE; id = node_set_after(senders, id)) {
        if (node_set_has(state->failed, id)) {
            if (now_us >= state->kept[id].inherit_us)
                inherit_notes(state, id);
            continue;
        }
        enum sender_state sender = judge_sender(state, id, now_us);
        if (sender == SENDER_HAS_NO_NOTES) {
            forget_sender(state, id);
        } else if (sender == SENDER_HAS_FAILED) {
            state->failed |= node_bit(id);
            state->kept[id].inherit_us = now_us + NOTICE_WAIT_US;
        }
    }
}

void delivery_notes_on_map(struct delivery_notes *state, uint64_t now_us)
{
    pop_cancellation_on_map(state->cancellation, &state->agreement->map);
    delivery_notes_tick(state, now_us);
}
