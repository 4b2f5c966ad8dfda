#include "core/first_wins/decision_proposer.h"

#include "base/check.h"
#include "base/rule.h"
#include "core/first_wins/decision_acceptor.h"
#include "core/gossip/deferred.h"
#include "core/gossip/pace.h"
#include "core/gossip/sessions.h"
#include "core/gossip/upkeep.h"
#include "core/space/decision_outline.h"

enum {
    RETRY_MS = 200, // multiplied by the number of attempts, up to BACKOFF_MAX
    BACKOFF_MAX = 20
};

void decision_proposer_reset(struct decision_proposer *proposer)
{
    decision_entry_release(&proposer->entry);
    decision_batches_release(&proposer->batches);
    knowledge_release(&proposer->settled);
    *proposer = (struct decision_proposer){.highest_counter = proposer->highest_counter};
    decision_entry_init(&proposer->entry);
}

static void enter_phase(struct decision_proposer *proposer, enum decision_phase phase)
{
    CHECK(phase == proposer->phase + 1 ||
          (proposer->phase == DECISION_READY && phase == DECISION_ACCEPTING));
    proposer->phase = phase;
    proposer->vote_count = 0;
    proposer->abstaining = 0;
    proposer->attempts = 0;
}

// --- votes

static bool has_voted(const struct decision_proposer *proposer, uint64_t store_id)
{
    for (uint32_t i = 0; i < proposer->vote_count; i++)
        if (proposer->votes[i] == store_id)
            return true;
    return false;
}

static bool has_majority(const struct decision_proposer *proposer, const struct store_set *voters)
{
    unsigned votes = 0;
    for (unsigned i = 0; i < voters->count; i++)
        votes += has_voted(proposer, voters->ids[i]);
    return RULE(FINAL_QUORUM) ? votes >= majority_of(voters->count) : votes > 0;
}

static bool have_live_members_voted(const struct replica *replica)
{
    const struct cluster_map *map = replica->primary.map;
    for (unsigned i = 0; i < map->node_count; i++)
        if (map->nodes[i].state == NODE_UP &&
            !node_set_has(replica->decisions->proposer.abstaining, map->nodes[i].id) &&
            !has_voted(&replica->decisions->proposer, map->nodes[i].store_id))
            return false;
    return true;
}

static bool has_quorum(const struct replica *replica)
{
    const struct decision_proposer *proposer = &replica->decisions->proposer;
    bool starts_log =
        proposer->phase == DECISION_PREPARING && stamp_is_zero(proposer->entry_ballot);
    return has_majority(proposer, &proposer->entry.old_voters) &&
           has_majority(proposer, &proposer->entry.new_voters) &&
           (!starts_log || have_live_members_voted(replica));
}

// Keeps the newest reported entry. Returns false if the promise is not valid.
static bool take_promise(struct decision_proposer *proposer, uint64_t peer,
                         const struct message_decision_vote *vote)
{
    struct decision_entry entry;
    decision_entry_init(&entry);
    enum err error = decision_entry_decode(vote->entry, &entry);
    int order = stamp_compare(vote->accepted, proposer->entry_ballot);
    if (error == ERR_OK && (order > 0 || (order == 0 && entry.index > proposer->entry.index))) {
        decision_entry_release(&proposer->entry);
        proposer->entry = entry;
        proposer->entry_ballot = vote->accepted;
        proposer->source = peer;
        return true;
    }
    if (error == ERR_OK && stamp_is_zero(proposer->entry_ballot))
        error = knowledge_merge(&proposer->entry.earlier, &entry.earlier);
    decision_entry_release(&entry);
    return error == ERR_OK;
}

static bool counts_as_vote(struct decision_proposer *proposer, uint64_t peer,
                           const struct message_decision_vote *vote)
{
    if (has_voted(proposer, peer) || proposer->vote_count == DECISION_VOTES_MAX)
        return false;
    if (proposer->phase == DECISION_PREPARING)
        return take_promise(proposer, peer, vote);
    return proposer->phase == DECISION_ACCEPTING && vote->index == proposer->entry.index &&
           stamp_compare(vote->accepted, proposer->ballot) == 0;
}

void decision_proposer_on_vote(struct gossip *gossip, struct replica *replica, uint64_t peer,
                               const struct message_decision_vote *vote)
{
    struct decision_proposer *proposer = &replica->decisions->proposer;
    int order = stamp_compare(vote->promised, proposer->ballot);
    if (vote->promised.counter > proposer->highest_counter)
        proposer->highest_counter = vote->promised.counter;
    if (order > 0)
        decision_proposer_reset(proposer);
    const struct map_node *member = cluster_map_node_of_store(replica->primary.map, peer);
    if (vote->index == DECISION_INDEX_FORGOTTEN && member != NULL)
        proposer->abstaining |= node_bit(member->id);
    if (order != 0 || !counts_as_vote(proposer, peer, vote))
        return;
    proposer->votes[proposer->vote_count++] = peer;
    if (has_quorum(replica))
        replica->decisions->wake_us = gossip->now_us;
}

// --- requests

// The message borrows its entry from `room`, which the caller releases.
static struct message make_request(const struct replica *replica, struct buf *room)
{
    const struct decision_proposer *proposer = &replica->decisions->proposer;
    CHECK(proposer->phase == DECISION_PREPARING || proposer->phase == DECISION_ACCEPTING);
    buf_init(room, DECISION_ENTRY_BYTES_MAX);
    if (proposer->phase == DECISION_ACCEPTING)
        decision_entry_encode(room, &proposer->entry);
    return (struct message){.kind = MESSAGE_DECISION_REQUEST,
                            .decision_request = {.space = replica->space.id,
                                                 .log_epoch = replica->decisions->log_epoch,
                                                 .ballot = proposer->ballot,
                                                 .entry = buf_slice(room)}};
}

// Returns the outline of a request in the same way, or the request if that is not longer.
static struct message shorten_request(const struct replica *replica, const struct message *message,
                                      struct buf *room)
{
    const struct message_decision_request *request = &message->decision_request;
    struct slice batch = buf_slice(&replica->decisions->proposer.entry.operations);
    buf_init(room, DECISION_ENTRY_BYTES_MAX);
    if (request->entry.length <= batch.length)
        return *message;
    // An encoded entry ends with its batch.
    buf_append(room, request->entry.bytes, request->entry.length - batch.length);
    decision_outline_make(batch, room);
    if (room->length == request->entry.length)
        return *message;
    return (struct message){.kind = MESSAGE_DECISION_OUTLINE,
                            .decision_outline = {.space = request->space,
                                                 .log_epoch = request->log_epoch,
                                                 .ballot = request->ballot,
                                                 .entry = buf_slice(room)}};
}

static void ask_node(struct gossip *gossip, struct effects *effects, struct replica *replica,
                     uint64_t store_id, struct message *message)
{
    if (has_voted(&replica->decisions->proposer, store_id))
        return;
    if (store_id == gossip->config.self)
        decision_acceptor_on_request(gossip, effects, replica, store_id,
                                     &message->decision_request);
    else
        pace_send_repeatable(gossip, effects, store_id, message);
}

// All members get the entries, which is how they learn decisions without waiting for gossip. Voters
// that have left the cluster map get them until an entry has released them.
static void ask_for_votes(struct gossip *gossip, struct effects *effects, struct replica *replica)
{
    const struct decision_proposer *proposer = &replica->decisions->proposer;
    const struct cluster_map *map = replica->primary.map;
    const struct store_set *sets[] = {&proposer->entry.old_voters, &proposer->entry.new_voters,
                                      &proposer->retired};
    struct buf entry;
    struct buf outline;
    struct message message = make_request(replica, &entry);
    struct message shortened = shorten_request(replica, &message, &outline);
    for (unsigned i = 0; i < map->node_count && !entry.overflown; i++) {
        uint64_t member = map->nodes[i].store_id;
        ask_node(gossip, effects, replica, member,
                 member == gossip->config.self ? &message : &shortened);
    }
    buf_release(&outline);
    for (unsigned i = 0; i < sizeof sets / sizeof sets[0] && !entry.overflown; i++)
        for (unsigned j = 0; j < sets[i]->count; j++)
            if (cluster_map_node_of_store(map, sets[i]->ids[j]) == NULL)
                ask_node(gossip, effects, replica, sets[i]->ids[j], &message);
    buf_release(&entry);
}

void decision_proposer_on_fetch(struct gossip *gossip, struct effects *effects,
                                struct replica *replica, uint64_t peer, uint64_t index)
{
    const struct decision_proposer *proposer = &replica->decisions->proposer;
    if (proposer->phase != DECISION_ACCEPTING || proposer->entry.index != index)
        return;
    struct buf entry;
    struct message message = make_request(replica, &entry);
    if (!entry.overflown)
        ask_node(gossip, effects, replica, peer, &message);
    buf_release(&entry);
}

// --- phases

static void prepare(struct gossip *gossip, struct replica *replica)
{
    struct decision_proposer *proposer = &replica->decisions->proposer;
    uint64_t promised = replica->decisions->acceptor.promised.counter;
    decision_proposer_reset(proposer);
    if (promised > proposer->highest_counter)
        proposer->highest_counter = promised;
    // The random part keeps a restarted primary from using a ballot twice.
    proposer->ballot = (struct stamp){++proposer->highest_counter, rng_u64(&gossip->rng)};
    proposer->entry.old_voters = replica->primary.keyspace->first_voters;
    proposer->entry.new_voters = proposer->entry.old_voters;
    enter_phase(proposer, DECISION_PREPARING);
}

// Adds the chosen entry's operations to `earlier`, and returns whether the replica has them all.
static bool apply_entry(struct gossip *gossip, struct effects *effects, struct replica *replica)
{
    struct decision_entry *entry = &replica->decisions->proposer.entry;
    CHECK(replica->decisions->proposer.phase == DECISION_APPLYING);
    return decision_entry_add_dots(entry, replica->space.id, &entry->earlier) == ERR_OK &&
           decision_acceptor_learn(gossip, effects, replica, entry, &entry->earlier);
}

// Expiry markers get a batch of their own, so that no batch has two final puts of one key. Two such
// batches never follow each other, so that a long sweep does not hold up the decisions.
static void make_batch(struct gossip *gossip, struct replica *replica, struct buf *out)
{
    struct decision_proposer *proposer = &replica->decisions->proposer;
    struct space *space = &replica->space;
    enum err error = ERR_OK;
    space->utc_ms = pace_utc_ms(gossip);
    if (!proposer->has_markers) {
        error = decision_batch_expire(&proposer->batches, space, buf_slice(&replica->expiring),
                                      upkeep_expired_until_ms(gossip, replica), out);
        buf_clear(&replica->expiring);
    }
    proposer->has_markers = out->length > 0 || error != ERR_OK;
    if (!proposer->has_markers) {
        proposer->is_awaited &= proposer->batches.is_in_round;
        error = decision_batch_make(&proposer->batches, space, &proposer->settled, out);
    }
    if (error != ERR_OK) {
        decision_batches_release(&proposer->batches);
        buf_clear(out);
    }
}

// A device sends its next queued writes one round trip after a decision (rule R49). The pause after
// such a round is therefore short, and then doubles until it reaches the stability interval.
static uint64_t next_pause_ms(const struct replica *replica, bool has_decided)
{
    enum { PAUSE_MS_MIN = 5 };
    struct decision_proposer *proposer = &replica->decisions->proposer;
    uint64_t pause_ms = has_decided && proposer->batches.has_full_window
                            ? PAUSE_MS_MIN
                            : 2 * proposer->short_pause_ms;
    proposer->short_pause_ms = pause_ms < replica->setting.stability_ms ? pause_ms : 0;
    return proposer->short_pause_ms != 0 ? pause_ms : replica->setting.stability_ms;
}

// Replaces the applied entry with the next one, if there is anything to propose. An entry that
// decides or changes something is always followed by another, which tells the members that it was
// chosen. A member that has forgotten its entry needs a new one too (rule R50).
static void propose(struct gossip *gossip, struct replica *replica)
{
    struct decision_proposer *proposer = &replica->decisions->proposer;
    struct decision_entry *entry = &proposer->entry;
    struct store_set voters = cluster_map_voter_stores(replica->primary.map);
    bool needs_entry = entry->operations.length > 0 || proposer->abstaining != 0 ||
                       !store_set_equal(&entry->old_voters, &entry->new_voters) ||
                       !store_set_equal(&entry->new_voters, &voters);
    bool can_decide = !replica->space.damaged && !gossip->room_low && !deferred_is_busy(gossip) &&
                      gossip->world.allowance_bytes > 0 && !gossip->clocks.cluster.is_pending;
    CHECK(proposer->phase == DECISION_READY);
    CHECK(knowledge_contains(&replica->space.known, &entry->earlier));
    buf_clear(&entry->operations);
    if (can_decide)
        make_batch(gossip, replica, &entry->operations);
    CHECK(!entry->operations.overflown);
    if (needs_entry || entry->operations.length > 0) {
        entry->index++;
        proposer->retired = entry->old_voters;
        entry->old_voters = entry->new_voters;
        entry->new_voters = voters;
        enter_phase(proposer, DECISION_ACCEPTING);
    }
    replica->decisions->wake_us =
        can_decide && (proposer->batches.is_in_round || proposer->is_awaited)
            ? gossip->now_us
            : pace_jittered_us(gossip, next_pause_ms(replica, can_decide));
}

void decision_proposer_tick(struct gossip *gossip, struct effects *effects, struct replica *replica)
{
    struct decision_proposer *proposer = &replica->decisions->proposer;
    if (proposer->phase == DECISION_PREPARING && has_quorum(replica))
        enter_phase(proposer, DECISION_ACCEPTING);
    if (proposer->phase == DECISION_ACCEPTING && has_quorum(replica))
        enter_phase(proposer, DECISION_APPLYING);
    if (proposer->phase == DECISION_APPLYING && apply_entry(gossip, effects, replica))
        enter_phase(proposer, DECISION_READY);
    if (proposer->phase == DECISION_READY)
        propose(gossip, replica);
    if (proposer->phase == DECISION_READY)
        return;
    // The first entry of a log may name operations that no node has any more.
    bool is_behind = !knowledge_contains(&replica->space.known, &proposer->entry.earlier);
    if (proposer->phase == DECISION_IDLE ||
        (is_behind && proposer->entry.index == 0 && proposer->attempts >= BACKOFF_MAX))
        prepare(gossip, replica);
    if (proposer->phase != DECISION_APPLYING)
        ask_for_votes(gossip, effects, replica);
    if (is_behind)
        (void)sessions_exchange(gossip, effects, replica->space.id,
                                proposer->attempts % 2 == 0 ? proposer->source : 0, false);
    uint64_t backoff = ++proposer->attempts < BACKOFF_MAX ? proposer->attempts : BACKOFF_MAX;
    replica->decisions->wake_us = pace_jittered_us(gossip, RETRY_MS * backoff);
}
