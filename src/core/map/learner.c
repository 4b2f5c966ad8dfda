// The Paxos learner: keeps the newest cluster map and this node's identity in it.

#include "core/map/agreement_parts.h"

#include "base/check.h"
#include "base/rule.h"
#include "core/map/copy_ages.h"

enum { MAP_ASK_INTERVAL_US = 20 * 1000 };

node_id agreement_self(const struct agreement *agreement)
{
    const struct map_node *self =
        cluster_map_node_of_store(&agreement->map, agreement->identity.store_id);
    return self != NULL ? self->id : NODE_NONE;
}

bool agreement_is_named(const struct agreement *agreement)
{
    const struct map_node *self =
        cluster_map_node_of_store(&agreement->map, agreement->identity.store_id);
    return self != NULL && self->incarnation == agreement->identity.incarnation;
}

// Returns true if this node cannot have forgotten a Paxos vote on the next cluster map: its on-disk
// Paxos state is known to be complete (rule 33).
static bool remembers(const struct agreement *agreement)
{
    return !agreement->doubts && agreement->map.epoch > agreement->forgot_epoch;
}

bool agreement_is_voter(const struct agreement *agreement)
{
    const struct map_node *self =
        cluster_map_node_of_store(&agreement->map, agreement->identity.store_id);
    // A data directory whose incarnation is below the one in the cluster map is an old copy, and
    // may lack Paxos promises that the node has made.
    return self != NULL && remembers(agreement) &&
           agreement->identity.incarnation >= self->incarnation &&
           node_set_has(agreement->map.voters, self->id);
}

void agreement_send(const struct agreement *agreement, struct effects *effects, node_id to,
                    struct message *message)
{
    const struct map_node *node = cluster_map_node(&agreement->map, to);
    if (node != NULL)
        effects_send(effects, node->store_id, node->incarnation, message);
}

void agreement_send_all(const struct agreement *agreement, struct effects *effects, node_set to,
                        struct message *message)
{
    to &= ~node_bit(agreement_self(agreement));
    for (node_id id = node_set_first(to); id != NODE_NONE; id = node_set_after(to, id))
        agreement_send(agreement, effects, id, message);
}

void agreement_send_map(const struct agreement *agreement, struct effects *effects, uint64_t peer)
{
    if (agreement->map.epoch == 0)
        return;
    struct buf bytes;
    buf_init(&bytes, CLUSTER_MAP_BYTES_MAX);
    cluster_map_encode(&bytes, &agreement->map);
    struct message message = {.kind = MESSAGE_MAP, .map = {.map = buf_slice(&bytes)}};
    effects_send(effects, peer, 0, &message);
    buf_release(&bytes);
}

void agreement_ask_map(struct agreement *agreement, struct effects *effects, uint64_t peer)
{
    bool has_just_asked = agreement->map_asked_us != 0 &&
                          effects->now_us < agreement->map_asked_us + MAP_ASK_INTERVAL_US;
    if (has_just_asked)
        return;
    agreement->map_asked_us = effects->now_us;
    struct message message = {.kind = MESSAGE_MAP_WANT};
    effects_send(effects, peer, 0, &message);
}

// Discards the state of the previous Paxos instance. Each instance decides one cluster map.
static void begin_instance(struct agreement *agreement)
{
    agreement->promised = (struct ballot){0};
    agreement->accepted = (struct ballot){0};
    buf_clear(&agreement->accepted_map);
    if (RULE(RELEASE_EPOCH))
        agreement->released = 0;
    agreement->confirmed = 0;
    agreement->releasing = false;
    agreement->deferred_count = 0;
    agreement->withheld_token = 0;
    agreement->grants.withheld = 0;
    agreement->grants.none = false;
    agreement->phase = PROPOSER_IDLE;
    agreement->counter_seen = 0;
    agreement->retry_us = 0;
    agreement->failures = 0;
    round_timer_begin_instance(&agreement->rounds);
}

// Updates the lease state for the cluster map `next`. If the voters or the lease length changed, or
// this node skipped an epoch, leases may exist that it does not know of. It then assumes that every
// node holds a lease (rule 10).
static void revise_leases(struct agreement *agreement, const struct cluster_map *next,
                          uint64_t now_us)
{
    const struct cluster_map *before = &agreement->map;
    lease_on_map(&agreement->lease, before, next);
    grants_on_map(&agreement->grants, before, next);
    contacts_on_map(&agreement->contacts, before, next, now_us);
    bool has_skipped = next->epoch != before->epoch + 1;
    bool has_new_terms = next->voters != before->voters || next->lease_ms != before->lease_ms;
    if (RULE(NEW_VOTER_WAIT) && (has_skipped || has_new_terms))
        grants_to_everybody(&agreement->grants, now_us, next->lease_ms);
}

// Rule 38. A new process cannot continue a stream of fragments, and its batches would wait behind
// it. The queue for a dead one holds memory for which large requests wait (rule 90).
static void end_transfers(const struct cluster_map *before, const struct cluster_map *next,
                          struct effects *effects)
{
    for (unsigned i = 0; i < next->node_count && RULE(END_TRANSFERS); i++) {
        const struct map_node *node = &next->nodes[i];
        const struct map_node *known = cluster_map_node_of_store(before, node->store_id);
        if (known == NULL)
            continue;
        bool has_restarted = known->incarnation != node->incarnation;
        // Only silence suggests that the process is dead. A node that is down for another reason
        // still receives its messages.
        bool has_fallen_silent = known->state == NODE_UP && node->down_reason == DOWN_SILENT;
        if (has_restarted || has_fallen_silent)
            parcels_on_failure(effects->parcels, node->store_id, has_restarted);
    }
}

void agreement_store_vote(const struct agreement *agreement, struct effects *effects)
{
    struct acceptor_state state = {.base_epoch = agreement->map.epoch,
                                   .promised = agreement->promised,
                                   .accepted = agreement->accepted,
                                   .accepted_map = buf_slice(&agreement->accepted_map)};
    voter_store_put_acceptor(effects, &state);
}

// Stores the cluster map and discards the finished Paxos instance's acceptor state in one batch
// (rule 3). A map can be stored a second time, after this node has voted on its successor.
static void store_map(struct agreement *agreement, struct effects *effects)
{
    // After a restart, the stored state would pass for a complete record of this node's votes.
    CHECK(remembers(agreement));
    voter_store_put_map(effects, &agreement->map);
    voter_store_put_copy_ages(effects, &agreement->copy_ages);
    agreement_store_vote(agreement, effects);
    agreement->kept_token = effects_token(effects, EFFECT_VOTER);
}

void agreement_doubt(struct agreement *agreement)
{
    agreement->doubts = true;
    agreement->phase = PROPOSER_IDLE;
}

void agreement_end_doubt(struct agreement *agreement, struct effects *effects,
                         uint64_t forgot_epoch)
{
    // agreement_learn has stored no map while votes may have been forgotten, so that is due now.
    bool has_stored_map = remembers(agreement);
    agreement->doubts = false;
    agreement->forgot_epoch = forgot_epoch;
    if (!remembers(agreement))
        agreement->phase = PROPOSER_IDLE;
    else if (agreement->map.epoch > agreement->kept_epoch && !has_stored_map)
        store_map(agreement, effects);
}

// A rolled-back directory can repeat the incarnation of an earlier process, which would then be
// mistaken for this one (rule 33). `taken` is an incarnation that the cluster knows.
void agreement_rename(struct agreement *agreement, struct effects *effects, uint64_t taken)
{
    if (!agreement->doubts || taken < agreement->identity.incarnation || taken == UINT64_MAX)
        return;
    agreement->identity.incarnation = taken + 1;
    effects->incarnation = taken + 1;
    voter_store_put_identity(effects, &agreement->identity);
    agreement->renamed_token = effects_token(effects, EFFECT_VOTER);
}

void agreement_learn(struct agreement *agreement, struct effects *effects, struct cluster_map *map)
{
    const struct cluster_id *own =
        agreement->map.epoch > 0 ? &agreement->map.cluster : &agreement->identity.cluster;
    bool foreign = !cluster_id_is_zero(*own) && !cluster_id_equal(map->cluster, *own);
    agreement->foreign_seen |= foreign;
    // The generation increases when an operator recovers the cluster from a lost quorum. A cluster
    // map of an older generation comes from the voters of the lost quorum and is ignored (rule 11).
    if (foreign || map->generation < agreement->map.generation ||
        map->epoch <= agreement->map.epoch) {
        cluster_map_release(map);
        return;
    }
    revise_leases(agreement, map, effects->now_us);
    end_transfers(&agreement->map, map, effects);
    if (copy_ages_advance(&agreement->copy_ages, &agreement->map, map, &agreement->identity))
        agreement->overwrite_epoch = map->epoch;
    cluster_map_release(&agreement->map);
    agreement->map = *map;
    cluster_map_init(map);
    begin_instance(agreement);
    effects->epoch = agreement->map.epoch;
    // The stored identity binds the data directory to this cluster. A member stores it when a map
    // first lists it, and a roaming peer, which no map lists, with its first map.
    bool named_first = agreement_self(agreement) != NODE_NONE && !agreement->was_named;
    bool met_first = agreement->roams && cluster_id_is_zero(agreement->identity.cluster);
    if (named_first || met_first) {
        agreement->was_named = named_first;
        agreement->identity.cluster = agreement->map.cluster;
        voter_store_put_identity(effects, &agreement->identity);
    }
    const struct map_node *self =
        cluster_map_node_of_store(&agreement->map, agreement->identity.store_id);
    if (self != NULL)
        agreement_rename(agreement, effects, self->incarnation);
    // A node that is still waiting for its first admission to the cluster does not store the
    // cluster map. After a restart it joins from scratch.
    if ((agreement->was_named || agreement->roams) && remembers(agreement))
        store_map(agreement, effects);
}

void agreement_switch_cluster(struct agreement *agreement, struct effects *effects,
                              struct cluster_map *map)
{
    agreement->identity.cluster = (struct cluster_id){0};
    cluster_map_release(&agreement->map);
    agreement_learn(agreement, effects, map);
}

void agreement_spread(const struct agreement *agreement, struct effects *effects)
{
    struct buf bytes;
    buf_init(&bytes, CLUSTER_MAP_BYTES_MAX);
    cluster_map_encode(&bytes, &agreement->map);
    struct message message = {.kind = MESSAGE_MAP, .map = {.map = buf_slice(&bytes)}};
    agreement_send_all(agreement, effects, cluster_map_members(&agreement->map), &message);
    buf_release(&bytes);
}
