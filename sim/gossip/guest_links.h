// The guest port (port/guest_net.h) in virtual time: ordered connections between endpoints whose
// identities are taken as proven. Partitions and stopped processes break the connections.
#ifndef BRUSIO_SIM_GOSSIP_GUEST_LINKS_H
#define BRUSIO_SIM_GOSSIP_GUEST_LINKS_H

#include "base/list.h"
#include "base/random.h"
#include "port/guest_net.h"
#include "sim/ports/timeline.h"

#define GUEST_ENDPOINTS_MAX 16u
#define GUEST_ENDPOINT_PORT 2u

struct guest_links;

struct guest_endpoint {
    struct guest_links *links;
    char host[16];
    struct guest_identity identity;
    struct guest_net_events events; // `opened` is NULL while the process is down
    uint32_t side;                  // only endpoints on the same side reach each other
};

struct guest_links {
    struct timeline *timeline;
    struct rng rng;
    uint64_t delay_us_max;
    struct guest_endpoint *endpoints[GUEST_ENDPOINTS_MAX];
    uint32_t endpoint_count;
    struct list links;
    struct list packets;
    uint64_t last_id;
    uint64_t bytes; // of all messages sent
    // Called for each message before it is delivered. May be NULL.
    void (*watch)(void *context, const struct guest_endpoint *to, struct slice message);
    void *context;
};

void guest_links_init(struct guest_links *links, struct timeline *timeline, uint64_t seed);
void guest_links_release(struct guest_links *links);

// Borrows the endpoint, which is reached at its host and GUEST_ENDPOINT_PORT.
void guest_links_add(struct guest_links *links, struct guest_endpoint *endpoint);
struct guest_net guest_links_port(struct guest_endpoint *endpoint);

// Breaks the connections of endpoints that are down or on different sides.
void guest_links_update(struct guest_links *links);

#endif
