#include "core/node/routing/relay_way.h"

uint64_t relay_store(const struct router *router, node_id id)
{
    const struct map_node *node = cluster_map_node(&router->agreement->map, id);
    return node != NULL ? node->store_id : PEER_SEED;
}

bool relay_is_large(const struct relay *relay)
{
    return relay->request.value.length >= PARCEL_BYTES_MIN;
}

uint64_t relay_moved_us(const struct router *router, const struct effects *effects,
                        const struct relay *relay)
{
    uint64_t store_id = relay_store(router, relay->sent_to);
    uint64_t moved_us = relay->heard_us;
    if (effects->parcels == NULL)
        return moved_us;
    // Replication batches commit in order, so even a small request can wait behind a large one. Any
    // progress of a large transfer therefore counts as progress for this request.
    if (relay->state == RELAY_HERE)
        moved_us = effects->parcels->moved_us;
    else if (relay->state == RELAY_SENT && relay_is_large(relay) &&
             parcels_sent_us(effects->parcels, store_id) > moved_us)
        moved_us = parcels_sent_us(effects->parcels, store_id);
    else if (relay->state == RELAY_SENT && !request_is_write(&relay->request))
        moved_us = parcels_heard_us(effects->parcels, store_id);
    return moved_us;
}

bool relay_is_at_primary(const struct router *router, const struct relay *relay)
{
    const struct cluster_map *map = &router->agreement->map;
    const struct map_keyspace *keyspace = cluster_map_keyspace(map, relay->request.keyspace);
    const struct map_node *holder = cluster_map_node(map, relay->sent_to);
    return keyspace != NULL && holder != NULL && holder->incarnation == relay->sent_incarnation &&
           map_keyspace_slot(keyspace, request_slot(&relay->request))->primary == relay->sent_to;
}

void relay_recall(const struct router *router, struct effects *effects, const struct relay *relay)
{
    struct message message = {.kind = MESSAGE_FORWARD_CANCEL, .forward_cancel = {.id = relay->id}};
    agreement_send(router->agreement, effects, relay->sent_to, &message);
}

bool relay_is_stopped_waiter(const struct router *router, const struct relay *relay)
{
    return router->is_stopping && relay->origin_peer == 0 && request_wait_ms(&relay->request) > 0;
}

// The more clients are blocked, the less often each one's command is checked.
static uint64_t ask_interval_us(const struct router *router, const struct relay *relay)
{
    enum { US_PER_RELAY = 400, INTERVAL_US_MAX = 3 * WRITE_AGAIN_US };
    uint64_t interval_us = WRITE_AGAIN_US;
    if (request_wait_ms(&relay->request) > 0)
        interval_us += router->relays.by_id.count * US_PER_RELAY;
    return interval_us < INTERVAL_US_MAX ? interval_us : INTERVAL_US_MAX;
}

bool relay_is_patient(const struct router *router, struct effects *effects, struct relay *relay)
{
    const struct cluster_map *map = &router->agreement->map;
    const struct map_keyspace *keyspace = cluster_map_keyspace(map, relay->request.keyspace);
    if (relay->state != RELAY_SENT || keyspace == NULL)
        return false;
    // A read that is sent to another node could make that one busy too, and a busy node answers no
    // questions about a write.
    const struct busy_members *busy = &router->agreement->busy;
    bool is_write = request_is_write(&relay->request);
    if (router->now_us <
        (is_write ? busy->turn_us : busy->delay_us)[relay->sent_to] + READ_AGAIN_US) {
        relay->retry_us = router->now_us + READ_AGAIN_US;
        return true;
    }
    if (!is_write) {
        relay->retry_us = relay_moved_us(router, effects, relay) + READ_AGAIN_US;
        return router->now_us < relay->retry_us;
    }
    if ((!relay_is_large(relay) && relay->request.identity.number == 0) ||
        !relay_is_at_primary(router, relay))
        return false;
    relay->retry_us = router->now_us + ask_interval_us(router, relay);
    if (relay->demand != DEMAND_RESULT || relay_is_stopped_waiter(router, relay))
        relay_recall(router, effects, relay);
    // Ask the primary whether the write has arrived, unless it is still being transferred. A small
    // write never is, because it does not queue behind large messages.
    if (!relay_is_large(relay) ||
        !parcels_has(effects->parcels, relay_store(router, relay->sent_to), relay->sent_sequence)) {
        struct message message = {.kind = MESSAGE_FORWARD_ASK, .forward_ask = {.id = relay->id}};
        agreement_send(router->agreement, effects, relay->sent_to, &message);
    }
    return true;
}
