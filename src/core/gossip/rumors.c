#include "core/gossip/rumors.h"

#include "base/check.h"
#include "core/gossip/pace.h"
#include "core/gossip/sessions.h"

enum { ASKED_US = 3 * 1000 * 1000, DOT_BYTES_MAX = 18, PORTION_BYTES = 256 << 10 };

static void dot_put(struct buf *out, struct dot dot)
{
    buf_append_u64_be(out, dot.origin);
    buf_append_varint(out, dot.sequence);
}

static bool dot_next(struct cursor *in, struct dot *out)
{
    if (cursor_left(in) == 0)
        return false;
    out->origin = cursor_u64_be(in);
    out->sequence = cursor_varint(in);
    return !in->failed;
}

// Offers the dots in the scratch buffer.
static void send_offer(struct gossip *gossip, struct effects *effects,
                       const struct replica *replica, uint64_t peer)
{
    struct message message = {
        .kind = MESSAGE_RUMOR,
        .rumor = {.space = replica->space.id, .dots = buf_slice(&gossip->scratch)}};
    pace_send(gossip, effects, peer, &message);
}

void rumors_tick(struct gossip *gossip, struct effects *effects, struct replica *replica)
{
    struct dot dots[GOSSIP_RUMORS_PER_CONTACT];
    if (gossip->now_us < replica->next_rumor_us)
        return;
    replica->next_rumor_us = pace_jittered_us(gossip, replica->setting.rumor_ms);
    rumor_end_round(&replica->rumor);
    if (rumor_count(&replica->rumor) == 0 || gossip->world.allowance_bytes <= 0)
        return;
    struct peer *peer = peers_choose(&gossip->peers, replica->space.id, gossip->now_us);
    if (peer == NULL)
        return;
    size_t count = rumor_offer(&replica->rumor, GOSSIP_RUMORS_PER_CONTACT, dots);
    buf_clear(&gossip->scratch);
    for (size_t i = 0; i < count; i++)
        dot_put(&gossip->scratch, dots[i]);
    peer_try(peer, gossip->now_us);
    send_offer(gossip, effects, replica, peer->store_id);
}

void rumors_offer_to_primary(struct gossip *gossip, struct effects *effects,
                             const struct replica *replica, struct slice operations)
{
    const struct optimistic_keyspace *keyspace = replica->primary.keyspace;
    const struct map_node *primary =
        keyspace != NULL ? cluster_map_node(replica->primary.map, keyspace->primary) : NULL;
    struct cursor in = cursor_of(operations);
    if (primary == NULL || primary->store_id == gossip->config.self)
        return;
    buf_clear(&gossip->scratch);
    for (uint32_t i = 0; i < GOSSIP_RUMORS_PER_CONTACT && cursor_left(&in) > 0; i++) {
        struct operation operation;
        enum operation_form form;
        operation_decode(&in, replica->space.id, &operation, &form);
        if (!in.failed && rumor_is_hot(&replica->rumor, operation.dot))
            dot_put(&gossip->scratch, operation.dot);
    }
    if (gossip->scratch.length > 0)
        send_offer(gossip, effects, replica, primary->store_id);
}

// Returns whether this operation was requested from any peer in the last ASKED_US. If not, records
// that it is being requested now.
static bool was_asked(struct gossip *gossip, struct replica *replica, struct dot dot)
{
    uint64_t space = replica->space.id;
    uint64_t words[3] = {space, dot.origin, dot.sequence};
    uint64_t hash = hash64(slice_of(words, sizeof words), gossip->peers.hash_seed);
    if (gossip->asked == NULL)
        gossip->asked = memory_zeroed(GOSSIP_ASKED_MAX, sizeof *gossip->asked);
    struct gossip_asked *asked = &gossip->asked[hash % GOSSIP_ASKED_MAX];
    if (asked->space == space && dot_equal(asked->dot, dot) && asked->until_us > gossip->now_us)
        return true;
    *asked =
        (struct gossip_asked){.space = space, .dot = dot, .until_us = gossip->now_us + ASKED_US};
    return false;
}

static bool is_refused(const struct gossip *gossip, const struct replica *replica, struct dot dot)
{
    return gossip->room_low ||
           knowledge_intervals_with(&replica->space.known, dot) > SPACE_INTERVALS_MAX;
}

// Replies to a rumor (an offer of new operations) with two lists: the offered operations that this
// peer already has, and those that it wants. An operation that was recently requested from some
// peer is in neither list. That request may fail, so the sender must keep spreading the operation.
void rumors_on_offer(struct gossip *gossip, struct effects *effects, struct replica *replica,
                     uint64_t peer, const struct message_rumor *rumor)
{
    struct buf wanted;
    struct cursor in = cursor_of(rumor->dots);
    struct dot dot;
    buf_init(&wanted, GOSSIP_RUMORS_PER_CONTACT * DOT_BYTES_MAX);
    buf_clear(&gossip->scratch);
    for (uint32_t i = 0; i < GOSSIP_RUMORS_PER_CONTACT && dot_next(&in, &dot); i++) {
        if (knowledge_has(&replica->space.known, dot))
            dot_put(&gossip->scratch, dot);
        else if (!is_refused(gossip, replica, dot) && !was_asked(gossip, replica, dot))
            dot_put(&wanted, dot);
    }
    struct message message = {.kind = MESSAGE_RUMOR_ANSWER,
                              .rumor_answer = {.space = replica->space.id,
                                               .wanted = buf_slice(&wanted),
                                               .known = buf_slice(&gossip->scratch)}};
    pace_send(gossip, effects, peer, &message);
    buf_release(&wanted);
}

// A peer repeats its request every ASKED_US. On a link that needs longer for a large reply, the
// copies would fill the send queue, so anti-entropy delivers such operations instead. A long
// session would also send them again, and the peer would then send them back.
static bool would_add_to_backlog(const struct gossip *gossip, const struct effects *effects,
                                 const struct space *space, uint64_t peer, size_t bytes)
{
    return bytes >= PARCEL_BYTES_MIN &&
           parcels_had_backlog(effects->parcels, peer, effects->now_us, SESSION_IDLE_US) &&
           (parcels_has(effects->parcels, peer, UINT64_MAX) ||
            sessions_are_copying(gossip, peer, space));
}

static void send_operations(struct gossip *gossip, struct effects *effects, struct replica *replica,
                            uint64_t peer)
{
    struct message message = {.kind = MESSAGE_RUMOR_OPERATIONS,
                              .rumor_operations = {.space = replica->space.id,
                                                   .operations = buf_slice(&gossip->scratch)}};
    size_t bytes = gossip->scratch.length;
    if (bytes > 0 && !would_add_to_backlog(gossip, effects, &replica->space, peer, bytes)) {
        effects_send(effects, peer, 0, &message);
        gossip->counts.payload_bytes += bytes;
        gossip->world.allowance_bytes -= (int64_t)bytes;
    }
    buf_clear_and_trim(&gossip->scratch);
}

// Sends the operations that the peer wants. A superseded operation is skipped, because the
// operation that superseded it is spread by its own rumor. Operations that exceed the rate limit
// are offered again later.
void rumors_on_answer(struct gossip *gossip, struct effects *effects, struct replica *replica,
                      uint64_t peer, const struct message_rumor_answer *answer)
{
    struct cursor wanted = cursor_of(answer->wanted);
    struct cursor known = cursor_of(answer->known);
    struct dot dot;
    for (uint32_t i = 0; i < GOSSIP_RUMORS_PER_CONTACT && dot_next(&known, &dot); i++)
        rumor_answer(&replica->rumor, dot, false);
    buf_clear(&gossip->scratch);
    for (uint32_t i = 0; i < GOSSIP_RUMORS_PER_CONTACT && dot_next(&wanted, &dot); i++) {
        struct operation operation;
        enum operation_form form;
        if (gossip->world.allowance_bytes <= 0 || effects_over_budget(effects))
            break;
        if (!rumor_is_hot(&replica->rumor, dot) ||
            space_find_dot(&replica->space, dot, &operation, &form) != ERR_OK)
            continue;
        rumor_answer(&replica->rumor, dot, true);
        if (form == OPERATION_BARE)
            continue;
        if (gossip->scratch.length + operation.value.length > PORTION_BYTES)
            send_operations(gossip, effects, replica, peer);
        operation_encode(&gossip->scratch, &operation, form);
        gossip->counts.payloads++;
    }
    send_operations(gossip, effects, replica, peer);
}

bool rumors_apply(struct gossip *gossip, struct effects *effects, struct replica *replica,
                  struct slice operations)
{
    bool has_all = true;
    for (struct cursor in = cursor_of(operations); cursor_left(&in) > 0;) {
        struct operation operation;
        enum operation_form form;
        operation_decode(&in, replica->space.id, &operation, &form);
        enum space_outcome outcome =
            in.failed ? SPACE_BAD
                      : space_apply(&replica->space, effects, &operation, form, SPACE_FROM_RUMOR);
        // After an invalid operation, the rest of the message is ignored.
        if (outcome == SPACE_BAD)
            return false;
        if (outcome == SPACE_NEWS)
            replica_heat(gossip, replica, operation.dot);
        has_all &= outcome != SPACE_REFUSED;
    }
    return has_all;
}
