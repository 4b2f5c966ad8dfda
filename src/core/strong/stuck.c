// Detects members that block a commit or a new primary's recovery (takeover): they renew their
// leases but do not acknowledge. This node reports itself if its own disk is stalled.
//
// A member that is still receiving data over a slow link is not reported.

#include "core/strong/strong_parts.h"

enum {
    ACK_TIMEOUT_US = 2 * 1000 * 1000,
    ACKS_BEFORE_MAX_US = 20 * 1000 * 1000,
    STUCK_AGE_MAX_US = 300 * 1000
};

static uint64_t paced(const struct strong *strong, uint64_t us)
{
    return cluster_map_paced_us(&strong->agreement->map, us);
}

static void note_stuck(struct strong *strong, node_set nodes, uint64_t now_us)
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
        if (now_us >= latest_us(strong->takeover_us, heard_us, 0) + paced(strong, ACK_TIMEOUT_US))
            stuck |= node_bit(id);
    }
    note_stuck(strong, stuck, now_us);
}

// Returns when the ACK timeout started for this write and replica. The timeout restarts while the
// record is being transferred. For up to ACKS_BEFORE_MAX_US, it also restarts whenever the replica
// acknowledges an earlier record.
static uint64_t owed_since_us(const struct strong *strong, const struct effects *effects,
                              const struct flight *flight, node_id id)
{
    uint64_t store_id = strong_store(strong, id);
    uint64_t last_us = flight->adopted_us + ACKS_BEFORE_MAX_US;
    uint64_t acked_us = strong->acked_us[id] < last_us ? strong->acked_us[id] : last_us;
    uint64_t way_us = parcels_has(effects->parcels, store_id, flight->sequence)
                          ? parcels_sent_us(effects->parcels, store_id)
                          : flight->way_us;
    return latest_us(flight->adopted_us, acked_us, way_us);
}

void stuck_look_at_flight(struct strong *strong, const struct effects *effects,
                          const struct flight *flight, uint64_t now_us)
{
    const struct replica_set *set = strong_slot(strong, flight->keyspace, flight->slot);
    node_set live = cluster_map_live(&strong->agreement->map);
    if (!flight->ordered || set == NULL ||
        now_us < flight->adopted_us + paced(strong, ACK_TIMEOUT_US))
        return;
    node_set held = flight->acked | (flight->persisted ? node_bit(strong->self) : 0);
    node_set owing = (set->in_sync | set->joining) & live & ~held;
    node_set stuck = 0;
    for (node_id id = node_set_first(owing); id != NODE_NONE; id = node_set_after(owing, id))
        if (now_us >= owed_since_us(strong, effects, flight, id) + paced(strong, ACK_TIMEOUT_US))
            stuck |= node_bit(id);
    note_stuck(strong, stuck, now_us);
}
