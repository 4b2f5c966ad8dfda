#include "host/guest_host.h"

#include "base/check.h"
#include "base/log.h"
#include "core/guest/recovery/guest_offer.h"

#include <stdlib.h>

struct guest_host {
    struct host *host;
    struct guest_net net;
    struct guest_hub hub;
    uint64_t ticked_us;
    // The data store's write sequence number and the cluster map's epoch when the guest protocol
    // last ran. If either has changed, the protocol must run again.
    uint64_t ticked_token;
    uint64_t ticked_epoch;
};

// --- running this node as a guest

void guest_host_configure_node(struct node_config *node, const struct guest_config *guest)
{
    node->roams = true;
    node->hears_beacons = true; // lets the node start without a cluster map
    node->peer_address = "";
    node->guest_person = guest->person;
    node->guest_device = guest->self.device;
}

static void drop_message(void *net, uint64_t peer, enum net_lane lane, struct rope_view message)
{
    (void)net;
    (void)peer;
    (void)lane;
    (void)message;
}

static void drop_route(void *net, uint64_t peer, const char *address)
{
    (void)net;
    (void)peer;
    (void)address;
}

static void flush_nothing(void *net)
{
    (void)net;
}

struct net guest_host_peer_net(void)
{
    static const struct net_ops ops = {
        .send = drop_message, .route = drop_route, .flush = flush_nothing};
    return (struct net){.ops = &ops};
}

// --- creating and freeing the driver

struct guest_host *guest_host_new(struct host *host, const struct guest_config *config)
{
    struct guest_host *guests = memory_zeroed(1, sizeof *guests);
    guests->host = host;
    guest_hub_init(&guests->hub, config);
    return guests;
}

void guest_host_free(struct guest_host *guests)
{
    if (guests == NULL)
        return;
    guest_hub_release(&guests->hub);
    free(guests);
}

void guest_host_connect(struct guest_host *guests, const struct guest_net *net)
{
    guests->net = *net;
}

const struct guest_hub *guest_host_hub(const struct guest_host *guests)
{
    return &guests->hub;
}

// --- events

struct step {
    struct guest_hub *hub;
    const struct guest_event *event;
};

static void run_step(void *context, const struct node_parts *node)
{
    const struct step *step = context;
    guest_hub_step(step->hub, node, step->event);
}

// Passes an event to the guest protocol. If the node has not started yet or its store has failed,
// closes the event's connection instead.
static void deliver(struct guest_host *guests, const struct guest_event *event)
{
    struct step step = {.hub = &guests->hub, .event = event};
    if (!host_call(guests->host, run_step, &step) && event->connection != 0)
        guests->net.ops->close(guests->net.self, event->connection);
}

static void on_opened(void *context, uint64_t connection, const struct guest_identity *identity,
                      const char *host)
{
    deliver(context, &(struct guest_event){.kind = GUEST_EVENT_OPENED,
                                           .connection = connection,
                                           .identity = *identity,
                                           .text = host});
}

static void on_message(void *context, uint64_t connection, const struct guest_identity *identity,
                       struct slice message)
{
    struct guest_host *guests = context;
    const struct guest_config *config = &guests->hub.local.config;
    struct guest_event event = {
        .kind = GUEST_EVENT_MESSAGE, .connection = connection, .message = message};
    const uint8_t *author = guest_offer_author(message);
    (void)identity;
    // The registry cannot be read during a step of the node.
    if (author != NULL && guest_local_is_member(&guests->hub.local))
        event.author = config->find_author(config->context, author);
    deliver(guests, &event);
}

static void on_active(void *context, uint64_t connection)
{
    deliver(context, &(struct guest_event){.kind = GUEST_EVENT_ACTIVE, .connection = connection});
}

static void on_closed(void *context, uint64_t connection, const char *reason)
{
    deliver(context, &(struct guest_event){
                         .kind = GUEST_EVENT_CLOSED, .connection = connection, .text = reason});
}

struct guest_net_events guest_host_events(struct guest_host *guests)
{
    return (struct guest_net_events){.opened = on_opened,
                                     .message = on_message,
                                     .active = on_active,
                                     .closed = on_closed,
                                     .context = guests};
}

void guest_host_on_beacon(struct guest_host *guests, uint64_t device, const char *address)
{
    deliver(guests, &(struct guest_event){
                        .kind = GUEST_EVENT_BEACON, .identity.device = device, .text = address});
}

// --- work in each event loop iteration

static void perform(const struct guest_net *net, const struct guest_action *action)
{
    switch (action->kind) {
    case GUEST_ACTION_CONNECT:
        net->ops->connect(net->self, action->connection, action->bytes, GUEST_ROLE_MEMBER);
        break;
    case GUEST_ACTION_CONNECT_GUEST:
        net->ops->connect(net->self, action->connection, action->bytes, GUEST_ROLE_GUEST);
        break;
    case GUEST_ACTION_SEND:
        net->ops->send(net->self, action->connection, slice_of(action->bytes, action->length));
        break;
    case GUEST_ACTION_CLOSE:
        net->ops->close(net->self, action->connection);
        break;
    case GUEST_REPORT_CONNECTED:
        log_line(LOG_INFO, "connected to the member at %s", action->bytes);
        break;
    case GUEST_REPORT_OFFLINE:
        log_line(LOG_INFO, "no member is reachable (%s); new writes will be uploaded later",
                 action->bytes);
        break;
    case GUEST_REPORT_NO_ACCESS:
        log_line(LOG_WARNING,
                 "the member at %s grants this device no channel; `brusio join` prints the reason",
                 action->bytes);
        break;
    case GUEST_REPORT_OVER_QUOTA:
        log_line(
            LOG_WARNING,
            "cannot upload all writes to \"%s\" yet: you have reached a quota; if this persists, "
            "delete some of your notes or keys",
            action->bytes);
        break;
    case GUEST_REPORT_SLOW:
        log_line(LOG_INFO, "%s", action->bytes);
        break;
    case GUEST_REPORT_KEPT:
        log_line(LOG_WARNING,
                 "\"%s\" was deleted by an administrator; this copy has unconfirmed writes, "
                 "and stays readable until `brusio unsubscribe` removes it",
                 action->bytes);
        break;
    case GUEST_REPORT_OUTDATED:
        log_line(LOG_WARNING,
                 "refused the guest or device at %s, because its release is older than 0.7.0; "
                 "upgrade it, and it will upload its unsent writes",
                 action->bytes);
        break;
    case GUEST_REPORT_DELETED:
        log_line(LOG_WARNING, "\"%s\" was deleted by an administrator; removing this copy",
                 action->bytes);
        break;
    }
}

static bool has_changed(const struct guest_host *guests)
{
    const struct gossip *gossip = host_gossip(guests->host);
    const struct cluster_map *map = host_map(guests->host);
    return (gossip != NULL && gossip->overlay.token != guests->ticked_token) ||
           (map != NULL && map->epoch != guests->ticked_epoch);
}

static uint64_t next_tick_us(const struct guest_host *guests)
{
    uint64_t earliest_us = guests->ticked_us + GUEST_TICK_US_MIN;
    return has_changed(guests) || guests->hub.wake_us < earliest_us ? earliest_us
                                                                    : guests->hub.wake_us;
}

uint64_t guest_host_turn(struct guest_host *guests, uint64_t now_us)
{
    const struct gossip *gossip = host_gossip(guests->host);
    const struct cluster_map *map = host_map(guests->host);
    struct guest_action *action;
    if (gossip == NULL || host_failure(guests->host) != ERR_OK)
        return UINT64_MAX;
    if (next_tick_us(guests) <= now_us) {
        guests->ticked_us = now_us;
        guests->ticked_token = gossip->overlay.token;
        guests->ticked_epoch = map != NULL ? map->epoch : 0;
        deliver(guests, &(struct guest_event){.kind = GUEST_EVENT_TICK});
    }
    while ((action = guest_outbox_take(&guests->hub.outbox, gossip->overlay.durable)) != NULL) {
        perform(&guests->net, action);
        free(action);
    }
    return next_tick_us(guests);
}

uint64_t guest_host_wake(struct guest_host *guests)
{
    guests->hub.wake_us = 0;
    return next_tick_us(guests);
}

bool guest_host_is_idle(const struct guest_host *guests)
{
    return !has_changed(guests) && !guest_outbound_is_busy(&guests->hub.outbound);
}
