// The guest protocol on one node, which is a member or a guest (docs/internals/guests.md).
//
// This module is pure. It takes the events of the guest port and works on the node's replicas. Its
// output is the node's effects and the actions in `outbox`.
#ifndef BRUSIO_CORE_GUEST_GUEST_HUB_H
#define BRUSIO_CORE_GUEST_GUEST_HUB_H

#include "core/guest/guest_inbound.h"
#include "core/guest/guest_outbound.h"

enum guest_event_kind {
    GUEST_EVENT_TICK,
    GUEST_EVENT_OPENED,  // `identity`, and the other end's host in `text`
    GUEST_EVENT_MESSAGE, // `message`
    GUEST_EVENT_CLOSED,  // the reason in `text`
    GUEST_EVENT_BEACON   // `identity.device`, and its address in `text`
};

struct guest_event {
    enum guest_event_kind kind;
    uint64_t connection;
    struct guest_identity identity;
    const char *text;     // borrowed
    struct slice message; // borrowed
};

// Must not be moved after guest_hub_init.
struct guest_hub {
    struct guest_local local;
    struct guest_outbox outbox;
    struct guest_inbound inbound;
    struct guest_outbound outbound;
    bool has_started;
    // A tick is needed at this time, and soon after any replica has changed.
    uint64_t wake_us;
};

void guest_hub_init(struct guest_hub *hub, const struct guest_config *config);
void guest_hub_release(struct guest_hub *hub);

void guest_hub_step(struct guest_hub *hub, const struct node_parts *node,
                    const struct guest_event *event);

#endif
