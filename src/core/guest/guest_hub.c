#include "core/guest/guest_hub.h"

#include "core/guest/guest_directory.h"
#include "core/guest/recovery/guest_recovery.h"
#include "core/guest/recovery/lost_store.h"

void guest_hub_init(struct guest_hub *hub, const struct guest_config *config)
{
    guest_local_init(&hub->local, config);
    guest_outbox_init(&hub->outbox);
    guest_inbound_init(&hub->inbound, &hub->local, &hub->outbox);
    guest_outbound_init(&hub->outbound, &hub->local, &hub->outbox);
    hub->has_started = false;
    hub->wake_us = 0;
}

void guest_hub_release(struct guest_hub *hub)
{
    guest_outbound_release(&hub->outbound);
    guest_inbound_release(&hub->inbound);
    guest_outbox_release(&hub->outbox);
    guest_local_release(&hub->local);
}

static void on_inbound(struct guest_inbound *inbound, const struct guest_event *event)
{
    if (event->kind == GUEST_EVENT_OPENED)
        guest_inbound_on_opened(inbound, event->connection, &event->identity, event->text);
    else if (event->kind == GUEST_EVENT_MESSAGE)
        guest_inbound_on_message(inbound, event->connection, event->message);
    else if (event->kind == GUEST_EVENT_ACTIVE)
        guest_inbound_on_active(inbound, event->connection);
    else
        guest_inbound_on_closed(inbound, event->connection);
}

static void on_outbound(struct guest_outbound *outbound, const struct guest_event *event)
{
    if (event->kind == GUEST_EVENT_OPENED)
        guest_outbound_on_opened(outbound, event->connection, &event->identity);
    else if (event->kind == GUEST_EVENT_MESSAGE)
        guest_outbound_on_message(outbound, event->connection, event->message);
    else if (event->kind == GUEST_EVENT_ACTIVE)
        guest_outbound_on_active(outbound, event->connection);
    else
        guest_outbound_on_closed(outbound, event->connection, event->text);
}

static void wake_at(struct guest_hub *hub, uint64_t at_us)
{
    if (at_us < hub->wake_us)
        hub->wake_us = at_us;
}

void guest_hub_step(struct guest_hub *hub, const struct node_parts *node,
                    const struct guest_event *event)
{
    struct guest_local *local = &hub->local;
    bool is_member = guest_local_is_member(local);
    local->node = *node;
    local->gossip = &node->peering->gossip;
    local->effects = node->effects;
    local->offer_author = &event->author;
    if (is_member) {
        guest_directory_refresh(local);
        guest_local_refresh_view(local);
        lost_store_sweep(local);
        guest_parts_expire(&local->parts, local->effects->now_us);
    } else if (!hub->has_started) {
        guest_local_load(local);
    }
    hub->has_started = true;
    hub->wake_us = 0; // requests an immediate tick, unless this event is itself a tick
    if (event->kind == GUEST_EVENT_TICK)
        hub->wake_us = guest_inbound_tick(&hub->inbound);
    else if (event->kind == GUEST_EVENT_BEACON)
        guest_outbound_on_beacon(&hub->outbound, event->identity.device,
                                 slice_of_text(event->text));
    else if (event->connection & GUEST_CONNECTION_OUTGOING)
        on_outbound(&hub->outbound, event);
    else
        on_inbound(&hub->inbound, event);
    if (!is_member) {
        wake_at(hub, guest_outbound_tick(&hub->outbound));
        if (guest_recovery_move_writes(local))
            wake_at(hub, local->effects->now_us);
        local->gossip->differs_from_cluster =
            hub->outbound.differs || local->loss.space != 0 || guest_recovery_is_pending(local);
        guest_local_save(local);
        peering_set_guest_link(node->peering, hub->outbound.state == GUEST_LINK_UP);
    }
    (void)overlay_token(&local->gossip->overlay, local->effects);
}
