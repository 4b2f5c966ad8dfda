#include "core/strong/repair/comparison.h"

#include "base/check.h"
#include "core/strong/replication/primary.h"
#include "core/strong/replication/replica.h"
#include "core/strong/storage/damage.h"

#include <string.h>

enum { SEARCH_INTERVAL_US = 1000 * 1000 };

void comparison_init(struct comparison *comparison, struct catch_up *catch_up)
{
    *comparison = (struct comparison){.catch_up = catch_up, .peer.catch_up = catch_up};
}

void comparison_on_map(struct comparison *comparison)
{
    comparison->is_running = false;
    comparison->search_us = 0;
}

static uint64_t width_of(uint64_t round, const struct slot_set *slots)
{
    return round == COMPARE_GROUPS ? digests_coarse_width(slots) : 1;
}

// Both nodes draw the same conclusions from a round. A follower's stalled repair ends when the
// primary has accepted the damage.
static void conclude(struct storage *storage, struct digests *digests, uint64_t round,
                     const struct slot_set *slots, const struct slot_set *differing)
{
    struct slot_set equal = *slots;
    slot_set_subtract(&equal, differing);
    digests_confirm(digests, &equal);
    // A group that differs does not show which of its slots does, so the first round marks none.
    for (unsigned slot = 0; round != COMPARE_GROUPS && slot_set_find(differing, &slot); slot++) {
        if (round == COMPARE_AGAIN || slot_health_of(&digests->health, slot) == SLOT_STALLED)
            digests_unconfirm(digests, slot);
        if (slot_set_has(&digests->unconfirmed, slot))
            damage_mark(storage, digests, slot);
        slot_set_add(&digests->to_check, slot);
        storage->needs_tick = true;
    }
}

// --- the follower

static void on_compare(struct catch_up *catch_up, struct effects *effects, node_id from,
                       const struct message_compare *compare)
{
    struct cursor in = cursor_of(compare->digests);
    struct slot_set slots;
    struct slot_set differing;
    slot_set_decode(&in, &slots);
    const struct shard *shard = shard_of_slots(catch_up->replication, compare->keyspace, &slots);
    replica_apply_deferred(catch_up->replication, effects, shard);
    struct digests *digests =
        shard != NULL ? digests_find(catch_up->storage, shard->keyspace) : NULL;
    if (in.failed || digests == NULL || shard->set->primary != from)
        return;
    // Digests are comparable only at the same batch, and after this node's own checks and repairs.
    // The primary repeats its request until then.
    if (shard->applied != compare->batch || damage_is_unsettled(catch_up->storage, digests, &slots))
        return;
    digests_find_differing(digests, &slots, width_of(compare->round, &slots),
                           cursor_bytes(&in, cursor_left(&in)), &differing);
    conclude(catch_up->storage, digests, compare->round, &slots, &differing);
    struct buf *bytes = replication_scratch(catch_up->replication);
    slot_set_encode(bytes, &differing);
    struct message message = {.kind = MESSAGE_COMPARED,
                              .compared = {compare->session, buf_slice(bytes)}};
    agreement_send(catch_up->local->agreement, effects, from, &message);
}

static void ask_primary(struct catch_up *catch_up, struct effects *effects,
                        const struct shard *shard, const struct slot_set *slots)
{
    struct buf *bytes = replication_scratch(catch_up->replication);
    slot_set_encode(bytes, slots);
    struct message message = {.kind = MESSAGE_COMPARE_WANT,
                              .compare_want = {shard->keyspace, buf_slice(bytes)}};
    if (shard->set->primary != NODE_NONE)
        agreement_send(catch_up->local->agreement, effects, shard->set->primary, &message);
}

// Requests a comparison of the unconfirmed digests. Those of a slot's only copy need none.
static void search_unconfirmed(struct catch_up *catch_up, struct effects *effects,
                               struct digests *digests)
{
    struct slot_set wanted = digests->unconfirmed;
    struct slot_set slots;
    const struct shard *shard;
    slot_set_subtract(&wanted, &digests->health.damaged);
    while ((shard = shard_take_slots(catch_up->replication, digests->keyspace, &wanted, &slots)) !=
           NULL) {
        if (shard->set->in_sync == node_bit(catch_up->local->self))
            digests_confirm(digests, &slots);
        else if (shard->is_primary)
            slot_set_unite(&digests->to_compare, &slots);
        else
            ask_primary(catch_up, effects, shard, &slots);
    }
}

// --- the primary

static struct digests *compared_digests(const struct comparison *comparison)
{
    return digests_find(comparison->catch_up->storage, comparison->peer.keyspace);
}

static void begin_round(struct comparison *comparison, enum comparison_round round,
                        const struct slot_set *slots)
{
    CHECK(!slot_set_is_empty(slots)); // sync_peer.h finds the shard by the first slot
    comparison->round = round;
    comparison->is_sent = false;
    comparison->peer.slots = *slots;
    sync_peer_begin(&comparison->peer);
}

static void next_follower(struct comparison *comparison)
{
    comparison->is_running = comparison->to_ask != 0;
    if (!comparison->is_running) {
        slot_set_subtract(&compared_digests(comparison)->to_compare, &comparison->slots);
        comparison->compared = 0;
        return;
    }
    comparison->peer.id = node_set_first(comparison->to_ask);
    comparison->to_ask &= ~node_bit(comparison->peer.id);
    begin_round(comparison, COMPARE_GROUPS, &comparison->slots);
}

// During a rebalancing, maps can arrive faster than a primary can ask all its followers. A
// comparison that a map has interrupted therefore skips the followers that it has finished.
static void compare_next_shard(struct comparison *comparison, struct digests *digests)
{
    struct slot_set slots;
    while (!comparison->is_running) {
        const struct shard *shard = shard_take_slots(
            comparison->catch_up->replication, digests->keyspace, &digests->to_compare, &slots);
        if (shard == NULL)
            return;
        if (comparison->peer.keyspace != digests->keyspace ||
            memcmp(&comparison->slots, &slots, sizeof slots) != 0)
            comparison->compared = 0;
        comparison->peer.keyspace = digests->keyspace;
        comparison->slots = slots;
        // The slots stay queued until all followers are done, so that a new map does not lose them.
        slot_set_unite(&digests->to_compare, &slots);
        comparison->to_ask =
            shard->is_primary ? shard->set->in_sync & shard->followers & ~comparison->compared : 0;
        next_follower(comparison);
    }
}

// The primary leaves out its stalled slots, whose digests a returning replica may need.
static void send_round(struct comparison *comparison, struct effects *effects)
{
    struct sync_peer *peer = &comparison->peer;
    struct shard *shard = sync_peer_shard(peer);
    const struct slot_set stalled =
        slot_health_select(&compared_digests(comparison)->health, SLOT_STALLED);
    // An answer to the earlier request would refer to other groups, so the session changes.
    if (slot_set_overlaps(&peer->slots, &stalled)) {
        slot_set_subtract(&peer->slots, &stalled);
        sync_peer_begin(peer);
    }
    if (slot_set_is_empty(&peer->slots)) {
        next_follower(comparison);
        return;
    }
    primary_update(comparison->catch_up->replication, effects, shard, peer->id);
    struct buf *bytes = replication_scratch(comparison->catch_up->replication);
    slot_set_encode(bytes, &peer->slots);
    digests_encode_groups(compared_digests(comparison), &peer->slots,
                          width_of(comparison->round, &peer->slots), bytes);
    struct message message = {.kind = MESSAGE_COMPARE,
                              .compare = {.session = peer->session,
                                          .keyspace = peer->keyspace,
                                          .batch = shard->applied,
                                          .round = comparison->round,
                                          .digests = buf_slice(bytes)}};
    sync_peer_send(peer, effects, &message);
    comparison->is_sent = true;
}

void comparison_continue(struct comparison *comparison, struct effects *effects)
{
    struct catch_up *catch_up = comparison->catch_up;
    struct storage *storage = catch_up->storage;
    bool searches = storage->needs_comparison || effects->now_us >= comparison->search_us;
    if (!catch_up->replication->ready)
        return;
    if (searches)
        comparison->search_us = effects->now_us + SEARCH_INTERVAL_US;
    storage->needs_comparison = false;
    for (struct digests *digests = NULL; (digests = digests_next(storage, digests)) != NULL;) {
        if (searches && digests->built == SLOTS)
            search_unconfirmed(catch_up, effects, digests);
        if (!comparison->is_running && !slot_set_is_empty(&digests->to_compare))
            compare_next_shard(comparison, digests);
    }
    if (!comparison->is_running)
        comparison->compared = 0;
    else if (!damage_is_unsettled(storage, compared_digests(comparison), &comparison->peer.slots) &&
             (!comparison->is_sent || sync_peer_is_overdue(&comparison->peer, effects)))
        send_round(comparison, effects);
}

static void on_compared(struct comparison *comparison, struct slice bytes)
{
    struct cursor in = cursor_of(bytes);
    struct slot_set differing;
    slot_set_decode(&in, &differing);
    slot_set_intersect(&differing, &comparison->peer.slots);
    const struct slot_set stalled =
        slot_health_select(&compared_digests(comparison)->health, SLOT_STALLED);
    // A slot has stalled since the request, and must keep its digest. The repeated request leaves
    // it out.
    if (in.failed || slot_set_overlaps(&differing, &stalled))
        return;
    conclude(comparison->catch_up->storage, compared_digests(comparison), comparison->round,
             &comparison->peer.slots, &differing);
    if (slot_set_is_empty(&differing) || comparison->round == COMPARE_AGAIN) {
        comparison->compared |= node_bit(comparison->peer.id);
        next_follower(comparison);
    } else {
        begin_round(comparison, comparison->round + 1, &differing);
    }
}

static void on_compare_want(const struct storage *storage, const struct message_compare_want *want)
{
    struct digests *digests = digests_find(storage, (uint32_t)want->keyspace);
    struct cursor in = cursor_of(want->slots);
    struct slot_set slots;
    slot_set_decode(&in, &slots);
    if (digests != NULL && !in.failed)
        slot_set_unite(&digests->to_compare, &slots);
}

void comparison_on_message(struct comparison *comparison, struct effects *effects, node_id from,
                           const struct message *message)
{
    if (message->kind == MESSAGE_COMPARE)
        on_compare(comparison->catch_up, effects, from, &message->compare);
    else if (message->kind == MESSAGE_COMPARE_WANT)
        on_compare_want(comparison->catch_up->storage, &message->compare_want);
    else if (comparison->is_running &&
             sync_peer_is_answer(&comparison->peer, from, message->compared.session))
        on_compared(comparison, message->compared.differing);
    comparison_continue(comparison, effects);
}
