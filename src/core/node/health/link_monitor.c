#include "core/node/health/link_monitor.h"

#include "core/map/lease.h"

// A longer wait for the echo means that messages were lost, and lets the clocks' rates matter.
#define HELD_US_MAX (2 * LEASE_MS_MOST * UINT64_C(1000))

static bool leads_to(const struct link_state *link, const struct map_node *node)
{
    return link->store_id == node->store_id && link->incarnation == node->incarnation;
}

void link_monitor_stamp(const struct link_monitor *monitor, const struct map_node *to,
                        uint64_t now_us, struct message_health_report *message)
{
    const struct link_state *link = &monitor->links[to->id];
    message->sent_us = now_us;
    if (!leads_to(link, to))
        return;
    message->echo_us = link->peer_sent_us;
    message->held_us = now_us - link->received_us;
}

static void judge(struct link_state *link, uint64_t round_trip_us, bool was_busy, uint64_t now_us)
{
    if (round_trip_us < LINK_SLOW_US || round_trip_us < LINK_SLOWER_TIMES * link->fastest_us) {
        link->slow_samples = 0;
        link->fast_samples += link->fast_samples < LINK_FAST_SAMPLES;
        slowness_note_fast(&link->slowness, now_us);
        return;
    }
    if (was_busy)
        return;
    link->fast_samples = 0;
    if (link->slow_samples++ == 0)
        link->slow_since_us = now_us;
    if (link->slow_samples >= LINK_SLOW_SAMPLES &&
        now_us >= link->slow_since_us + LINK_SLOW_AFTER_US)
        slowness_note_slow(&link->slowness, UNFIT_SLOW_LINK, now_us);
}

void link_monitor_on_message(struct link_monitor *monitor, const struct map_node *from,
                             const struct message_health_report *message, uint64_t busy_us,
                             uint64_t now_us)
{
    struct link_state *link = &monitor->links[from->id];
    // A node that has restarted may have moved.
    if (!leads_to(link, from))
        *link = (struct link_state){.store_id = from->store_id, .incarnation = from->incarnation};
    link->peer_sent_us = message->sent_us;
    link->received_us = now_us;
    if (message->echo_us == 0 || message->echo_us > now_us || message->held_us > HELD_US_MAX)
        return;
    uint64_t elapsed_us = now_us - message->echo_us;
    uint64_t round_trip_us = elapsed_us > message->held_us ? elapsed_us - message->held_us : 1;
    // The two clocks may drift apart while the member holds the echo. A fastest round trip that was
    // too short would make a long link slow until one of its ends restarts.
    uint64_t at_most_us = round_trip_us + message->held_us * 2 * LEASE_DRIFT_PPM_MAX / 1000000;
    if (link->fastest_us == 0 || at_most_us < link->fastest_us)
        link->fastest_us = at_most_us;
    judge(link, round_trip_us, message->echo_us <= busy_us, now_us);
}

node_set link_monitor_slow(const struct link_monitor *monitor, const struct cluster_map *map,
                           node_id self)
{
    node_set down = cluster_map_in_state(map, NODE_DOWN);
    node_set slow = 0;
    for (unsigned i = 0; i < map->node_count; i++) {
        const struct link_state *link = &monitor->links[map->nodes[i].id];
        bool matters = link->fast_samples < LINK_FAST_SAMPLES ||
                       (down & (node_bit(self) | node_bit(map->nodes[i].id))) != 0;
        if (link->slowness.is_slow && matters && leads_to(link, &map->nodes[i]))
            slow |= node_bit(map->nodes[i].id);
    }
    return slow;
}
