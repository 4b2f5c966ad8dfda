#include "core/first_wins/decision_acceptor.h"

#include "base/check.h"
#include "core/gossip/pace.h"
#include "core/gossip/sessions.h"
#include "core/space/decision_outline.h"

#define RECORD_PREFIX "decision/"

enum { PREFIX_BYTES = sizeof RECORD_PREFIX - 1, NAME_BYTES = PREFIX_BYTES + 8 };

static struct slice record_name(const struct replica *replica, uint8_t room[NAME_BYTES])
{
    memcpy(room, RECORD_PREFIX, sizeof RECORD_PREFIX);
    put_be(room + PREFIX_BYTES, 8, replica->space.id);
    return slice_of(room, NAME_BYTES);
}

void decision_acceptor_load(struct gossip *gossip, struct replica *replica)
{
    struct decision_acceptor *acceptor = &replica->decisions->acceptor;
    uint8_t name[NAME_BYTES];
    struct slice bytes;
    enum err error = overlay_get(&gossip->overlay, STORE_META, record_name(replica, name), &bytes);
    acceptor->is_unreadable = error != ERR_OK && error != ERR_NOT_FOUND;
    if (error != ERR_OK)
        return;
    struct cursor in = cursor_of(bytes);
    uint64_t log_epoch = cursor_varint(&in);
    if (log_epoch < replica->decisions->log_epoch && !in.failed)
        return;
    // A restart can take a node back to a map from before its log.
    if (!in.failed)
        replica->decisions->log_epoch = log_epoch;
    acceptor->promised = stamp_decode(&in);
    acceptor->accepted = stamp_decode(&in);
    acceptor->is_unreadable =
        stamp_compare(acceptor->accepted, acceptor->promised) > 0 ||
        decision_entry_decode(cursor_bytes(&in, cursor_left(&in)), &acceptor->entry) != ERR_OK;
}

static void store_state(struct gossip *gossip, struct effects *effects, struct replica *replica)
{
    struct decision_acceptor *acceptor = &replica->decisions->acceptor;
    uint8_t name[NAME_BYTES];
    struct buf bytes;
    CHECK(!acceptor->is_unreadable);
    buf_init(&bytes, STORE_VALUE_BYTES_MAX);
    buf_append_varint(&bytes, replica->decisions->log_epoch);
    stamp_encode(&bytes, acceptor->promised);
    stamp_encode(&bytes, acceptor->accepted);
    decision_entry_encode(&bytes, &acceptor->entry);
    CHECK(!bytes.overflown);
    overlay_put(&gossip->overlay, effects, STORE_META, record_name(replica, name),
                buf_slice(&bytes));
    (void)overlay_token(&gossip->overlay, effects);
    acceptor->token = effects_barrier(effects);
    buf_release(&bytes);
}

void decision_acceptor_forget(struct gossip *gossip, struct effects *effects,
                              const struct replica *replica)
{
    uint8_t name[NAME_BYTES];
    struct slice bytes;
    if (overlay_get(&gossip->overlay, STORE_META, record_name(replica, name), &bytes) !=
        ERR_NOT_FOUND)
        overlay_remove(&gossip->overlay, effects, STORE_META, record_name(replica, name));
}

bool decision_acceptor_learn(struct gossip *gossip, struct effects *effects,
                             struct replica *replica, const struct decision_entry *entry,
                             const struct knowledge *chosen)
{
    struct space *space = &replica->space;
    for (struct cursor in = cursor_of(buf_slice(&entry->operations)); cursor_left(&in) > 0;) {
        struct operation operation;
        enum operation_form form;
        operation_decode(&in, space->id, &operation, &form);
        if (!in.failed && knowledge_has(chosen, operation.dot) &&
            space_apply(space, effects, &operation, form, SPACE_FROM_SESSION) == SPACE_NEWS)
            replica_heat(gossip, replica, operation.dot);
    }
    return knowledge_contains(&space->known, chosen);
}

void decision_acceptor_finish_batch(struct gossip *gossip, struct effects *effects,
                                    struct replica *replica)
{
    const struct decision_entry *entry = &replica->decisions->acceptor.entry;
    struct knowledge missing = {0};
    enum err error = decision_entry_add_dots(entry, replica->space.id, &missing);
    uint64_t count = knowledge_dots(&missing);
    knowledge_subtract(&missing, &replica->space.known);
    // Only the operations of a chosen entry spread.
    if (error == ERR_OK && knowledge_dots(&missing) < count)
        (void)decision_acceptor_learn(gossip, effects, replica, entry, &missing);
    knowledge_release(&missing);
}

// Completes an outline from the replica, or else asks for the whole entry and returns false.
static bool restore_values(struct gossip *gossip, struct effects *effects, struct replica *replica,
                           uint64_t peer, size_t encoded_bytes, struct decision_entry *entry)
{
    struct buf outline = entry->operations;
    struct message fetch = {.kind = MESSAGE_DECISION_FETCH,
                            .decision_fetch = {.space = replica->space.id, .index = entry->index}};
    buf_init(&entry->operations, DECISION_ENTRY_BYTES_MAX - (encoded_bytes - outline.length));
    enum err error =
        decision_outline_restore(&replica->space, buf_slice(&outline), &entry->operations);
    buf_release(&outline);
    if (error != ERR_OK)
        pace_send(gossip, effects, peer, &fetch);
    return error == ERR_OK;
}

// Returns whether the acceptor's entry has changed.
static bool accept_entry(struct gossip *gossip, struct effects *effects, struct replica *replica,
                         uint64_t peer, const struct message_decision_request *request)
{
    struct decision_acceptor *acceptor = &replica->decisions->acceptor;
    struct decision_entry entry;
    decision_entry_init(&entry);
    bool accepts = decision_entry_decode(request->entry, &entry) == ERR_OK &&
                   (stamp_compare(request->ballot, acceptor->accepted) > 0 ||
                    entry.index > acceptor->entry.index) &&
                   (!gossip->room_low || entry.operations.length == 0);
    if (accepts &&
        !decision_acceptor_learn(gossip, effects, replica, &acceptor->entry, &entry.earlier)) {
        accepts = false;
        (void)sessions_exchange(gossip, effects, replica->space.id, peer, false);
    }
    accepts =
        accepts && restore_values(gossip, effects, replica, peer, request->entry.length, &entry);
    decision_entry_release(accepts ? &acceptor->entry : &entry);
    if (accepts) {
        CHECK(stamp_compare(request->ballot, acceptor->promised) == 0);
        CHECK(knowledge_contains(&replica->space.known, &entry.earlier));
        acceptor->entry = entry;
        acceptor->accepted = request->ballot;
    }
    return accepts;
}

bool decision_acceptor_has_forgotten(const struct gossip *gossip, const struct replica *replica)
{
    const struct decision_state *state = replica->decisions;
    return stamp_compare(state->acceptor.accepted,
                         decision_floor_ballot(&gossip->floor, state->log_epoch)) < 0;
}

void decision_acceptor_on_request(struct gossip *gossip, struct effects *effects,
                                  struct replica *replica, uint64_t peer,
                                  const struct message_decision_request *request)
{
    struct decision_acceptor *acceptor = &replica->decisions->acceptor;
    struct stamp floor = decision_floor_ballot(&gossip->floor, replica->decisions->log_epoch);
    if (acceptor->is_unreadable || replica->space.damaged || gossip->floor.state != FLOOR_KNOWN)
        return;
    if (stamp_compare(acceptor->promised, floor) < 0)
        acceptor->promised = floor;
    int order = stamp_compare(request->ballot, acceptor->promised);
    if (order > 0)
        acceptor->promised = request->ballot;
    bool has_accepted = order >= 0 && request->entry.length > 0 &&
                        accept_entry(gossip, effects, replica, peer, request);
    // What a restarted process has read may not have been synced.
    if (order > 0 || has_accepted || acceptor->token == 0)
        store_state(gossip, effects, replica);
    if (order >= 0 || acceptor->asker == 0) {
        acceptor->asker = peer;
        acceptor->reports_entry = order >= 0 && request->entry.length == 0;
    }
}

uint64_t decision_acceptor_take_vote(const struct gossip *gossip, struct replica *replica,
                                     struct buf *room, struct message_decision_vote *vote)
{
    struct decision_acceptor *acceptor = &replica->decisions->acceptor;
    uint64_t asker = acceptor->asker;
    if (asker == 0 || acceptor->token > gossip->overlay.durable)
        return 0;
    CHECK(acceptor->token != 0 && !acceptor->is_unreadable);
    CHECK(stamp_compare(acceptor->accepted, acceptor->promised) <= 0);
    acceptor->asker = 0;
    // A new log starts from everything that its voters have (rule R32).
    const struct decision_entry start = {.earlier = replica->space.known};
    bool has_forgotten = decision_acceptor_has_forgotten(gossip, replica);
    if (acceptor->reports_entry && !has_forgotten)
        decision_entry_encode(room, stamp_is_zero(acceptor->accepted) ? &start : &acceptor->entry);
    *vote = (struct message_decision_vote){.space = replica->space.id,
                                           .log_epoch = replica->decisions->log_epoch,
                                           .promised = acceptor->promised,
                                           .accepted = acceptor->accepted,
                                           .index = acceptor->entry.index,
                                           .entry = buf_slice(room)};
    if (has_forgotten)
        vote->index = DECISION_INDEX_FORGOTTEN;
    return room->overflown ? 0 : asker;
}
