#include "core/first_wins/decisions.h"

#include "base/check.h"
#include "core/first_wins/decision_acceptor.h"
#include "core/first_wins/decision_proposer.h"
#include "core/gossip/pace.h"
#include "core/space/space_damage.h"

#include <stdlib.h>

enum { STALLED_TICKS = 6, REMINDER_MS = 1000 };

static void reset_state(struct decision_state *state)
{
    decision_proposer_reset(&state->proposer);
    decision_entry_release(&state->acceptor.entry);
    state->acceptor = (struct decision_acceptor){.entry = state->acceptor.entry};
    state->ticks_without_progress = 0;
}

void decisions_open(struct gossip *gossip, struct replica *replica)
{
    if (!replica->setting.space.is_first_wins)
        return;
    replica->decisions = memory_zeroed(1, sizeof *replica->decisions);
    reset_state(replica->decisions);
    // A node that is removed before its next vote must know whether the log still needs it.
    decision_acceptor_load(gossip, replica);
}

void decisions_close(struct replica *replica)
{
    if (replica->decisions != NULL)
        reset_state(replica->decisions);
    free(replica->decisions);
    replica->decisions = NULL;
}

// The only member may have no peer for an audit, so an operator must accept its loss (rule R32).
static bool is_only_copy_damaged(const struct replica *replica)
{
    return replica->space.damaged && replica->primary.is_self &&
           replica->primary.map->node_count == 1;
}

// Switches to the log that the cluster map names. Returns false if there is none to take part in.
static bool follow_log(struct gossip *gossip, struct effects *effects, struct replica *replica)
{
    const struct optimistic_keyspace *keyspace = replica->primary.keyspace;
    struct decision_state *state = replica->decisions;
    if (state == NULL || keyspace == NULL || keyspace->is_paused)
        return false;
    if (state->log_epoch < keyspace->log_epoch) {
        bool is_replaced = state->log_epoch != 0 && state->acceptor.is_unreadable;
        if (state->log_epoch != 0 && is_only_copy_damaged(replica))
            space_mark_repaired(&replica->space, effects);
        decision_acceptor_finish_batch(gossip, effects, replica);
        reset_state(state);
        state->log_epoch = keyspace->log_epoch;
        if (!is_replaced)
            decision_acceptor_load(gossip, replica);
    }
    return state->log_epoch == keyspace->log_epoch;
}

void decisions_on_durable(struct gossip *gossip, struct effects *effects, struct replica *replica)
{
    if (replica->decisions == NULL)
        return;
    struct message message = {.kind = MESSAGE_DECISION_VOTE};
    struct buf room;
    buf_init(&room, DECISION_ENTRY_BYTES_MAX);
    uint64_t primary = decision_acceptor_take_vote(gossip, replica, &room, &message.decision_vote);
    if (primary == gossip->config.self)
        decision_proposer_on_vote(gossip, replica, primary, &message.decision_vote);
    else if (primary != 0)
        pace_send_repeatable(gossip, effects, primary, &message);
    buf_release(&room);
    replica_wake_for(gossip, replica);
}

// An idle primary sends no requests, so the acceptor answers one that is below every ballot.
static void remind_primary(struct gossip *gossip, struct effects *effects, struct replica *replica)
{
    replica->decisions->reminder_us = 0;
    if (!follow_log(gossip, effects, replica) || !decision_acceptor_has_forgotten(gossip, replica))
        return;
    const struct map_node *primary =
        cluster_map_node(replica->primary.map, replica->primary.keyspace->primary);
    replica->decisions->reminder_us = pace_jittered_us(gossip, REMINDER_MS);
    if (primary == NULL)
        return;
    decision_acceptor_on_request(gossip, effects, replica, primary->store_id,
                                 &(struct message_decision_request){0});
    decisions_on_durable(gossip, effects, replica);
}

void decisions_tick(struct gossip *gossip, struct effects *effects, struct replica *replica)
{
    struct decision_state *state = replica->decisions;
    if (state != NULL && state->reminder_us != 0 && gossip->now_us >= state->reminder_us)
        remind_primary(gossip, effects, replica);
    if (state == NULL || !replica->primary.is_self || gossip->now_us < state->wake_us)
        return;
    state->wake_us = UINT64_MAX;
    if (!follow_log(gossip, effects, replica))
        return;
    // Another node has been the primary in the meantime.
    if (stamp_compare(state->acceptor.promised, state->proposer.ballot) > 0)
        decision_proposer_reset(&state->proposer);
    uint64_t index = state->proposer.entry.index;
    decision_proposer_tick(gossip, effects, replica);
    bool has_advanced =
        state->proposer.phase == DECISION_READY || state->proposer.entry.index > index;
    state->ticks_without_progress = has_advanced ? 0 : state->ticks_without_progress + 1;
    decisions_on_durable(gossip, effects, replica);
}

static struct message_decision_request request_of(const struct message *message)
{
    const struct message_decision_outline *outline = &message->decision_outline;
    if (message->kind == MESSAGE_DECISION_REQUEST)
        return message->decision_request;
    return (struct message_decision_request){.space = outline->space,
                                             .log_epoch = outline->log_epoch,
                                             .ballot = outline->ballot,
                                             .entry = outline->entry};
}

void decisions_on_message(struct gossip *gossip, struct effects *effects, struct replica *replica,
                          uint64_t peer, const struct message *message)
{
    if (!follow_log(gossip, effects, replica))
        return;
    if (message->kind == MESSAGE_DECISION_FETCH) {
        decision_proposer_on_fetch(gossip, effects, replica, peer, message->decision_fetch.index);
    } else if (message->kind == MESSAGE_DECISION_VOTE) {
        if (message->decision_vote.log_epoch == replica->decisions->log_epoch)
            decision_proposer_on_vote(gossip, replica, peer, &message->decision_vote);
    } else {
        struct message_decision_request request = request_of(message);
        if (request.log_epoch == replica->decisions->log_epoch)
            decision_acceptor_on_request(gossip, effects, replica, peer, &request);
    }
    decisions_on_durable(gossip, effects, replica);
}

bool decisions_need_former_voter(const struct gossip *gossip, const struct replica *replica)
{
    if (replica->decisions == NULL || replica->primary.map == NULL)
        return false;
    struct store_set voters = cluster_map_voter_stores(replica->primary.map);
    return !store_set_has(&voters, gossip->config.self) &&
           decision_entry_has_voter(&replica->decisions->acceptor.entry, gossip->config.self);
}

bool decisions_await_recovery(const struct gossip *gossip, const struct cluster_map *map,
                              const struct health *health)
{
    for (unsigned i = 0; i < map->optimistic_count && gossip->floor.epoch != 0; i++) {
        const struct optimistic_keyspace *keyspace = &map->optimistic[i];
        const struct replica *replica = replica_find_named(gossip, keyspace->id, slice_of(NULL, 0));
        if (replica != NULL && replica->decisions != NULL && !keyspace->is_paused &&
            decision_acceptor_has_forgotten(gossip, replica) &&
            health_stall(health, keyspace) == NULL)
            return true;
    }
    return false;
}

static bool lacks_progress(const struct replica *replica)
{
    return replica->decisions->ticks_without_progress >= STALLED_TICKS ||
           is_only_copy_damaged(replica);
}

bool decisions_are_stalled(const struct replica *replica)
{
    return replica->decisions != NULL && replica->primary.is_self && lacks_progress(replica);
}

// --- the primary's report

static node_set members_among(const struct cluster_map *map, const uint64_t *ids, unsigned count)
{
    node_set nodes = 0;
    for (unsigned i = 0; i < count; i++) {
        const struct map_node *node = cluster_map_node_of_store(map, ids[i]);
        nodes |= node != NULL ? node_bit(node->id) : 0;
    }
    return nodes;
}

// Until an entry is chosen, a successor may need the voters of the previous one.
static bool has_only_voters_of(const struct decision_proposer *proposer,
                               const struct cluster_map *map)
{
    struct store_set voters = cluster_map_voter_stores(map);
    return store_set_equal(&proposer->entry.old_voters, &voters) &&
           store_set_equal(&proposer->entry.new_voters, &voters) &&
           (proposer->phase != DECISION_ACCEPTING || proposer->retired.count == 0 ||
            store_set_equal(&proposer->retired, &voters));
}

static void report_log(const struct replica *replica, const struct cluster_map *map,
                       struct status_report *out)
{
    const struct decision_proposer *proposer = &replica->decisions->proposer;
    const struct decision_entry *entry = &proposer->entry;
    node_set old_voters = members_among(map, entry->old_voters.ids, entry->old_voters.count);
    node_set new_voters = members_among(map, entry->new_voters.ids, entry->new_voters.count);
    if (proposer->phase == DECISION_PREPARING) {
        old_voters &= ~proposer->abstaining;
        new_voters &= ~proposer->abstaining;
    }
    bool is_stalled = lacks_progress(replica) && proposer->phase != DECISION_IDLE;
    bool has_lost_voters =
        is_stalled && (is_only_copy_damaged(replica) ||
                       node_set_count(old_voters) < majority_of(entry->old_voters.count) ||
                       node_set_count(new_voters) < majority_of(entry->new_voters.count));
    // Lost voters stay lost while the lease is interrupted, as it is when their replacements become
    // voters.
    if (is_stalled && (replica->primary.is_self || has_lost_voters) && out->stall.log_epoch == 0)
        out->stall = (struct stall_report){
            .log_epoch = replica->decisions->log_epoch,
            .keyspace = replica->keyspace,
            .awaited = (old_voters | new_voters) &
                       ~members_among(map, proposer->votes, proposer->vote_count),
            .has_lost_voters = has_lost_voters};
    if (!has_lost_voters && !has_only_voters_of(proposer, map))
        out->log_voters = 0;
}

void decisions_report(const struct gossip *gossip, const struct cluster_map *map, node_id self,
                      struct status_report *out)
{
    bool leads_log = false;
    out->log_voters = map->voters;
    out->stall = (struct stall_report){0};
    for (unsigned i = 0; i < map->optimistic_count; i++) {
        const struct optimistic_keyspace *keyspace = &map->optimistic[i];
        if (!keyspace->is_first_wins || keyspace->is_paused || keyspace->primary != self)
            continue;
        const struct replica *replica = replica_find_named(gossip, keyspace->id, slice_of(NULL, 0));
        leads_log = true;
        if (replica != NULL && replica->decisions != NULL)
            report_log(replica, map, out);
    }
    if (!leads_log)
        out->log_voters = 0;
}
