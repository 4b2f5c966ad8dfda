#include "sim/gossip/guest_links.h"

#include "base/check.h"

#include <stdlib.h>

enum { SEGMENT_BYTES = 1400, US_PER_SECOND = 1000 * 1000, REPORT_INTERVAL_US = 1000 * 1000 };

struct end {
    struct guest_endpoint *endpoint; // NULL if this end has closed
    uint64_t id;
    uint64_t last_us; // arrival time of the last packet sent to this end of the connection
};

struct link {
    struct list link;
    struct end ends[2]; // the client, then the server
    struct guest_endpoint *endpoints[2];
    bool is_broken;
    uint32_t packets; // number of packets in flight on this connection
};

enum packet_kind { PACKET_OPEN, PACKET_MESSAGE, PACKET_ACTIVE, PACKET_CLOSE };

struct packet {
    struct list link;
    struct link *on;
    unsigned to;
    enum packet_kind kind;
    uint64_t event;
    size_t length;
    uint8_t bytes[];
};

void guest_links_init(struct guest_links *links, struct timeline *timeline, uint64_t seed)
{
    *links = (struct guest_links){.timeline = timeline, .delay_us_max = 2000};
    rng_init(&links->rng, seed);
    list_init(&links->links);
    list_init(&links->packets);
}

void guest_links_release(struct guest_links *links)
{
    while (!list_empty(&links->packets)) {
        struct packet *packet = LIST_ITEM(list_take_first(&links->packets), struct packet, link);
        timeline_cancel(links->timeline, packet->event);
        free(packet);
    }
    while (!list_empty(&links->links))
        free(LIST_ITEM(list_take_first(&links->links), struct link, link));
}

void guest_links_add(struct guest_links *links, struct guest_endpoint *endpoint)
{
    CHECK(links->endpoint_count < GUEST_ENDPOINTS_MAX);
    endpoint->links = links;
    links->endpoints[links->endpoint_count++] = endpoint;
}

static void deliver(struct guest_links *links, const struct packet *packet)
{
    struct link *link = packet->on;
    struct end *end = &link->ends[packet->to];
    const struct guest_endpoint *other = link->endpoints[1 - packet->to];
    const struct guest_net_events *events = &end->endpoint->events;
    struct slice message = slice_of(packet->bytes, packet->length);
    if (packet->kind == PACKET_CLOSE) {
        end->endpoint = NULL;
        events->closed(events->context, end->id, "the connection was closed");
    } else if (packet->kind == PACKET_ACTIVE) {
        if (events->active != NULL)
            events->active(events->context, end->id);
    } else if (packet->kind == PACKET_OPEN) {
        events->opened(events->context, end->id, &other->identity, other->host);
    } else {
        if (links->watch != NULL)
            links->watch(links->context, end->endpoint, message);
        events->message(events->context, end->id, &other->identity, message);
    }
}

static void on_packet(void *context, void *argument)
{
    struct packet *packet = argument;
    struct link *link = packet->on;
    if (link->ends[packet->to].endpoint != NULL &&
        (!link->is_broken || packet->kind == PACKET_CLOSE))
        deliver(context, packet);
    list_remove(&packet->link);
    free(packet);
    if (--link->packets == 0 && link->ends[0].endpoint == NULL && link->ends[1].endpoint == NULL) {
        list_remove(&link->link);
        free(link);
    }
}

static void schedule(struct guest_links *links, struct link *link, unsigned to,
                     enum packet_kind kind, struct slice bytes, uint64_t at_us)
{
    struct packet *packet = memory_new(sizeof *packet + bytes.length);
    *packet = (struct packet){.on = link, .to = to, .kind = kind, .length = bytes.length};
    if (bytes.length > 0)
        memcpy(packet->bytes, bytes.bytes, bytes.length);
    packet->event = timeline_add(links->timeline, at_us, on_packet, links, packet);
    list_append(&links->packets, &packet->link);
    link->packets++;
}

// Advances the receiver's `last_us` to the arrival of a message on the client's slow line, and
// reports the progress to both ends. Returns false if the connection breaks before that.
static bool cross_line(struct guest_links *links, struct link *link, unsigned to, size_t bytes)
{
    const struct guest_line *line = &link->endpoints[0]->line;
    uint64_t *at_us = &link->ends[to].last_us;
    uint64_t reported_us = *at_us;
    for (size_t sent = 0; sent < bytes; sent += SEGMENT_BYTES) {
        size_t length = bytes - sent < SEGMENT_BYTES ? bytes - sent : SEGMENT_BYTES;
        *at_us += length * US_PER_SECOND / line->bytes_per_s;
        for (uint64_t pause_us = line->round_trip_us;
             line->lose_one_in != 0 && rng_one_in(&links->rng, line->lose_one_in); pause_us *= 2)
            *at_us += pause_us;
        if (line->break_one_in != 0 && rng_one_in(&links->rng, line->break_one_in))
            return false;
        if (*at_us < reported_us + REPORT_INTERVAL_US)
            continue;
        reported_us = *at_us;
        for (unsigned i = 0; i < 2; i++)
            schedule(links, link, i, PACKET_ACTIVE, slice_of(NULL, 0), reported_us);
    }
    return true;
}

static void post(struct guest_links *links, struct link *link, unsigned to, enum packet_kind kind,
                 struct slice bytes)
{
    const struct guest_line *line = &link->endpoints[0]->line;
    struct end *end = &link->ends[to];
    bool is_slow = line->bytes_per_s != 0;
    uint64_t at_us = timeline_now_us(links->timeline) + rng_below(&links->rng, links->delay_us_max);
    // The handshakes of TCP and TLS take two round trips.
    if (is_slow)
        at_us += kind == PACKET_OPEN ? 2 * line->round_trip_us : line->round_trip_us / 2;
    if (at_us > end->last_us)
        end->last_us = at_us;
    if (is_slow && !cross_line(links, link, to, bytes.length)) {
        for (unsigned i = 0; i < 2; i++)
            schedule(links, link, i, PACKET_CLOSE, slice_of(NULL, 0), end->last_us);
    } else {
        schedule(links, link, to, kind, bytes, end->last_us);
    }
    links->bytes += bytes.length;
    for (unsigned i = 0; i < 2 && kind == PACKET_MESSAGE; i++) {
        if (link->endpoints[i] == NULL)
            continue;
        link->endpoints[i]->bytes += bytes.length;
        link->endpoints[i]->messages++;
    }
    if (kind == PACKET_OPEN)
        link->endpoints[to]->connections++;
}

static bool is_up(const struct guest_endpoint *endpoint)
{
    return endpoint != NULL && endpoint->events.opened != NULL;
}

static bool can_talk(const struct link *link)
{
    return is_up(link->endpoints[0]) && is_up(link->endpoints[1]) &&
           link->endpoints[0]->side == link->endpoints[1]->side;
}

static void break_link(struct guest_links *links, struct link *link)
{
    link->is_broken = true;
    for (unsigned i = 0; i < 2; i++)
        post(links, link, i, PACKET_CLOSE, slice_of(NULL, 0));
}

void guest_links_update(struct guest_links *links)
{
    for (struct list *at = links->links.next; at != &links->links; at = at->next) {
        struct link *link = LIST_ITEM(at, struct link, link);
        for (unsigned i = 0; i < 2; i++)
            if (!is_up(link->endpoints[i]))
                link->ends[i].endpoint = NULL;
        if (!link->is_broken && !can_talk(link))
            break_link(links, link);
    }
}

static void connect_to(void *self, uint64_t id, const char *address, enum guest_role server)
{
    struct guest_endpoint *client = self;
    struct guest_links *links = client->links;
    struct link *link = memory_zeroed(1, sizeof *link);
    struct slice host = slice_of(address, strcspn(address, ":"));
    (void)server;
    link->endpoints[0] = client;
    link->ends[0] = (struct end){.endpoint = client, .id = id};
    for (uint32_t i = 0; i < links->endpoint_count; i++)
        if (slice_equal(slice_of_text(links->endpoints[i]->host), host))
            link->endpoints[1] = links->endpoints[i];
    list_append(&links->links, &link->link);
    if (!can_talk(link)) {
        client->failures++;
        break_link(links, link);
        return;
    }
    link->ends[1] = (struct end){.endpoint = link->endpoints[1], .id = ++links->last_id};
    post(links, link, 0, PACKET_OPEN, slice_of(NULL, 0));
    post(links, link, 1, PACKET_OPEN, slice_of(NULL, 0));
}

// Returns the endpoint's connection `id`, or NULL if the endpoint has closed it. Sets `*side` to 0
// if the endpoint is the client, and to 1 if it is the server.
static struct link *find(const struct guest_endpoint *endpoint, uint64_t id, unsigned *side)
{
    const struct list *links = &endpoint->links->links;
    *side = (id & GUEST_CONNECTION_OUTGOING) != 0 ? 0 : 1;
    for (struct list *at = links->next; at != links; at = at->next) {
        struct link *link = LIST_ITEM(at, struct link, link);
        if (link->ends[*side].endpoint == endpoint && link->ends[*side].id == id)
            return link;
    }
    return NULL;
}

static void send_to(void *self, uint64_t id, struct slice message)
{
    struct guest_endpoint *endpoint = self;
    unsigned side;
    struct link *link = find(endpoint, id, &side);
    if (link != NULL)
        post(endpoint->links, link, 1 - side, PACKET_MESSAGE, message);
}

static void close_end(void *self, uint64_t id)
{
    struct guest_endpoint *endpoint = self;
    unsigned side;
    struct link *link = find(endpoint, id, &side);
    if (link == NULL)
        return;
    link->ends[side].endpoint = NULL;
    post(endpoint->links, link, 1 - side, PACKET_CLOSE, slice_of(NULL, 0));
}

struct guest_net guest_links_port(struct guest_endpoint *endpoint)
{
    static const struct guest_net_ops ops = {
        .connect = connect_to, .send = send_to, .close = close_end};
    return (struct guest_net){.ops = &ops, .self = endpoint};
}
