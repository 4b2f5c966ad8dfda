// Detects members that block a commit or a new primary's recovery (takeover): they renew their
// leases but do not acknowledge. This node reports itself if its own disk is stalled.
//
// A member that is still receiving data over a slow link is not reported.

#include "core/strong/strong_parts.h"

enum { ACK_TIMEOUT_US = 2 * 1000 * 1000, STUCK_AGE_MAX_US = 300 * 1000 };

static uint64_t paced(const struct strong *strong, uint64_t us)
{
    return cluster_map_paced_us(&strong->agreement->map, us);
}

bool stuck_is_overdue(const struct strong *strong, uint64_t since_us, uint64_t now_us)
{
    return now_us >= since_us + paced(strong, ACK_TIMEOUT_US);
}

void stuck_report(struct strong *strong, node_set nodes, uint64_t now_us)
{
    if (nodes == 0)
        return;
    strong->stuck |= nodes;
    strong->stuck_us = now_us;
    strong->wants_changed = true;
}

void stuck_look(struct strong *strong, const struct effects *effects, uint64_t now_us)
{
    node_set wanted = strong->takeover_wanted;
    node_set stuck = 0;
    if (now_us >= strong->stuck_us + paced(strong, STUCK_AGE_MAX_US))
        strong->stuck = 0;
    for (node_id id = node_set_first(wanted); id != NODE_NONE; id = node_set_after(wanted, id)) {
        uint64_t heard_us = parcels_heard_us(effects->parcels, strong_store(strong, id));
        if (stuck_is_overdue(strong, latest_us(strong->takeover_us, heard_us, 0), now_us))
            stuck |= node_bit(id);
    }
    stuck_report(strong, stuck, now_us);
}
