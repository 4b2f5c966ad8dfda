#include "core/node/routing/relay_deadline.h"

#include "base/rule.h"
#include "core/map/next_map.h"

enum {
    ASTRAY_AGAIN_US = 250 * 1000,
    LEFT_AGAIN_US = 50 * 1000,
    LOOK_US_MAX = 250 * 1000, // all requests are looked at this often at least
    // The more commands are blocked, the more of them are checked together.
    LOOK_US_PER_RELAY = 200,
    BUSY_TURNS_MAX = 4, // a request waits for at most this many of the longest turns
    CHANGE_CUT_OFF_US = 2 * 1000 * 1000,
    CHANGE_AGE_MAX_US = 30 * 1000 * 1000,
    PEER_CHANGE_AGE_MAX_US = 8 * 1000 * 1000 // of a roaming peer, which may be away
};

// Returns whether a write that has waited in vain had enough replicas, so that overload is the
// cause.
static bool has_enough_replicas(const struct router *router, const struct request *request)
{
    const struct cluster_map *map = &router->agreement->map;
    const struct map_keyspace *keyspace = cluster_map_keyspace(map, request->keyspace);
    if (keyspace == NULL || !agreement_serves(router->agreement))
        return false;
    const struct replica_set *set = map_keyspace_slot(keyspace, request_slot(request));
    return (set->in_sync & ~cluster_map_live(map)) == 0 &&
           cluster_map_has_min_in_sync(map, &keyspace->keyspace, set);
}

static enum err age_error(const struct router *router, const struct relay *relay)
{
    if (relay->state == RELAY_CHANGE)
        return ERR_UNKNOWN;
    if (!request_is_write(&relay->request))
        return ERR_TIMEOUT;
    if (relay->origin_peer != 0 && relay->state == RELAY_HERE)
        return ERR_UNKNOWN;
    return relay_write_error(relay, has_enough_replicas(router, &relay->request) ? ERR_BUSY
                                                                                 : ERR_UNAVAILABLE);
}

static void withdraw_relay(struct router *router, struct effects *effects, struct relay *relay,
                           enum relay_demand demand)
{
    if (relay->demand < demand)
        relay->demand = demand;
    (void)relay_allow_only_lookups(relay);
    if (relay->request.kind == REQUEST_RUN)
        relay->request.run.wait_ms = 0;
    if (relay->state == RELAY_SENT)
        relay_recall(router, effects, relay);
    else if (relay->state == RELAY_HERE ? strong_withdraw(router->strong, relay->id)
                                        : !relay_may_be_applied(relay))
        relay_on_reply(router, effects, relay, &(struct reply){.error = ERR_TIMEOUT});
}

void relay_cancel(struct router *router, struct effects *effects, struct relay *relay)
{
    withdraw_relay(router, effects, relay, DEMAND_CANCELLED);
}

// A request that is still waiting to run on this node is withdrawn, so its outcome is known.
static void give_up(struct router *router, struct effects *effects, struct relay *relay)
{
    if (relay->state == RELAY_HERE && strong_withdraw(router->strong, relay->id)) {
        relay_move(relay, RELAY_WAITING);
        relay->sent_epoch = 0;
    }
    relay_finish_error(router, effects, relay, age_error(router, relay));
}

// Without a lease, the request is not tried again either. Its client may continue on another node,
// and a retry after this node's return could overwrite that client's newer writes.
void router_cancel(struct router *router, struct effects *effects, const struct request *cancel)
{
    struct relay *relay = relays_find_origin(&router->relays, 0, cancel->tag);
    router_look_at_time(router, effects->now_us);
    if (relay == NULL)
        return;
    if (cancel->run.is_group && RULE(GROUP_OUTCOME))
        withdraw_relay(router, effects, relay, DEMAND_OUTCOME);
    // A lease that is only missing for a long turn does not make the client's outcome unknown.
    else if (lease_is_held(&router->agreement->lease) || strong_is_resuming(router->strong))
        relay_cancel(router, effects, relay);
    else
        give_up(router, effects, relay);
}

void router_stop(struct router *router, struct effects *effects)
{
    struct list *next;
    router_look_at_time(router, effects->now_us);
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
            relay_on_reply(router, effects, relay, &(struct reply){.error = ERR_TIMEOUT});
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

// A request must outlast the failover from a silent node, which takes longer than one lease.
static uint64_t request_age_max_us(const struct cluster_map *map)
{
    uint64_t leases_us = 2 * UINT64_C(1000) * map->lease_ms;
    return leases_us > RELAY_AGE_MAX_US ? leases_us : RELAY_AGE_MAX_US;
}

// Returns when a write last came closer to its reply. Its shard commits in order, and a primary
// confirms a forwarded write only until the write's own deadline there.
static uint64_t write_progress_us(const struct router *router, const struct relay *relay)
{
    const struct request *request = &relay->request;
    if (!request_is_write(request))
        return 0;
    if (relay->state == RELAY_HERE)
        return strong_committed_us(router->strong, request->keyspace, request_slot(request));
    return relay->state == RELAY_SENT ? relay->heard_us : 0;
}

static uint64_t deadline_us(const struct router *router, const struct effects *effects,
                            const struct relay *relay)
{
    const struct agreement *agreement = router->agreement;
    uint64_t age_max_us = relay->request.kind != REQUEST_CHANGE
                              ? request_age_max_us(&agreement->map)
                          : agreement->roams ? PEER_CHANGE_AGE_MAX_US
                                             : CHANGE_AGE_MAX_US;
    // A blocked command's time counts from the end of its wait, or from the primary's last sign of
    // having it.
    uint64_t since_us = relay->wait_end_us > relay->since_us ? relay->wait_end_us : relay->since_us;
    if (relay->state != RELAY_HERE && relay->heard_us < since_us)
        since_us = relay->heard_us > relay->since_us ? relay->heard_us : relay->since_us;
    uint64_t wait_max_us = BUSY_TURNS_MAX * busy_turn_max_us(&agreement->map);
    uint64_t advanced_us = busy_excuse_us(since_us, write_progress_us(router, relay), wait_max_us);
    uint64_t due_us =
        parcels_deadline_us(advanced_us, age_max_us, relay_moved_us(router, effects, relay));
    // Any member can delay a request: as its primary, as a replica or as a voter (rule 56).
    uint64_t excused_us = busy_excuse_us(since_us, agreement->busy.any_delay_us, wait_max_us);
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
        bool hopeless = relay->state == RELAY_CHANGE && !relay_needs_no_lease(router, relay) &&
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
            relay_finish_error(router, effects, relay, ERR_OK);
        else if (refused != ERR_OK)
            relay_finish_error(router, effects, relay, refused);
        else if (hopeless || router->now_us >= due_us)
            give_up(router, effects, relay);
        else if (again && effects_over_budget(effects))
            router_look_again(router, effects, router->now_us);
        else if (again && !relay_is_patient(router, effects, relay))
            relay_try(router, effects, relay);
        else
            router_look_again(router, effects, next_look_us(router, relay, due_us, soonest_us));
    }
}

void router_on_map(struct router *router, struct effects *effects)
{
    router_look_at_time(router, effects->now_us);
    look_at_all(router, effects, true);
}

void router_tick(struct router *router, struct effects *effects)
{
    router_look_at_time(router, effects->now_us);
    if (router->now_us >= router->look_us)
        look_at_all(router, effects, false);
    else if (!list_empty(&router->relays.all))
        effects_wake(effects, router->look_us);
}

void router_on_woken(struct router *router, struct effects *effects)
{
    struct list *next;
    router_look_at_time(router, effects->now_us);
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
            relay->state == RELAY_CHANGE || relay_write_error(relay, ERR_RETRY) != ERR_RETRY;
        if (may_be_done && !relay_is_large(relay) && relay_allow_only_lookups(relay)) {
            relay->demand = DEMAND_OUTDATED;
            relay_cancel(router, effects, relay);
        } else {
            relay_finish_error(router, effects, relay, may_be_done ? ERR_UNKNOWN : ERR_RETRY);
        }
    }
}

bool router_has_open_writes(const struct router *router)
{
    for (const struct list *link = router->relays.all.next; link != &router->relays.all;
         link = link->next) {
        const struct relay *relay = LIST_ITEM(link, const struct relay, link);
        if (relay->origin_peer == 0 && request_is_write(&relay->request) &&
            relay_may_be_applied(relay))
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
