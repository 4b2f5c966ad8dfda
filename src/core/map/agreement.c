// Agreement as others see it: its beginning, messages, releases and time.

#include "core/map/agreement.h"

#include "base/check.h"
#include "base/rule.h"
#include "core/map/agreement_parts.h"

enum { RELEASE_INTERVAL_US = 20 * 1000 };

void agreement_init(struct agreement *agreement, const struct identity *identity,
                    struct cluster_map *map, const struct acceptor_state *acceptor, uint64_t seed,
                    uint64_t now_us)
{
    memset(agreement, 0, sizeof *agreement);
    agreement->identity = *identity;
    rng_init(&agreement->rng, seed);
    agreement->map = *map;
    cluster_map_init(map);
    agreement->was_named = agreement->map.epoch > 0;
    agreement->kept_epoch = agreement->map.epoch;
    lease_init(&agreement->lease);
    agreement->lease.now_us = now_us;
    grants_init(&agreement->grants, &agreement->map, now_us);
    contacts_init(&agreement->contacts, &agreement->map, now_us);
    buf_init(&agreement->accepted_map, CLUSTER_MAP_BYTES_MAX);
    buf_init(&agreement->relayed.map, CLUSTER_MAP_BYTES_MAX);
    buf_init(&agreement->copy_ages, CLUSTER_MAP_BYTES_MAX);
    buf_init(&agreement->value, CLUSTER_MAP_BYTES_MAX);
    if (acceptor == NULL || acceptor->base_epoch != agreement->map.epoch)
        return;
    agreement->promised = acceptor->promised;
    agreement->accepted = acceptor->accepted;
    agreement->counter_seen = acceptor->promised.counter;
    buf_append_slice(&agreement->accepted_map, acceptor->accepted_map);
    acceptor_withhold(agreement, true);
}

void agreement_release(struct agreement *agreement)
{
    cluster_map_release(&agreement->map);
    buf_release(&agreement->accepted_map);
    buf_release(&agreement->relayed.map);
    buf_release(&agreement->copy_ages);
    buf_release(&agreement->value);
}

// Every later map is durable on a quorum of the voters before it is decided.
static bool awaits_first_map(const struct agreement *agreement)
{
    return agreement->kept_token != 0 && agreement->map.epoch == 1 && RULE(SYNC_FIRST_MAP);
}

bool agreement_serves(const struct agreement *agreement)
{
    return !agreement->releasing && !awaits_first_map(agreement) &&
           (!RULE(LEASE) || lease_is_held(&agreement->lease));
}

void agreement_ask_leases(struct agreement *agreement, struct effects *effects)
{
    const struct cluster_map *map = &agreement->map;
    struct message message = {.kind = MESSAGE_LEASE_WANT,
                              .lease_want = {.sent_us = effects->now_us}};
    for (node_id id = node_set_first(map->voters); id != NODE_NONE;
         id = node_set_after(map->voters, id))
        agreement_send(agreement, effects, id, &message);
}

static void on_map(struct agreement *agreement, struct effects *effects,
                   const struct message *message)
{
    struct cluster_map map;
    cluster_map_init(&map);
    if (cluster_map_decode(message->map.map, &map) == ERR_OK)
        agreement_learn(agreement, effects, &map);
}

// Every voter must hear of it: said again until the next map ends it.
static void send_release(struct agreement *agreement, struct effects *effects)
{
    struct message release = {.kind = MESSAGE_RELEASE};
    agreement_send_all(agreement, effects, agreement->map.voters, &release);
    agreement->release_sent_us = effects->now_us;
}

void agreement_release_epoch(struct agreement *agreement, struct effects *effects)
{
    agreement->releasing = true;
    node_set self = node_bit(agreement_self(agreement));
    agreement->released |= self;
    agreement->confirmed |= agreement_is_named(agreement) ? self : 0;
    send_release(agreement, effects);
    proposer_on_release(agreement, effects);
}

static void on_lease_want(struct agreement *agreement, struct effects *effects,
                          const struct map_node *from, const struct message *message)
{
    if (!agreement_is_voter(agreement) || message->from_incarnation != from->incarnation)
        return;
    contacts_on_sign(&agreement->contacts, from->id, CONTACT_LEASE_REQUEST, effects->now_us);
    if (!grants_ask(&agreement->grants, from->id, effects->now_us, agreement->map.lease_ms))
        return;
    struct message lease = {.kind = MESSAGE_LEASE,
                            .lease = {.sent_us = message->lease_want.sent_us}};
    effects_send(effects, from->store_id, from->incarnation, &lease);
}

static void on_lease(struct agreement *agreement, const struct effects *effects,
                     const struct map_node *from, const struct message *message)
{
    uint64_t sent_us = message->lease.sent_us;
    if (message->to_incarnation != agreement->identity.incarnation)
        return;
    bool was_renewed = lease_is_renewed_since(&agreement->lease, &agreement->map, sent_us);
    lease_on_grant(&agreement->lease, &agreement->map, from->id, sent_us);
    // The grant that completes a quorum shows the round trip that a ballot needs.
    if (!was_renewed && lease_is_renewed_since(&agreement->lease, &agreement->map, sent_us))
        agreement->rounds.trip_us = effects->now_us - sent_us;
}

// Only the process that the map records can vouch for the node's data (rule 36).
static void on_confirm_want(const struct agreement *agreement, struct effects *effects,
                            uint64_t peer, const struct message *message)
{
    struct message confirm = {.kind = MESSAGE_CONFIRM,
                              .confirm = {.counter = message->confirm_want.counter}};
    if (agreement_is_named(agreement))
        effects_send(effects, peer, message->from_incarnation, &confirm);
}

void agreement_on_message(struct agreement *agreement, struct effects *effects, uint64_t peer,
                          const struct message *message)
{
    const struct map_node *from = cluster_map_node_of_store(&agreement->map, peer);
    if (message->kind == MESSAGE_MAP) {
        on_map(agreement, effects, message);
    } else if (message->kind == MESSAGE_MAP_WANT) {
        if (message->epoch < agreement->map.epoch)
            agreement_send_map(agreement, effects, peer);
    } else if (from != NULL && message->epoch == agreement->map.epoch) {
        if (message->kind == MESSAGE_LEASE_WANT) {
            on_lease_want(agreement, effects, from, message);
        } else if (message->kind == MESSAGE_LEASE) {
            on_lease(agreement, effects, from, message);
        } else if (message->kind == MESSAGE_RELEASE_WANT) {
            agreement_release_epoch(agreement, effects);
        } else if (message->kind == MESSAGE_RELEASE &&
                   message->from_incarnation >= from->incarnation) {
            // A later process speaks for the one that the map names: that one is gone.
            agreement->released |= node_bit(from->id);
            agreement->confirmed &= ~node_bit(from->id);
            agreement->confirmed |=
                message->from_incarnation == from->incarnation ? node_bit(from->id) : 0;
            agreement->grants.refused_until_us[from->id] = 0;
            proposer_on_release(agreement, effects);
        } else if (message->kind == MESSAGE_CONFIRM_WANT) {
            on_confirm_want(agreement, effects, peer, message);
        } else if (message->kind == MESSAGE_PREPARE || message->kind == MESSAGE_ACCEPT) {
            acceptor_on_message(agreement, effects, peer, message);
        } else if (message->from_incarnation >= agreement->contacts.of[from->id].incarnation) {
            proposer_on_message(agreement, effects, from->id, message);
        }
    }
    agreement_invariants(agreement);
}

void agreement_tick(struct agreement *agreement, struct effects *effects)
{
    proposer_tick(agreement, effects);
    if (agreement->releasing) {
        if (effects->now_us >= agreement->release_sent_us + RELEASE_INTERVAL_US)
            send_release(agreement, effects);
        effects_wake(effects, agreement->release_sent_us + RELEASE_INTERVAL_US);
    }
    agreement_invariants(agreement);
}

void agreement_invariants(const struct agreement *agreement)
{
    CHECK(ballot_compare(&agreement->promised, &agreement->accepted) >= 0);
    CHECK(agreement->phase == PROPOSER_IDLE || agreement->value.length > 0);
    CHECK(agreement->phase == PROPOSER_IDLE || agreement_is_voter(agreement));
    CHECK(agreement->deferred_count <= DEFERRED_ANSWERS_MAX);
}
