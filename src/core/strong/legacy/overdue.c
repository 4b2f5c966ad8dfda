// Detects the replicas that keep an in-flight record from committing (rule 12).

#include "core/strong/legacy/legacy_parts.h"

enum { ACKS_BEFORE_MAX_US = 20 * 1000 * 1000 };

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
    if (!flight->ordered || set == NULL || !stuck_is_overdue(strong, flight->adopted_us, now_us))
        return;
    node_set held = flight->acked | (flight->persisted ? node_bit(strong->self) : 0);
    node_set owing = (set->in_sync | set->joining) & live & ~held;
    node_set stuck = 0;
    for (node_id id = node_set_first(owing); id != NODE_NONE; id = node_set_after(owing, id))
        if (stuck_is_overdue(strong, owed_since_us(strong, effects, flight, id), now_us))
            stuck |= node_bit(id);
    stuck_report(strong, stuck, now_us);
}
