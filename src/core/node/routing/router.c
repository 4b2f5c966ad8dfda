#include "core/node/routing/relay_deadline.h"

#include "base/check.h"
#include "core/map/next_map.h"
#include "model/request_codec.h"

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
    if (error != ERR_OK && !router_awaits_map(router)) {
        effects_reply(effects, handle, &(struct reply){.error = error});
        return;
    }
    // A later node may get the same number: that one is not meant.
    change.store_id = node != NULL ? node->store_id : 0;
    const struct request wish = {.kind = REQUEST_CHANGE, .change = &change};
    relay_try_change(router, effects,
                     relays_add(&router->relays, router->now_us, 0, handle, &wish));
}

bool router_read_now(struct router *router, uint64_t now_us, const struct request *request,
                     struct reply *reply)
{
    router_look_at_time(router, now_us);
    return request->kind == REQUEST_READ && router->agreement->map.epoch > 0 && !is_busy(router) &&
           request_check(request) == ERR_OK && strong_read_now(router->strong, request, reply);
}

void router_request(struct router *router, struct effects *effects, uint64_t handle,
                    const struct request *request)
{
    struct reply reply = {.error = request_check(request)};
    router_look_at_time(router, effects->now_us);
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
        relay_try(router, effects, relays_add(&router->relays, router->now_us, 0, handle, request));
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
    router_look_at_time(router, effects->now_us);
    if (request_decode(is_lookup ? message->forward_lookup.request : message->forward.request,
                       &request) != ERR_OK)
        return;
    request.identity.gateway = (struct gateway){peer, to_incarnation};
    request.identity.is_lookup = is_lookup;
    if (request.kind == REQUEST_RUN)
        request.run.epoch = message->epoch;
    if (request_is_write(&request) && message->epoch != router->agreement->map.epoch) {
        reply = (struct reply){.error = ERR_RETRY};
        relay_answer_origin(effects, peer, id, to_incarnation, &reply);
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
        relay_answer_origin(effects, peer, id, to_incarnation, &reply);
    } else if (is_busy(router)) {
        reply = (struct reply){.error = ERR_BUSY};
        relay_answer_origin(effects, peer, id, to_incarnation, &reply);
    } else {
        relay_try(router, effects, relays_add(&router->relays, router->now_us, peer, id, &request));
    }
}

static void on_forward_cancel(struct router *router, struct effects *effects, uint64_t peer,
                              const struct message_forward_cancel *message)
{
    struct relay *relay = relays_find_origin(&router->relays, peer, message->id);
    router_look_at_time(router, effects->now_us);
    if (relay != NULL)
        relay_cancel(router, effects, relay);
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
    // This message would overtake a large answer, which the gateway would then ask for again.
    bool is_here = relays_find_origin(&router->relays, peer, id) != NULL ||
                   parcels_has_kind(effects->parcels, peer, MESSAGE_ANSWER);
    struct message state = {.kind = MESSAGE_FORWARD_STATE,
                            .forward_state = {.id = id, .here = is_here}};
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
        relay_try(router, effects, relay);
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
        router_on_answer(router, effects, &message->answer);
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
