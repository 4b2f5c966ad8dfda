#include "core/node/relay_way.h"

#include "base/check.h"
#include "base/rule.h"
#include "core/map/next_map.h"
#include "core/node/split_write.h"
#include "model/request_codec.h"
#include "model/slot_list.h"

enum {
    RETRY_US = 10 * 1000,
    UNAVAILABLE_AFTER_US = 40 * 1000,
    CUT_OFF_AFTER_US = 100 * 1000,
    LEASELESS_AGE_MAX_US = 500 * 1000,
    ASTRAY_AGAIN_US = 250 * 1000,
    LEFT_AGAIN_US = 50 * 1000,
    STOP_GRACE_US = 1000 * 1000, // a stopping node begins writes for this long
    LOOK_US_MAX = 250 * 1000,    // all requests are looked at this often at least
    // The more commands are blocked, the more of them are checked together.
    LOOK_US_PER_RELAY = 200,
    BUSY_TURNS_MAX = 4, // a request waits for at most this many of the longest turns
    CHANGE_CUT_OFF_US = 2 * 1000 * 1000,
    CHANGE_AGE_MAX_US = 30 * 1000 * 1000,
    PEER_CHANGE_AGE_MAX_US = 8 * 1000 * 1000 // of a roaming peer, which may be away
};

void router_init(struct router *router, const struct agreement *agreement, struct strong *strong,
                 uint64_t seed)
{
    *router = (struct router){.agreement = agreement, .strong = strong};
    rng_init(&router->rng, seed);
    relays_init(&router->relays, rng_u64(&router->rng) >> 2);
}

void router_release(struct router *router)
{
    relays_release(&router->relays);
}

static void look_again(struct router *router, struct effects *effects, uint64_t at_us)
{
    if (at_us < router->look_us)
        router->look_us = at_us;
    effects_wake(effects, at_us);
}

// To be called at the start of each step.
static void look_at_time(struct router *router, uint64_t now_us)
{
    uint64_t held_until_us = router->agreement->lease.held_until_us;
    uint64_t held_us = held_until_us < now_us ? held_until_us : now_us;
    router->now_us = now_us;
    // A change of the voters can end a lease early, although no contact was lost.
    if (held_until_us > router->granted_us)
        router->granted_us = held_until_us;
    if (router->granted_us < now_us)
        router->expired_us = now_us;
    // A lease that is missing because this node or a voter is busy will come back.
    if (router->agreement->busy.any_turn_us > held_us)
        held_us = router->agreement->busy.any_turn_us;
    if (held_us > router->leased_us || router->leased_us == 0)
        router->leased_us = held_us > 0 ? held_us : now_us;
}

uint64_t router_cut_off_us(const struct router *router)
{
    // Without a lease for so long, this node does not just see voters change.
    uint64_t leaseless_us = router->now_us - router->leased_us;
    return leaseless_us >= cluster_map_paced_us(&router->agreement->map, LEASELESS_AGE_MAX_US)
               ? leaseless_us
               : 0;
}

// An answer to another node says what that one knows too.
static enum err error_for(const struct effects *effects, enum err error)
{
    IF_MADE_UP(error = error == ERR_NOT_FOUND ? ERR_MADE_UP : error;)
    return err_at_level(error, effects->level);
}

static void answer_origin(struct effects *effects, uint64_t origin_peer, uint64_t origin_id,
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

static void finish(struct router *router, struct effects *effects, struct relay *relay,
                   const struct reply *reply)
{
    const struct map_node *peer =
        cluster_map_node_of_store(&router->agreement->map, relay->origin_peer);
    answer_origin(effects, relay->origin_peer, relay->origin_id,
                  peer != NULL ? peer->incarnation : 0, reply);
    relays_remove(&router->relays, relay);
}

static void finish_error(struct router *router, struct effects *effects, struct relay *relay,
                         enum err error)
{
    finish(router, effects, relay, &(struct reply){.error = error});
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
    relay->sent_sequence = effects->sequence;
    uint64_t again_us = request_is_write(&relay->request) ? WRITE_AGAIN_US : READ_AGAIN_US;
    // After a large write its primary is asked, which has to be before this node gives up.
    if (!request_is_write(&relay->request) || !relay_is_large(relay))
        again_us = cluster_map_paced_us(&router->agreement->map, again_us);
    // With long leases too, the primary must be able to confirm a write before its deadline.
    if (relay->request.identity.number != 0 && again_us > WRITE_AGAIN_US)
        again_us = WRITE_AGAIN_US;
    relay->retry_us = router->now_us + again_us;
    look_again(router, effects, relay->retry_us);
}

static void wait_and_retry(struct router *router, struct effects *effects, struct relay *relay)
{
    relay_move(relay, RELAY_WAITING);
    relay->retry_us = router->now_us + RETRY_US;
    look_again(router, effects, relay->retry_us);
}

// The send queue to the primary is full. The request waits for as long as that queue makes
// progress.
static void wait_for_link(struct router *router, struct effects *effects, struct relay *relay,
                          node_id to)
{
    relay->heard_us = parcels_sent_us(effects->parcels, relay_store(router, to));
    wait_and_retry(router, effects, relay);
}

static void try_here(struct router *router, struct effects *effects, struct relay *relay)
{
    relay_move(relay, RELAY_HERE);
    note_try(router, relay);
    strong_request(router->strong, effects, relay->id, &relay->request);
}

static bool is_for_primary(const struct request *request)
{
    return request_is_write(request) || request->kind == REQUEST_FEED;
}

// Returns whether this node has released its epoch and expects the next map, which other nodes may
// already have.
static bool awaits_map(const struct router *router)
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
    if (!is_for_primary(request))
        return strong_serves(strong, request->keyspace, request_slot(request)) ||
               (is_resuming &&
                node_set_has(map_keyspace_slot(keyspace, request_slot(request))->in_sync,
                             agreement_self(router->agreement)));
    // A node that has released its epoch queues writes for the next one, unless it is cut off.
    return keyspace != NULL && strong_takes_writes(strong) &&
           (agreement_serves(router->agreement) || awaits_map(router) || is_resuming) &&
           strong_is_primary(strong, request->keyspace, request_slot(request));
}

// Returns whether this is a read that a replica could not serve, and another node is the primary.
static bool needs_other_primary(const struct router *router, const struct relay *relay)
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
    if (is_for_primary(&relay->request))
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

// Returns whether an attempt of this write may have taken effect.
static bool may_be_applied(const struct relay *relay)
{
    return relay->request.identity.first_epoch != 0 || relay->sent_epoch != 0;
}

// What a write is told when it was tried before, and this try came to nothing.
static enum err write_error(const struct relay *relay, enum err error)
{
    bool nothing_done = error == ERR_UNAVAILABLE || error == ERR_BUSY || error == ERR_TIMEOUT ||
                        error == ERR_CUT_OFF || error == ERR_RETRY || error == ERR_FULL ||
                        error == ERR_ILLEGAL;
    return nothing_done && may_be_applied(relay) && relay->origin_peer == 0 ? ERR_UNKNOWN : error;
}

static bool is_cut_off(const struct router *router, const struct relay *relay)
{
    // A node that is excluded for broken links does not expect a lost lease to come back soon.
    bool is_excluded = router->unreachable != 0 && !lease_is_held(&router->agreement->lease);
    return (is_excluded || router_cut_off_us(router) > 0) &&
           router->now_us >= relay->since_us + CUT_OFF_AFTER_US;
}

// After a pause or a partition, a node can regain its lease before the members report that they
// hear it again. Their reports count only after one lease period.
static bool is_known_unreachable(const struct router *router, node_id member)
{
    uint64_t lease_us = router->agreement->map.lease_ms * UINT64_C(1000);
    return node_set_has(router->unreachable, member) &&
           router->now_us >= router->expired_us + lease_us;
}

bool router_takes_of_peers(const struct request *request)
{
    return request->kind == REQUEST_CHANGE && request->change->kind == CHANGE_OPTIMISTIC_CREATE;
}

// The end of a drill needs no lease, only the voters: after a loss of power all others may wait for
// the very node that is failed, and then nobody has a lease.
static bool needs_no_lease(const struct router *router, const struct relay *relay)
{
    if (router->agreement->roams)
        return router_takes_of_peers(&relay->request);
    return router->hears_voters && relay->request.kind == REQUEST_CHANGE &&
           relay->request.change->kind == CHANGE_RECOVER;
}

// Nothing is wished for by a node that is cut off: the wish would come true when nobody expects it.
static void try_change(struct router *router, struct effects *effects, struct relay *relay)
{
    bool has_lease = lease_is_held(&router->agreement->lease) || needs_no_lease(router, relay);
    enum err refusal = next_map_check_change(&router->agreement->map, relay->request.change);
    bool is_decided =
        refusal != ERR_OK || next_map_satisfies(&router->agreement->map, relay->request.change);
    if (!has_lease && is_cut_off(router, relay)) {
        finish_error(router, effects, relay, ERR_CUT_OFF);
    } else if (!has_lease || (is_decided && awaits_map(router))) {
        wait_and_retry(router, effects, relay);
    } else if (is_decided) {
        finish_error(router, effects, relay, refusal);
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
           request_is_write(&relay->request) && relay->origin_peer == 0 && !may_be_applied(relay);
}

// Makes every further attempt of this node's write a lookup.
static bool allow_only_lookups(struct relay *relay)
{
    relay->request.identity.is_lookup =
        relay->origin_peer == 0 && relay->request.identity.number != 0;
    return relay->request.identity.is_lookup;
}

// A node that has handed over gets no lease any more, but must still learn the outcomes of its
// clients' writes. A lookup executes nothing, so it needs no lease (rule 55).
static bool prepare_forward(const struct router *router, struct relay *relay)
{
    return lease_is_held(&router->agreement->lease) ||
           (router->is_stopping && router->agreement->abstains && may_be_applied(relay) &&
            allow_only_lookups(relay));
}

// Handles a request whose slots no longer form one shard (rule 72). Returns false if it has had no
// effect, so that its client can divide it.
static bool adapt_to_shards(struct relay *relay, const struct map_keyspace *keyspace)
{
    if (relay->split == NULL) {
        if (slot_list_has_one_shard(request_slots(&relay->request), keyspace))
            return true;
        if (!may_be_applied(relay) || !RULE(PROBE_SHARDS))
            return false;
        relay->split = split_write_new(&relay->request);
    }
    split_write_prepare(relay->split, keyspace, &relay->request);
    return true;
}

static void try_relay(struct router *router, struct effects *effects, struct relay *relay)
{
    const struct map_keyspace *keyspace =
        cluster_map_keyspace(&router->agreement->map, relay->request.keyspace);
    if (is_held(router, relay)) {
        wait_and_retry(router, effects, relay);
        return;
    }
    if (relay->request.kind == REQUEST_CHANGE) {
        try_change(router, effects, relay);
        return;
    }
    if (relay->origin_peer == 0 && keyspace != NULL && !adapt_to_shards(relay, keyspace)) {
        finish_error(router, effects, relay, ERR_BUSY);
        return;
    }
    bool avoids_self = relay->avoids_self;
    relay->avoids_self = false;
    if (!avoids_self && can_here(router, &relay->request) && !needs_other_primary(router, relay)) {
        try_here(router, effects, relay);
        return;
    }
    if (relay->origin_peer != 0 || keyspace == NULL) {
        // A gateway that is ahead may know a keyspace that this node has yet to hear of.
        finish_error(router, effects, relay, relay->origin_peer != 0 ? ERR_RETRY : ERR_NOT_FOUND);
        return;
    }
    const struct replica_set *set = map_keyspace_slot(keyspace, request_slot(&relay->request));
    node_set live = cluster_map_live(&router->agreement->map);
    node_id self = agreement_self(router->agreement);
    node_id other = choose_other(router, relay, set);
    // By the newest map that this node knows nobody can answer; a newer one may be on its way.
    bool sure = router->now_us >= relay->since_us + UNAVAILABLE_AFTER_US;
    if ((set->in_sync & live) == 0 && sure && write_error(relay, ERR_UNAVAILABLE) != ERR_UNKNOWN)
        finish(router, effects, relay,
               &(struct reply){.error = ERR_UNAVAILABLE, .awaited = set->in_sync});
    else if ((is_cut_off(router, relay) || is_known_unreachable(router, other)) &&
             write_error(relay, ERR_CUT_OFF) != ERR_UNKNOWN)
        finish_error(router, effects, relay, ERR_CUT_OFF);
    else if (other == NODE_NONE || other == self ||
             (node_set_has(router->unreachable, other) && !may_be_applied(relay)) ||
             !prepare_forward(router, relay))
        wait_and_retry(router, effects, relay);
    else if (relay_is_large(relay) && !may_be_applied(relay) &&
             !parcels_have_room(effects->parcels, relay_store(router, other),
                                relay->request.value.length))
        wait_for_link(router, effects, relay, other);
    else
        forward(router, effects, relay, other);
}

static bool is_busy(const struct router *router)
{
    return router->relays.by_id.count >= RELAYS_MAX;
}

static void begin_change(struct router *router, struct effects *effects, uint64_t handle,
                         const struct request *request)
{
    const struct cluster_map *map = &router->agreement->map;
    struct change change = *request->change;
    const struct map_node *node = cluster_map_node(map, change.node);
    enum err error = next_map_check_change(map, &change);
    if (error != ERR_OK && !awaits_map(router)) {
        effects_reply(effects, handle, &(struct reply){.error = error});
        return;
    }
    // A later node may get the same number: that one is not meant.
    change.store_id = node != NULL ? node->store_id : 0;
    const struct request wish = {.kind = REQUEST_CHANGE, .change = &change};
    try_change(router, effects, relays_add(&router->relays, router->now_us, 0, handle, &wish));
}

bool router_read_now(struct router *router, uint64_t now_us, const struct request *request,
                     struct reply *reply)
{
    look_at_time(router, now_us);
    return request->kind == REQUEST_READ && router->agreement->map.epoch > 0 && !is_busy(router) &&
           request_check(request) == ERR_OK && strong_read_now(router->strong, request, reply);
}

void router_request(struct router *router, struct effects *effects, uint64_t handle,
                    const struct request *request)
{
    struct reply reply = {.error = request_check(request)};
    look_at_time(router, effects->now_us);
    if (reply.error == ERR_OK && router->agreement->map.epoch == 0)
        reply.error = ERR_UNAVAILABLE;
    if (reply.error == ERR_OK &&
        !cluster_map_speaks(&router->agreement->map, request_level(request)))
        reply.error = ERR_NOT_YET;
    if (reply.error == ERR_OK && is_busy(router))
        reply.error = ERR_BUSY;
    if (reply.error != ERR_OK) {
        effects_reply(effects, handle, &reply);
    } else if (request->kind == REQUEST_CHANGE) {
        begin_change(router, effects, handle, request);
    } else if (strong_read_now(router->strong, request, &reply)) {
        effects_reply(effects, handle, &reply);
    } else {
        try_relay(router, effects, relays_add(&router->relays, router->now_us, 0, handle, request));
    }
}

// An earlier try of the same write is still here: its answer will be the answer to this one.
static bool answers_anew(struct router *router, uint64_t id, const struct request *request)
{
    struct relay *relay = relays_find_write(&router->relays, &request->identity);
    if (relay == NULL || !slice_equal(request_slots(&relay->request), request_slots(request)))
        return false;
    relays_set_origin_id(&router->relays, relay, id);
    return true;
}

static void on_forward(struct router *router, struct effects *effects, uint64_t peer,
                       const struct message *message)
{
    bool is_lookup = message->kind == MESSAGE_FORWARD_LOOKUP;
    uint64_t id = is_lookup ? message->forward_lookup.id : message->forward.id;
    uint64_t to_incarnation = message->from_incarnation;
    struct request request;
    struct reply reply;
    look_at_time(router, effects->now_us);
    if (request_decode(is_lookup ? message->forward_lookup.request : message->forward.request,
                       &request) != ERR_OK)
        return;
    request.identity.gateway = (struct gateway){peer, to_incarnation};
    request.identity.is_lookup = is_lookup;
    if (request.kind == REQUEST_RUN)
        request.run.epoch = message->epoch;
    if (request_is_write(&request) && message->epoch != router->agreement->map.epoch) {
        reply = (struct reply){.error = ERR_RETRY};
        answer_origin(effects, peer, id, to_incarnation, &reply);
        return;
    }
    if (request_is_write(&request) && request.identity.first_epoch != 0 &&
        answers_anew(router, id, &request)) {
        // While large batches are in transit, the gateway should extend the request's deadline.
        struct message state = {.kind = MESSAGE_FORWARD_STATE,
                                .forward_state = {.id = id, .here = true}};
        if (effects->parcels != NULL &&
            router->now_us < effects->parcels->moved_us + WRITE_AGAIN_US)
            effects_send(effects, peer, to_incarnation, &state);
        return;
    }
    if (strong_read_now(router->strong, &request, &reply)) {
        answer_origin(effects, peer, id, to_incarnation, &reply);
    } else if (is_busy(router)) {
        reply = (struct reply){.error = ERR_BUSY};
        answer_origin(effects, peer, id, to_incarnation, &reply);
    } else {
        try_relay(router, effects, relays_add(&router->relays, router->now_us, peer, id, &request));
    }
}

// Adds a page to what a listing has; true when the listing goes on.
static bool take_page(struct relay *relay, const struct reply *page)
{
    struct cursor in = cursor_of(page->entries);
    struct list_entry entry;
    uint32_t count = 0;
    while (list_entry_next(&in, &entry))
        count++;
    buf_append_slice(&relay->entries, page->entries);
    buf_clear(&relay->cursor_key);
    buf_append_slice(&relay->cursor_key, page->cursor.key);
    relay->request.list.cursor =
        (struct list_cursor){.slot = page->cursor.slot, .key = buf_slice(&relay->cursor_key)};
    relay->request.list.limit -=
        count < relay->request.list.limit ? count : relay->request.list.limit;
    return page->cursor.slot < SLOTS && relay->request.list.limit > 0 &&
           relay->entries.length < LIST_BYTES_MAX / 2;
}

static void on_page(struct router *router, struct effects *effects, struct relay *relay,
                    const struct reply *page, bool was_here)
{
    if (relay->origin_peer != 0) {
        finish(router, effects, relay, page);
    } else if (take_page(relay, page)) {
        // A page that ends inside a slot has used up a step's budget, so the event loop runs first.
        relay->since_us = router->now_us;
        if (was_here && relay->request.list.cursor.key.length > 0) {
            relay->retry_us = router->now_us;
            look_again(router, effects, relay->retry_us);
        } else {
            try_relay(router, effects, relay);
        }
    } else {
        struct reply whole = {.entries = buf_slice(&relay->entries),
                              .cursor = relay->request.list.cursor};
        finish(router, effects, relay, &whole);
    }
}

// The primary has data for a blocking command, and asks whether its client still waits (rule 55).
static void confirm(struct router *router, struct effects *effects, struct relay *relay)
{
    relay->since_us = router->now_us;
    try_relay(router, effects, relay);
}

static void on_probe_answer(struct router *router, struct effects *effects, struct relay *relay,
                            const struct reply *answer)
{
    enum split_outcome outcome = split_write_on_answer(relay->split, answer);
    struct reply reply = split_write_reply(relay->split);
    switch (outcome) {
    case SPLIT_PENDING:
        relay->retry_us = router->now_us;
        look_again(router, effects, relay->retry_us);
        break;
    case SPLIT_APPLIED:
        finish(router, effects, relay, &reply);
        break;
    case SPLIT_NOT_APPLIED:
        finish_error(router, effects, relay, relay->demand == DEMAND_RESULT ? ERR_BUSY : ERR_RETRY);
        break;
    case SPLIT_PARTLY_APPLIED:
        finish_error(router, effects, relay, ERR_UNKNOWN);
        break;
    }
}

static void on_reply(struct router *router, struct effects *effects, struct relay *relay,
                     const struct reply *reply)
{
    bool again = reply->error == ERR_RETRY || reply->error == ERR_UNDECIDED ||
                 (reply->error == ERR_TIMEOUT && relay_is_stopped_waiter(router, relay) &&
                  relay->demand == DEMAND_RESULT);
    if (reply->error != ERR_UNDECIDED)
        relay->sent_epoch = 0; // this try ends with an answer
    bool is_refused_read = reply->error == ERR_RETRY && !request_is_write(&relay->request) &&
                           relay->request.kind != REQUEST_LIST;
    bool was_here = relay->state == RELAY_HERE;
    bool was_local_replica = was_here && !relay->for_primary;
    bool has_not_run =
        reply->error == ERR_RETRY || reply->error == ERR_CONFIRM || reply->error == ERR_TIMEOUT;
    relay_move(relay, RELAY_WAITING);
    // If the primary refuses a read too, it may be repairing its copy, and any replica is tried.
    if (is_refused_read)
        relay->for_primary = was_here || !relay_is_at_primary(router, relay);
    relay->avoids_self = reply->error == ERR_RETRY && was_here &&
                         !is_for_primary(&relay->request) &&
                         strong_is_repairing(router->strong, relay->request.keyspace);
    // The time for which a command was blocked on this node does not count against its deadline.
    if (again && was_here && request_wait_ms(&relay->request) > 0)
        relay->heard_us = router->now_us;
    if (relay->origin_peer == 0 && (relay->avoids_self || (is_refused_read && was_local_replica &&
                                                           needs_other_primary(router, relay))))
        try_relay(router, effects, relay);
    else if (relay->split != NULL && (reply->error == ERR_OK || reply->error == ERR_NOT_FOUND))
        on_probe_answer(router, effects, relay, reply);
    else if (has_not_run && relay->demand != DEMAND_RESULT && !may_be_applied(relay))
        finish_error(router, effects, relay,
                     relay->demand == DEMAND_OUTDATED ? ERR_RETRY : ERR_TIMEOUT);
    else if (reply->error == ERR_CONFIRM && relay->origin_peer == 0)
        confirm(router, effects, relay);
    else if (again && relay->origin_peer == 0)
        wait_and_retry(router, effects, relay);
    else if (reply->error == ERR_OK && relay->request.kind == REQUEST_LIST)
        on_page(router, effects, relay, reply, was_here);
    else if (request_is_write(&relay->request) && write_error(relay, reply->error) != reply->error)
        finish_error(router, effects, relay, ERR_UNKNOWN);
    else
        finish(router, effects, relay, reply);
}

void router_answer(void *context, struct effects *effects, uint64_t handle,
                   const struct reply *reply)
{
    struct router *router = context;
    struct relay *relay = relays_find(&router->relays, handle);
    if (relay != NULL && relay->state == RELAY_HERE)
        on_reply(router, effects, relay, reply);
}

static void on_answer(struct router *router, struct effects *effects,
                      const struct message_answer *answer)
{
    struct reply reply;
    struct relay *relay = relays_find(&router->relays, answer->id);
    look_at_time(router, effects->now_us);
    if (relay == NULL || relay->state != RELAY_SENT ||
        reply_decode(answer->reply, &reply) != ERR_OK)
        return;
    IF_MADE_UP(reply.error = reply.error == ERR_MADE_UP ? ERR_NOT_FOUND : reply.error;)
    on_reply(router, effects, relay, &reply);
}

static enum err age_error(const struct relay *relay)
{
    if (relay->state == RELAY_CHANGE)
        return ERR_UNKNOWN;
    if (!request_is_write(&relay->request))
        return ERR_TIMEOUT;
    if (relay->origin_peer != 0)
        return relay->state == RELAY_HERE ? ERR_UNKNOWN : ERR_UNAVAILABLE;
    return write_error(relay, ERR_UNAVAILABLE);
}

static void cancel(struct router *router, struct effects *effects, struct relay *relay)
{
    if (relay->demand == DEMAND_RESULT)
        relay->demand = DEMAND_CANCELLED;
    (void)allow_only_lookups(relay);
    if (relay->request.kind == REQUEST_RUN)
        relay->request.run.wait_ms = 0;
    if (relay->state == RELAY_SENT)
        relay_recall(router, effects, relay);
    else if (relay->state == RELAY_HERE ? strong_withdraw(router->strong, relay->id)
                                        : !may_be_applied(relay))
        on_reply(router, effects, relay, &(struct reply){.error = ERR_TIMEOUT});
}

// A request that is still waiting to run on this node is withdrawn, so its outcome is known.
static void give_up(struct router *router, struct effects *effects, struct relay *relay)
{
    if (relay->state == RELAY_HERE && strong_withdraw(router->strong, relay->id)) {
        relay_move(relay, RELAY_WAITING);
        relay->sent_epoch = 0;
    }
    finish_error(router, effects, relay, age_error(relay));
}

// Without a lease, the request is not tried again either. Its client may continue on another node,
// and a retry after this node's return could overwrite that client's newer writes.
void router_cancel(struct router *router, struct effects *effects, uint64_t tag)
{
    struct relay *relay = relays_find_origin(&router->relays, 0, tag);
    look_at_time(router, effects->now_us);
    // A lease that is only missing for a long turn does not make the client's outcome unknown.
    if (relay != NULL &&
        (lease_is_held(&router->agreement->lease) || strong_is_resuming(router->strong)))
        cancel(router, effects, relay);
    else if (relay != NULL)
        give_up(router, effects, relay);
}

static void on_forward_cancel(struct router *router, struct effects *effects, uint64_t peer,
                              const struct message_forward_cancel *message)
{
    struct relay *relay = relays_find_origin(&router->relays, peer, message->id);
    look_at_time(router, effects->now_us);
    if (relay != NULL)
        cancel(router, effects, relay);
}

void router_stop(struct router *router, struct effects *effects)
{
    struct list *next;
    look_at_time(router, effects->now_us);
    router->is_stopping = true;
    router->stop_us = effects->now_us;
    for (struct list *link = router->relays.all.next; link != &router->relays.all; link = next) {
        struct relay *relay = LIST_ITEM(link, struct relay, link);
        next = link->next;
        if (!relay_is_stopped_waiter(router, relay))
            continue;
        if (relay->state == RELAY_SENT)
            relay_recall(router, effects, relay);
        else if (relay->state == RELAY_HERE && strong_withdraw(router->strong, relay->id))
            on_reply(router, effects, relay, &(struct reply){.error = ERR_TIMEOUT});
    }
}

// Tells a replica which of this process's writes are still open, so that it can remove the receipts
// of all others.
static void report_open(const struct router *router, struct effects *effects, node_id to)
{
    struct buf numbers;
    buf_init(&numbers, MESSAGE_BYTES_MAX);
    for (const struct list *link = router->relays.all.next; link != &router->relays.all;
         link = link->next) {
        const struct relay *relay = LIST_ITEM(link, const struct relay, link);
        if (relay->origin_peer == 0 && relay->request.identity.number != 0)
            buf_append_varint(&numbers, relay->request.identity.number);
    }
    struct message message = {
        .kind = MESSAGE_REQUESTS_OPEN,
        .requests_open = {.highest = router->last_number, .numbers = buf_slice(&numbers)}};
    agreement_send(router->agreement, effects, to, &message);
    buf_release(&numbers);
}

static void on_forward_ask(struct router *router, struct effects *effects, uint64_t peer,
                           const struct message *message)
{
    uint64_t id = message->forward_ask.id;
    struct message state = {
        .kind = MESSAGE_FORWARD_STATE,
        .forward_state = {.id = id, .here = relays_find_origin(&router->relays, peer, id) != NULL}};
    effects_send(effects, peer, message->from_incarnation, &state);
}

static void on_forward_state(struct router *router, struct effects *effects,
                             const struct message_forward_state *state)
{
    struct relay *relay = relays_find(&router->relays, state->id);
    router->now_us = effects->now_us;
    if (relay == NULL || relay->state != RELAY_SENT)
        return;
    if (state->here)
        relay->heard_us = effects->now_us;
    else
        try_relay(router, effects, relay);
}

void router_on_message(struct router *router, struct effects *effects, const struct map_node *from,
                       const struct message *message)
{
    uint64_t peer = from->store_id;
    switch (message->kind) {
    case MESSAGE_FORWARD:
    case MESSAGE_FORWARD_LOOKUP:
        on_forward(router, effects, peer, message);
        break;
    case MESSAGE_ANSWER:
        on_answer(router, effects, &message->answer);
        break;
    case MESSAGE_FORWARD_ASK:
        on_forward_ask(router, effects, peer, message);
        break;
    case MESSAGE_FORWARD_STATE:
        on_forward_state(router, effects, &message->forward_state);
        break;
    case MESSAGE_FORWARD_CANCEL:
        on_forward_cancel(router, effects, peer, &message->forward_cancel);
        break;
    case MESSAGE_REQUESTS_ASK:
        report_open(router, effects, from->id);
        break;
    default:
        CHECK(message->kind == MESSAGE_REQUESTS_OPEN);
        strong_on_open_requests(router->strong, effects,
                                (struct gateway){peer, message->from_incarnation},
                                &message->requests_open);
    }
}

// By the newest map, whoever has the write is not the primary. One that runs says what became of
// it, and that is worth a moment: without its word the next primary may not know.
static void hasten_astray(const struct router *router, struct relay *relay)
{
    const struct cluster_map *map = &router->agreement->map;
    const struct map_keyspace *keyspace = cluster_map_keyspace(map, relay->request.keyspace);
    const struct map_node *holder = cluster_map_node(map, relay->sent_to);
    if (relay->state != RELAY_SENT || !request_is_write(&relay->request) || keyspace == NULL ||
        relay_is_at_primary(router, relay))
        return;
    bool runs = holder != NULL && holder->state != NODE_DOWN &&
                holder->incarnation == relay->sent_incarnation;
    // One that is down may have left in good order, and its answer may be on its way.
    uint64_t again_us = router->now_us + (runs ? ASTRAY_AGAIN_US : LEFT_AGAIN_US);
    if (holder != NULL && holder->down_reason == DOWN_SILENT)
        again_us = router->now_us; // a crashed or unreachable node sends no answer
    if (again_us < relay->retry_us)
        relay->retry_us = again_us;
}

static uint64_t deadline_us(const struct router *router, const struct effects *effects,
                            const struct relay *relay)
{
    const struct agreement *agreement = router->agreement;
    uint64_t age_max_us = relay->request.kind != REQUEST_CHANGE ? RELAY_AGE_MAX_US
                          : agreement->roams                    ? PEER_CHANGE_AGE_MAX_US
                                                                : CHANGE_AGE_MAX_US;
    // A blocked command's time counts from the end of its wait, or from the primary's last sign of
    // having it.
    uint64_t since_us = relay->wait_end_us > relay->since_us ? relay->wait_end_us : relay->since_us;
    if (relay->state != RELAY_HERE && relay->heard_us < since_us)
        since_us = relay->heard_us > relay->since_us ? relay->heard_us : relay->since_us;
    uint64_t due_us =
        parcels_deadline_us(since_us, age_max_us, relay_moved_us(router, effects, relay));
    // Any member can delay a request: as its primary, as a replica or as a voter (rule 56).
    uint64_t excused_us = busy_excuse_us(since_us, agreement->busy.any_delay_us,
                                         BUSY_TURNS_MAX * busy_turn_max_us(&agreement->map));
    return excused_us + age_max_us > due_us ? excused_us + age_max_us : due_us;
}

static uint64_t next_look_us(const struct router *router, const struct relay *relay,
                             uint64_t due_us, uint64_t soonest_us)
{
    uint64_t at_us = relay->retry_us > router->now_us ? relay->retry_us : due_us;
    return at_us < soonest_us && relay->state == RELAY_SENT && request_wait_ms(&relay->request) > 0
               ? soonest_us
               : at_us;
}

// Looks at every relay; those that have an answer now are gone afterwards.
static void look_at_all(struct router *router, struct effects *effects, bool new_map)
{
    struct list all;
    struct list *link;
    list_init(&all);
    list_move_all(&all, &router->relays.all);
    uint64_t soonest_us = router->now_us + router->relays.by_id.count * LOOK_US_PER_RELAY;
    router->look_us = router->now_us + LOOK_US_MAX;
    while ((link = list_take_first(&all)) != NULL) {
        struct relay *relay = LIST_ITEM(link, struct relay, link);
        list_append(&router->relays.all, &relay->link);
        bool change = relay->request.kind == REQUEST_CHANGE;
        const struct change *wished = change ? relay->request.change : NULL;
        enum err refused =
            change && new_map ? next_map_check_change(&router->agreement->map, wished) : ERR_OK;
        uint64_t due_us = deadline_us(router, effects, relay);
        bool hopeless = relay->state == RELAY_CHANGE && !needs_no_lease(router, relay) &&
                        router_cut_off_us(router) >= CHANGE_CUT_OFF_US;
        if (new_map)
            hasten_astray(router, relay);
        relay->for_primary &= !new_map;
        bool again =
            (relay->state == RELAY_WAITING && (new_map || router->now_us >= relay->retry_us)) ||
            (relay->state == RELAY_SENT && router->now_us >= relay->retry_us);
        // A map that refuses a change can have made it only if the change was proposed.
        if (change && new_map && (refused == ERR_OK || relay->state == RELAY_CHANGE) &&
            next_map_satisfies(&router->agreement->map, wished))
            finish_error(router, effects, relay, ERR_OK);
        else if (refused != ERR_OK)
            finish_error(router, effects, relay, refused);
        else if (hopeless || router->now_us >= due_us)
            give_up(router, effects, relay);
        else if (again && effects_over_budget(effects))
            look_again(router, effects, router->now_us);
        else if (again && !relay_is_patient(router, effects, relay))
            try_relay(router, effects, relay);
        else
            look_again(router, effects, next_look_us(router, relay, due_us, soonest_us));
    }
}

void router_on_map(struct router *router, struct effects *effects)
{
    look_at_time(router, effects->now_us);
    look_at_all(router, effects, true);
}

void router_tick(struct router *router, struct effects *effects)
{
    look_at_time(router, effects->now_us);
    if (router->now_us >= router->look_us)
        look_at_all(router, effects, false);
    else if (!list_empty(&router->relays.all))
        effects_wake(effects, router->look_us);
}

void router_on_woken(struct router *router, struct effects *effects)
{
    struct list *next;
    look_at_time(router, effects->now_us);
    strong_give_back(router->strong, effects);
    for (struct list *link = router->relays.all.next; link != &router->relays.all; link = next) {
        struct relay *relay = LIST_ITEM(link, struct relay, link);
        next = link->next;
        relay->since_us = router->now_us; // the pause does not count against the deadline
        // What is still here was ordered before, and is on its way to a commit; what came from
        // another gateway is that one's to answer for.
        if (relay->state == RELAY_HERE || relay->origin_peer != 0)
            continue;
        bool may_be_done =
            relay->state == RELAY_CHANGE || write_error(relay, ERR_RETRY) != ERR_RETRY;
        if (may_be_done && !relay_is_large(relay) && allow_only_lookups(relay)) {
            relay->demand = DEMAND_OUTDATED;
            cancel(router, effects, relay);
        } else {
            finish_error(router, effects, relay, may_be_done ? ERR_UNKNOWN : ERR_RETRY);
        }
    }
}

bool router_has_open_writes(const struct router *router)
{
    for (const struct list *link = router->relays.all.next; link != &router->relays.all;
         link = link->next) {
        const struct relay *relay = LIST_ITEM(link, const struct relay, link);
        if (relay->origin_peer == 0 && request_is_write(&relay->request) && may_be_applied(relay))
            return true;
    }
    return false;
}

bool router_may_exit(const struct router *router, uint64_t now_us)
{
    const struct agreement *agreement = router->agreement;
    uint64_t grace_end_us = router->stop_us + STOP_GRACE_US;
    if (now_us < grace_end_us)
        return false;
    uint64_t excused_us = busy_excuse_us(grace_end_us, agreement->busy.any_delay_us,
                                         busy_turn_max_us(&agreement->map));
    return !router_has_open_writes(router) || router_cut_off_us(router) > 0 ||
           now_us >= excused_us + RELAY_AGE_MAX_US || !RULE(FINISH_WRITES);
}

void router_wants(const struct router *router, struct wants *out)
{
    if (router->relays.change_count == 0)
        return;
    for (const struct list *link = router->relays.all.next; link != &router->relays.all;
         link = link->next) {
        const struct relay *relay = LIST_ITEM(link, const struct relay, link);
        if (relay->state == RELAY_CHANGE)
            wants_add_change(out, relay->request.change);
    }
}
