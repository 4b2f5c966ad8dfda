#include "core/node/routing/relay_attempt.h"

#include "base/rule.h"
#include "core/map/next_map.h"
#include "core/node/routing/split_write.h"
#include "model/request_codec.h"
#include "model/slot_list.h"

enum {
    RETRY_US = 10 * 1000,
    UNAVAILABLE_AFTER_US = 40 * 1000,
    CUT_OFF_AFTER_US = 100 * 1000,
    LEASELESS_AGE_MAX_US = 500 * 1000,
    ANSWER_TRIPS = 2,
    MAP_CHANGE_TRIPS = 6, // from the request for releases to the first lease of the next epoch
    CRASHES_MAX = 2
};

void router_look_again(struct router *router, struct effects *effects, uint64_t at_us)
{
    if (at_us < router->look_us)
        router->look_us = at_us;
    effects_wake(effects, at_us);
}

void router_look_at_time(struct router *router, uint64_t now_us)
{
    uint64_t held_until_us = router->agreement->lease.held_until_us;
    uint64_t held_us = held_until_us < now_us ? held_until_us : now_us;
    router->now_us = now_us;
    // A change of the voters can end a lease early, although no contact was lost.
    if (held_until_us > router->granted_us || !RULE(KEEP_CONTACT))
        router->granted_us = held_until_us;
    if (router->granted_us < now_us)
        router->expired_us = now_us;
    // A lease that is missing because this node or a voter is busy will come back.
    if (router->agreement->busy.any_turn_us > held_us && !router->awaits_members)
        held_us = router->agreement->busy.any_turn_us;
    if (held_us > router->leased_us || router->leased_us == 0)
        router->leased_us = held_us > 0 ? held_us : now_us;
}

void router_set_unheard(struct router *router, node_set unheard, uint64_t now_us)
{
    if ((router->unheard & ~unheard) != 0)
        router->recovered_us = now_us;
    router->unheard = unheard;
    router->hears_voters = cluster_map_is_quorum(&router->agreement->map, ~unheard);
}

// Returns for how long an ordinary change of the map can leave this node without a lease.
static uint64_t leaseless_max_us(const struct router *router)
{
    const struct agreement *agreement = router->agreement;
    uint64_t local_us = cluster_map_paced_us(&agreement->map, LEASELESS_AGE_MAX_US);
    uint64_t trip_us = round_timer_trip_us(&agreement->rounds, &agreement->map);
    return router->hears_voters ? local_us + MAP_CHANGE_TRIPS * trip_us : local_us;
}

uint64_t router_cut_off_us(const struct router *router)
{
    uint64_t leaseless_us = router->now_us - router->leased_us;
    return leaseless_us >= leaseless_max_us(router) ? leaseless_us : 0;
}

// An answer to another node says what that one knows too.
static enum err error_for(const struct effects *effects, enum err error)
{
    IF_MADE_UP(error = error == ERR_NOT_FOUND ? ERR_MADE_UP : error;)
    return err_at_level(error, effects->level);
}

void relay_answer_origin(struct effects *effects, uint64_t origin_peer, uint64_t origin_id,
                         uint64_t to_incarnation, const struct reply *reply)
{
    if (origin_peer == 0) {
        effects_reply(effects, origin_id, reply);
        return;
    }
    struct buf bytes;
    buf_init(&bytes, MEMBER_MESSAGE_BYTES_MAX);
    struct reply told = *reply;
    told.error = error_for(effects, reply->error);
    reply_encode(&bytes, &told);
    struct message message = {.kind = MESSAGE_ANSWER,
                              .answer = {.id = origin_id, .reply = buf_slice(&bytes)}};
    effects_send(effects, origin_peer, to_incarnation, &message);
    buf_release(&bytes);
}

void relay_finish(struct router *router, struct effects *effects, struct relay *relay,
                  const struct reply *reply)
{
    const struct map_node *peer =
        cluster_map_node_of_store(&router->agreement->map, relay->origin_peer);
    relay_answer_origin(effects, relay->origin_peer, relay->origin_id,
                        peer != NULL ? peer->incarnation : 0, reply);
    relays_remove(&router->relays, relay);
}

void relay_finish_error(struct router *router, struct effects *effects, struct relay *relay,
                        enum err error)
{
    relay_finish(router, effects, relay, &(struct reply){.error = error});
}

// A write that is tried may be taken, now or by a try before.
static void note_try(struct router *router, struct relay *relay)
{
    struct write_identity *identity = &relay->request.identity;
    if (!request_is_write(&relay->request) || relay->origin_peer != 0)
        return;
    // A blocking command that is tried again waits only for the rest of its time, and not at all on
    // a node that is stopping.
    if (request_wait_ms(&relay->request) > 0)
        relay->request.run.wait_ms =
            relay->wait_end_us > router->now_us && !router->is_stopping
                ? (uint32_t)((relay->wait_end_us - router->now_us + 999) / 1000)
                : 1;
    if (identity->first_epoch == 0)
        identity->first_epoch = relay->sent_epoch;
    if (identity->number == 0) {
        identity->number = ++router->last_number;
        identity->gateway = (struct gateway){router->agreement->identity.store_id,
                                             router->agreement->identity.incarnation};
    }
    relay->sent_epoch = router->agreement->map.epoch;
    if (relay->request.kind == REQUEST_RUN)
        relay->request.run.epoch = relay->sent_epoch;
}

static void forward(struct router *router, struct effects *effects, struct relay *relay, node_id to)
{
    struct buf bytes;
    // A late answer to an earlier try is not taken for one to this.
    relays_renew_id(&router->relays, relay);
    note_try(router, relay);
    buf_init(&bytes, MEMBER_MESSAGE_BYTES_MAX);
    IF_MADE_UP(relay->request.made_up = cluster_map_speaks(&router->agreement->map, LEVEL_MADE_UP);)
    request_encode(&bytes, &relay->request);
    struct message message = {.kind = MESSAGE_FORWARD,
                              .forward = {.id = relay->id, .request = buf_slice(&bytes)}};
    if (relay->request.identity.is_lookup)
        message =
            (struct message){.kind = MESSAGE_FORWARD_LOOKUP,
                             .forward_lookup = {.id = relay->id, .request = buf_slice(&bytes)}};
    agreement_send(router->agreement, effects, to, &message);
    buf_release(&bytes);
    relay_move(relay, RELAY_SENT);
    relay->sent_incarnation = cluster_map_node(&router->agreement->map, to)->incarnation;
    relay->sent_to = to;
    relay->was_holder_up = cluster_map_node(&router->agreement->map, to)->state == NODE_UP;
    relay->sent_sequence = effects->sequence;
    uint64_t again_us = request_is_write(&relay->request) ? WRITE_AGAIN_US : READ_AGAIN_US;
    // After a large write its primary is asked, which has to be before this node gives up.
    if (!request_is_write(&relay->request) || !relay_is_large(relay))
        again_us = cluster_map_paced_us(&router->agreement->map, again_us);
    // A new try discards the answer to this one, so that answer needs time to arrive.
    uint64_t trips_us =
        ANSWER_TRIPS * round_timer_trip_us(&router->agreement->rounds, &router->agreement->map);
    if (!request_is_write(&relay->request) && again_us < trips_us)
        again_us = trips_us;
    // With long leases too, the primary must be able to confirm a write before its deadline.
    if (relay->request.identity.number != 0 && again_us > WRITE_AGAIN_US)
        again_us = WRITE_AGAIN_US;
    relay->retry_us = router->now_us + again_us;
    router_look_again(router, effects, relay->retry_us);
}

void relay_wait_and_retry(struct router *router, struct effects *effects, struct relay *relay)
{
    relay_move(relay, RELAY_WAITING);
    relay->retry_us = router->now_us + RETRY_US;
    router_look_again(router, effects, relay->retry_us);
}

// The send queue to the primary is full. The request waits for as long as that queue makes
// progress.
static void wait_for_link(struct router *router, struct effects *effects, struct relay *relay,
                          node_id to)
{
    relay->heard_us = parcels_sent_us(effects->parcels, relay_store(router, to));
    relay_wait_and_retry(router, effects, relay);
}

static void try_on_this_node(struct router *router, struct effects *effects, struct relay *relay)
{
    relay_move(relay, RELAY_HERE);
    note_try(router, relay);
    strong_request(router->strong, effects, relay->id, &relay->request);
}

bool relay_is_for_primary(const struct request *request)
{
    return request_is_write(request) || request->kind == REQUEST_FEED;
}

bool router_awaits_map(const struct router *router)
{
    return router->agreement->releasing && router_cut_off_us(router) == 0;
}

static bool can_here(const struct router *router, const struct request *request)
{
    const struct strong *strong = router->strong;
    const struct map_keyspace *keyspace =
        cluster_map_keyspace(&router->agreement->map, request->keyspace);
    if (request->kind == REQUEST_READ && request->consistency == CONSISTENCY_LOCAL)
        return true;
    // Requests keep their order while the node renews its lease after a long turn.
    bool is_resuming =
        keyspace != NULL && strong_is_resuming(strong) && !request_kinds[request->kind].is_listing;
    if (!relay_is_for_primary(request))
        return strong_serves(strong, request->keyspace, request_slot(request)) ||
               (is_resuming &&
                node_set_has(map_keyspace_slot(keyspace, request_slot(request))->in_sync,
                             agreement_self(router->agreement)));
    // A node that has released its epoch queues writes for the next one, unless it is cut off.
    return keyspace != NULL && strong_takes_writes(strong) &&
           (agreement_serves(router->agreement) || router_awaits_map(router) || is_resuming) &&
           strong_is_primary(strong, request->keyspace, request_slot(request));
}

bool relay_needs_other_primary(const struct router *router, const struct relay *relay)
{
    const struct map_keyspace *keyspace =
        cluster_map_keyspace(&router->agreement->map, relay->request.keyspace);
    return relay->for_primary && keyspace != NULL &&
           !strong_is_primary(router->strong, relay->request.keyspace,
                              request_slot(&relay->request));
}

// Who else could answer: the primary of a write's slot, any live in-sync replica for the rest. What
// has expired by some clock is for the primary to say.
static node_id choose_other(struct router *router, const struct relay *relay,
                            const struct replica_set *set)
{
    node_set live = cluster_map_live(&router->agreement->map);
    if (relay_is_for_primary(&relay->request))
        return set->primary;
    node_set candidates = set->in_sync & live & ~node_bit(agreement_self(router->agreement));
    if (relay->for_primary && node_set_has(candidates, set->primary))
        return set->primary;
    if ((candidates & ~router->unreachable) != 0)
        candidates &= ~router->unreachable;
    if ((candidates & ~node_bit(relay->sent_to)) != 0)
        candidates &= ~node_bit(relay->sent_to);
    unsigned count = node_set_count(candidates);
    return count == 0 ? NODE_NONE
                      : node_set_nth(candidates, (unsigned)rng_below(&router->rng, count));
}

bool relay_may_be_applied(const struct relay *relay)
{
    return relay->request.identity.first_epoch != 0 || relay->sent_epoch != 0;
}

enum err relay_write_error(const struct relay *relay, enum err error)
{
    bool nothing_done = error == ERR_UNAVAILABLE || error == ERR_BUSY || error == ERR_TIMEOUT ||
                        error == ERR_CUT_OFF || error == ERR_RETRY || error == ERR_FULL ||
                        error == ERR_ILLEGAL;
    return nothing_done && relay_may_be_applied(relay) && relay->origin_peer == 0 ? ERR_UNKNOWN
                                                                                  : error;
}

// A node that is excluded for broken links does not expect a lost lease to come back soon.
static bool is_excluded(const struct router *router)
{
    return router->unreachable != 0 && !lease_is_held(&router->agreement->lease);
}

static bool is_cut_off(const struct router *router, const struct relay *relay)
{
    return (is_excluded(router) || router_cut_off_us(router) > 0) &&
           router->now_us >= relay->since_us + CUT_OFF_AFTER_US;
}

// After a pause or a partition, a node can regain its lease before the members report that they
// hear it again. Their reports count only after one lease period. A change of the voters can
// also renew the lease. That delay is skipped if the member is still silent and no connection to
// another member has recovered during the last lease period.
static bool is_known_unreachable(const struct router *router, const struct relay *relay,
                                 node_id member)
{
    uint64_t lease_us = router->agreement->map.lease_ms * UINT64_C(1000);
    bool stays_silent = node_set_has(router->unheard, member) &&
                        router->now_us >= router->recovered_us + lease_us &&
                        router->now_us >= relay->since_us + CUT_OFF_AFTER_US && RULE(KEEP_CONTACT);
    return node_set_has(router->unreachable, member) &&
           (stays_silent || router->now_us >= router->expired_us + lease_us);
}

bool router_takes_of_peers(const struct request *request)
{
    return request->kind == REQUEST_CHANGE && request->change->kind == CHANGE_OPTIMISTIC_CREATE;
}

bool relay_needs_no_lease(const struct router *router, const struct relay *relay)
{
    if (router->agreement->roams)
        return router_takes_of_peers(&relay->request);
    return router->hears_voters && relay->request.kind == REQUEST_CHANGE &&
           relay->request.change->kind == CHANGE_RECOVER;
}

void relay_try_change(struct router *router, struct effects *effects, struct relay *relay)
{
    bool has_lease =
        lease_is_held(&router->agreement->lease) || relay_needs_no_lease(router, relay);
    enum err refusal = next_map_check_change(&router->agreement->map, relay->request.change);
    bool is_decided =
        refusal != ERR_OK || next_map_satisfies(&router->agreement->map, relay->request.change);
    if (!has_lease && is_cut_off(router, relay)) {
        relay_finish_error(router, effects, relay, ERR_CUT_OFF);
    } else if (!has_lease || (is_decided && router_awaits_map(router))) {
        relay_wait_and_retry(router, effects, relay);
    } else if (is_decided) {
        relay_finish_error(router, effects, relay, refusal);
    } else {
        relay_move(relay, RELAY_CHANGE);
        router->changes_dirty = true;
    }
}

// Returns whether this is a write that has not begun, and must not begin now. A node that is about
// to stop holds its blocking commands until their connections close, because it might not deliver
// what they pop.
static bool is_held(const struct router *router, const struct relay *relay)
{
    bool is_exiting = router->is_stopping && router->now_us >= router->stop_us + STOP_GRACE_US;
    return (is_exiting || router->now_us < router->held_until_us ||
            relay_is_stopped_waiter(router, relay)) &&
           request_is_write(&relay->request) && relay->origin_peer == 0 &&
           !relay_may_be_applied(relay);
}

bool relay_allow_only_lookups(struct relay *relay)
{
    relay->request.identity.is_lookup =
        relay->origin_peer == 0 && relay->request.identity.number != 0;
    return relay->request.identity.is_lookup;
}

// A node that has handed over or is excluded gets no lease any more, but must still learn the
// outcomes of its clients' writes. A lookup executes nothing, so it needs no lease (rule 55). An
// excluded node may return, so it gives up its retries only for a write that the primary has.
static bool prepare_forward(const struct router *router, struct relay *relay, node_id to)
{
    bool has_handed_over = router->is_stopping && router->agreement->abstains;
    bool looks_up = has_handed_over ||
                    (relay->undecided_at == to && is_excluded(router) && is_cut_off(router, relay));
    return lease_is_held(&router->agreement->lease) ||
           (looks_up && relay_may_be_applied(relay) && relay_allow_only_lookups(relay));
}

// Handles a request whose slots no longer form one shard (rule 72). Returns false if it has had no
// effect, so that its client can divide it.
static bool adapt_to_shards(struct relay *relay, const struct map_keyspace *keyspace)
{
    if (relay->split == NULL) {
        if (slot_list_has_one_shard(request_slots(&relay->request), keyspace))
            return true;
        if (!relay_may_be_applied(relay) || !RULE(PROBE_SHARDS))
            return false;
        relay->split = split_write_new(&relay->request);
    }
    split_write_prepare(relay->split, keyspace, &relay->request);
    return true;
}

// Rule 91. A blocked command outlives primaries without running.
static void count_crash(const struct router *router, struct relay *relay)
{
    if (relay->state != RELAY_SENT || !relay->was_holder_up || request_wait_ms(&relay->request) > 0)
        return;
    const struct map_node *holder = cluster_map_node(&router->agreement->map, relay->sent_to);
    bool has_died = holder != NULL && (holder->incarnation != relay->sent_incarnation ||
                                       holder->down_reason == DOWN_SILENT);
    if (has_died && ++relay->crashes >= CRASHES_MAX)
        (void)relay_allow_only_lookups(relay);
}

void relay_try(struct router *router, struct effects *effects, struct relay *relay)
{
    const struct map_keyspace *keyspace =
        cluster_map_keyspace(&router->agreement->map, relay->request.keyspace);
    count_crash(router, relay);
    if (is_held(router, relay)) {
        relay_wait_and_retry(router, effects, relay);
        return;
    }
    if (relay->request.kind == REQUEST_CHANGE) {
        relay_try_change(router, effects, relay);
        return;
    }
    if (relay->origin_peer == 0 && keyspace != NULL && !adapt_to_shards(relay, keyspace)) {
        relay_finish_error(router, effects, relay, ERR_BUSY);
        return;
    }
    bool avoids_self = relay->avoids_self;
    relay->avoids_self = false;
    if (!avoids_self && can_here(router, &relay->request) &&
        !relay_needs_other_primary(router, relay)) {
        try_on_this_node(router, effects, relay);
        return;
    }
    if (relay->origin_peer != 0 || keyspace == NULL) {
        // A gateway that is ahead may know a keyspace that this node has yet to hear of.
        relay_finish_error(router, effects, relay,
                           relay->origin_peer != 0 ? ERR_RETRY : ERR_NOT_FOUND);
        return;
    }
    const struct replica_set *set = map_keyspace_slot(keyspace, request_slot(&relay->request));
    node_set live = cluster_map_live(&router->agreement->map);
    node_id self = agreement_self(router->agreement);
    node_id other = choose_other(router, relay, set);
    // By the newest map that this node knows nobody can answer; a newer one may be on its way.
    bool sure = router->now_us >= relay->since_us + UNAVAILABLE_AFTER_US;
    if ((set->in_sync & live) == 0 && sure &&
        relay_write_error(relay, ERR_UNAVAILABLE) != ERR_UNKNOWN)
        relay_finish(router, effects, relay,
                     &(struct reply){.error = ERR_UNAVAILABLE, .awaited = set->in_sync});
    else if ((is_cut_off(router, relay) || is_known_unreachable(router, relay, other)) &&
             relay_write_error(relay, ERR_CUT_OFF) != ERR_UNKNOWN)
        relay_finish_error(router, effects, relay, ERR_CUT_OFF);
    else if (other == NODE_NONE || other == self ||
             (node_set_has(router->unreachable, other) && !relay_may_be_applied(relay)) ||
             !prepare_forward(router, relay, other))
        relay_wait_and_retry(router, effects, relay);
    else if (relay_is_large(relay) && !relay_may_be_applied(relay) &&
             !parcels_have_room(effects->parcels, relay_store(router, other),
                                relay->request.value.length))
        wait_for_link(router, effects, relay, other);
    else
        forward(router, effects, relay, other);
}
